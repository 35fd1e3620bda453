package dev.holdfast.testing.server;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** A step-by-step migration of a {@link RedisCluster} slot from one primary to another. */
public final class SlotMigration {

  private final RedisCluster cluster;
  private final String key;
  private final RedisServer from;
  private final RedisServer to;

  SlotMigration(RedisCluster cluster, String key, RedisServer from, RedisServer to) {
    this.cluster = cluster;
    this.key = key;
    this.from = from;
    this.to = to;
  }

  /**
   * Begins the migration. From now on, the source redirects requests for missing keys to the
   * target.
   *
   * @return this
   */
  public SlotMigration begin() {
    RedisCluster.run(to, "CLUSTER", "SETSLOT", slot(), "IMPORTING", RedisCluster.id(from));
    RedisCluster.run(from, "CLUSTER", "SETSLOT", slot(), "MIGRATING", RedisCluster.id(to));
    return this;
  }

  /** Migrates some keys of the slot. */
  public void migrateKeys(String... keys) {
    RedisCluster.run(from, migrateCommand(keys));
  }

  private String[] migrateCommand(String... keys) {
    List<String> args =
        new ArrayList<>(
            List.of("MIGRATE", to.host(), Integer.toString(to.port()), "", "0", "5000"));
    from.password().ifPresent(password -> args.addAll(List.of("AUTH", password)));
    args.add("KEYS");
    args.addAll(List.of(keys));
    return args.toArray(String[]::new);
  }

  /** Migrates the remaining keys, and assigns the slot to the target on all primaries. */
  public void complete() {
    String[] remaining = remainingKeys();
    if (remaining.length > 0) {
      migrateKeys(remaining);
    }
    assignSlot();
  }

  /**
   * Like {@link #complete}, but the source gives up its keys and the slot in one step. No call is
   * then on its way to the target after an {@code ASK} when the migration ends.
   */
  public void completeAtomically() {
    String[] migrate = migrateCommand(remainingKeys());
    try (RawRedis raw = from.raw()) {
      raw.command("MULTI");
      raw.command(migrate);
      raw.command("CLUSTER", "SETSLOT", slot(), "NODE", RedisCluster.id(to));
      raw.command("EXEC");
    }
    assignSlot();
  }

  private String[] remainingKeys() {
    try (RawRedis raw = from.raw()) {
      List<?> keys =
          (List<?>)
              Optional.ofNullable(raw.command("CLUSTER", "GETKEYSINSLOT", slot(), "10000")).get();
      return keys.stream().map(Object::toString).toArray(String[]::new);
    }
  }

  private void assignSlot() {
    List<RedisServer> primaries = new ArrayList<>(cluster.primaries());
    // The target must own the slot before the source redirects clients to it.
    primaries.remove(to);
    primaries.add(0, to);
    String slot = slot();
    String target = RedisCluster.id(to);
    primaries.forEach(
        server -> RedisCluster.run(server, "CLUSTER", "SETSLOT", slot, "NODE", target));
  }

  /**
   * Clears a slot's migration state, if any, on one server.
   *
   * @param server the source or the target
   * @param key any key in the slot
   */
  public static void abandon(RedisServer server, String key) {
    RedisCluster.run(server, "CLUSTER", "SETSLOT", slot(server, key), "STABLE");
  }

  private String slot() {
    return slot(from, key);
  }

  private static String slot(RedisServer server, String key) {
    return RedisCluster.run(server, "CLUSTER", "KEYSLOT", key);
  }
}
