package dev.holdfast.redis.layout;

import dev.holdfast.spi.NamePattern;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import io.lettuce.core.cluster.SlotHash;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/**
 * The names of all keys and channels of one shard, a partition of the store. A resource's record is
 * its main key: it stores a lock's exclusive holder, a semaphore's permits or a latch's state.
 *
 * <p>All names begin with a hash tag, which alone determines the Cluster slot. All keys of a script
 * are therefore in one slot, even if a lock's name contains braces.
 */
public final class ShardKeys {

  /** The version of the stored format. A client refuses a shard that has another version. */
  public static final String LAYOUT_VERSION = "1";

  /**
   * The number of shards in a Cluster. It is part of the layout: clients that disagreed on it would
   * store the same lock in different shards.
   */
  private static final int CLUSTER_SHARDS = 16;

  /**
   * Bounds the search for a hash tag in {@link #inCluster}. About one candidate in sixteen falls in
   * the required slot range.
   */
  private static final int TAG_ATTEMPTS_MAX = 100_000;

  private final String tag;
  private final String sessions;
  private final Prefixes locks;
  private final Prefixes semaphores;

  /** The key prefixes of one kind of resource. */
  record Prefixes(String record, String queue, String waiters, String holders) {}

  /**
   * Names the keys of a shard outside of a Cluster.
   *
   * @param prefix the prefix option, without braces
   * @param shard the shard's number
   */
  public ShardKeys(String prefix, int shard) {
    this(prefix + ":" + shard);
  }

  /**
   * Names the keys of a shard in a Cluster. The tag's suffix is chosen so that the shards are
   * evenly spaced over the slots, and primaries with equal slot ranges get about equally many.
   *
   * @param prefix the prefix option, without braces
   * @param shard the shard's number
   */
  public static ShardKeys inCluster(String prefix, int shard) {
    String name = prefix + ":" + shard;
    for (int i = 1; i < TAG_ATTEMPTS_MAX; i++) {
      String candidate = name + "." + i;
      if (SlotHash.getSlot(candidate) / (SlotHash.SLOT_COUNT / CLUSTER_SHARDS) == shard) {
        return new ShardKeys(candidate);
      }
    }
    throw new IllegalStateException("No tag for shard " + shard + " of " + prefix);
  }

  private ShardKeys(String name) {
    this.tag = "{" + name + "}:";
    this.sessions = tag + "s";
    this.locks = new Prefixes(tag + "l:", tag + "q:", tag + "w:", tag + "h:");
    // The scripts recognize a semaphore by the letter after the tag.
    this.semaphores = new Prefixes(tag + "m:", tag + "mq:", tag + "mw:", tag + "mh:");
  }

  /** How many shards there are in a Cluster, or on a single server. */
  public static int shardCount(boolean cluster) {
    return cluster ? CLUSTER_SHARDS : 1;
  }

  /**
   * Returns the shard of a name: its Cluster hash slot modulo the shard count. Must never change.
   */
  public static int shardOf(String name, int shards) {
    return shards == 1 ? 0 : SlotHash.getSlot(name.getBytes(StandardCharsets.UTF_8)) % shards;
  }

  /** The slot of all keys and channels, in a Cluster. */
  public int slot() {
    return SlotHash.getSlot(tag);
  }

  /**
   * The key of the session table. This Redis hash also stores the sequence number of the last grant
   * (in the field {@code #}) and an index of resources. Cleanup samples that index to find the keys
   * of dead sessions.
   */
  public String sessions() {
    return sessions;
  }

  /** The key of the client descriptions, by session. */
  public String descriptions() {
    return tag + "i";
  }

  /** The key of the layout version. */
  public String layout() {
    return tag + "v";
  }

  /**
   * The key of the dummy write that gives {@code WAIT} a write to wait for. Using the session table
   * ensures that, during a slot migration, the write goes to the same server as the renewals.
   */
  public String replicationMarker() {
    return sessions;
  }

  /**
   * The pub/sub channel of a session. The scripts derive the same name from the key of the session
   * table.
   */
  public String channel(String sessionId) {
    return tag + "c:" + sessionId;
  }

  /**
   * The channel of all clients that reclaim leases, on which they learn of a flush. It names the
   * database, because Redis shares channels between databases.
   */
  public String commonChannel(int database) {
    return channel("db" + database);
  }

  /** The keys of a lock or semaphore. */
  public LockKeys lock(ResourceId resource) {
    return new LockKeys(this, resource.kind(), resource.name());
  }

  /** The keys of a latch. */
  public LatchKeys latch(ResourceId resource) {
    return new LatchKeys(this, resource.name());
  }

  /**
   * The key of a latch's state in its latest round (one use of the latch, from setting its count
   * until it ends).
   */
  String latch(String name) {
    return tag + "d:" + name;
  }

  /** The key of a latch's count-downs. */
  String countDowns(String name) {
    return tag + "dc:" + name;
  }

  /** The key of a latch's waiters. */
  String latchWaiters(String name) {
    return tag + "dw:" + name;
  }

  Prefixes prefixes(ResourceKind kind) {
    return kind == ResourceKind.SEMAPHORE ? semaphores : locks;
  }

  /** Returns the resource whose record has the given key, or empty for any other key. */
  public Optional<ResourceId> resourceOf(String record) {
    for (ResourceKind kind : List.of(ResourceKind.LOCK, ResourceKind.SEMAPHORE)) {
      String prefix = prefixes(kind).record();
      if (record.startsWith(prefix)) {
        return Optional.of(new ResourceId(kind, record.substring(prefix.length())));
      }
    }
    String latches = latch("");
    return record.startsWith(latches)
        ? Optional.of(new ResourceId(ResourceKind.LATCH, record.substring(latches.length())))
        : Optional.empty();
  }

  /** The keys of {@code extend-session}, including the records of the held resources to check. */
  public String[] forRenewal(List<ResourceId> held) {
    String[] keys = new String[held.size() + 1];
    keys[0] = sessions;
    for (int i = 0; i < held.size(); i++) {
      keys[i + 1] = lock(held.get(i)).record();
    }
    return keys;
  }

  /**
   * Returns the glob for the records of all locks, semaphores and latches whose names may match.
   */
  public String recordPattern(NamePattern names) {
    // The prefixes of latch (d), lock (l) and semaphore (m) records.
    return RedisGlob.literal(tag) + "[dlm]:" + RedisGlob.of(names);
  }

  /** The keys of the scripts that use only the session table. */
  public String[] forSession() {
    return new String[] {sessions};
  }

  /** The keys of {@code publish-activity} and {@code read-activity}. */
  public String[] forActivity() {
    return new String[] {sessions, tag + "a"};
  }

  /** The keys of {@code close-session} and {@code sample-index}. */
  public String[] sessionsAndDescriptions() {
    return new String[] {sessions, descriptions()};
  }

  /** The keys of {@code open-session}. */
  public String[] forOpening() {
    return new String[] {sessions, descriptions(), layout()};
  }

  /** Appends the key of the roster, which lists the sessions that a grace period awaits. */
  public String[] withRoster(String[] keys) {
    String[] all = Arrays.copyOf(keys, keys.length + 1);
    all[keys.length] = tag + "g";
    return all;
  }
}
