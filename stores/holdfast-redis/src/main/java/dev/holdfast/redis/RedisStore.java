package dev.holdfast.redis;

import dev.holdfast.HoldfastException;
import dev.holdfast.LockView;
import dev.holdfast.StoreFinding;
import dev.holdfast.StoreRefusedException;
import dev.holdfast.redis.connection.ConnectionManager;
import dev.holdfast.redis.connection.ShardReconnector;
import dev.holdfast.redis.doctor.RedisDoctor;
import dev.holdfast.redis.error.RedisErrors;
import dev.holdfast.redis.grace.PauseMeter;
import dev.holdfast.redis.layout.ShardKeys;
import dev.holdfast.redis.options.RedisOptions;
import dev.holdfast.redis.options.RedisOptions.Topology;
import dev.holdfast.redis.redisson.HashCommands;
import dev.holdfast.redis.redisson.RedissonSession;
import dev.holdfast.redis.redisson.RedissonViews;
import dev.holdfast.redis.session.OutOfMemoryRetry;
import dev.holdfast.redis.session.SharedByShards;
import dev.holdfast.redis.shard.RedisShard;
import dev.holdfast.spi.ListPage;
import dev.holdfast.spi.LockStore;
import dev.holdfast.spi.NamePattern;
import dev.holdfast.spi.Permits;
import dev.holdfast.spi.QueueHead;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.RevokeAnswer;
import dev.holdfast.spi.SessionListener;
import dev.holdfast.spi.StoreContext;
import dev.holdfast.spi.StoreSession;
import dev.holdfast.store.support.Futures;
import dev.holdfast.store.support.GrantsPausedException;
import dev.holdfast.store.support.PausesGrants;
import dev.holdfast.store.support.ReplacesConnections;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Stores locks in Redis: on a single server, under Sentinel, or in a Cluster. Lock names are
 * partitioned into shards: one on a single server, several in a Cluster.
 *
 * <p>Locks are stored in Holdfast's own key layout. With {@code layout=redisson}, they also use the
 * hashes of the Redisson library, so that clients of both libraries exclude each other.
 */
final class RedisStore implements LockStore, ReplacesConnections, PausesGrants {

  /**
   * How many shards {@link #connect()} tries. They are far apart in the slot range, so each is on a
   * different primary if the Cluster has at least three.
   */
  private static final int CONNECT_ATTEMPTS = 3;

  private final RedisOptions options;
  private final RedisErrors errors;
  private final ConnectionManager connectionManager;
  private final List<RedisShard> shards;
  private final SharedByShards shared;
  private final StoreContext context;
  // Commands on Redisson's lock hashes. Null unless the address has layout=redisson.
  private final @Nullable HashCommands redissonCommands;
  private final CompletableFuture<Void> closed = new CompletableFuture<>();

  RedisStore(RedisOptions options, StoreContext context) {
    this.options = options;
    this.errors = new RedisErrors(options);
    this.connectionManager = new ConnectionManager(options, context, errors);
    this.shared =
        new SharedByShards(
            new OutOfMemoryRetry(context, options.timeout(), this::reclaimMemory),
            new PauseMeter(context.time().nanos()),
            this::beginPauses,
            connectionManager::confirmPrimary);
    this.shards =
        IntStream.range(0, ShardKeys.shardCount(options.topology() == Topology.CLUSTER))
            .mapToObj(number ->
                new RedisShard(number, options, context, errors, connectionManager, shared))
            .toList();
    this.context = context;
    this.redissonCommands =
        options.redissonLayout()
            ? new HashCommands(connectionManager.router(), options, errors)
            : null;
  }

  /**
   * Sweeps every shard on the server: they share its memory, so any of them may hold the keys of
   * dead sessions.
   */
  private CompletionStage<Void> reclaimMemory(String server) {
    return CompletableFuture.allOf(
        shards.stream()
            .map(shard -> shard.admin().reclaimMemory(server).toCompletableFuture())
            .toArray(CompletableFuture<?>[]::new));
  }

  /**
   * Otherwise each shard would pause at its first use, and the pauses would add up. An unused shard
   * would also look like one whose data a failover has lost.
   */
  private void beginPauses() {
    if (shards.size() > 1 && options.reclaims()) {
      shards.forEach(RedisShard::beginPauseIfDue);
    }
  }

  @Override
  public boolean awaitsClient() {
    return shards.stream().anyMatch(RedisShard::awaitsClient);
  }

  @Override
  public Optional<String> currentPause() {
    return shards.stream().flatMap(shard -> shard.currentPause().stream()).findFirst();
  }

  @Override
  public void onPaused(Consumer<Duration> receiver) {
    shared.pauseMeter().setReceiver(receiver);
  }

  @Override
  public String kind() {
    return "redis";
  }

  @Override
  public String location() {
    return options.location();
  }

  @Override
  public String address() {
    return options.address();
  }

  @Override
  public String description() {
    return "Redis at " + options.hostAndPort();
  }

  @Override
  public int shards() {
    return shards.size();
  }

  @Override
  public int shardOf(ResourceId resource) {
    return ShardKeys.shardOf(resource.name(), shards.size());
  }

  @Override
  public Duration commandTimeout() {
    return options.minReplicas() == 0
        ? options.timeout()
        : options.timeout().plus(options.minReplicasTimeout());
  }

  /** Whether a call failed only because its Cluster slot is migrating, or grants are paused. */
  @Override
  public boolean isMoving(HoldfastException failure) {
    return RedisErrors.isSlotMigrating(failure)
        || GrantsPausedException.causing(failure).isPresent();
  }

  @Override
  public boolean isSwitchingServers() {
    // No stream: every acquisition with a lease time asks.
    for (RedisShard shard : shards) {
      if (shard.isPaused()) {
        return true;
      }
    }
    return connectionManager.switchover().isRecent();
  }

  @Override
  public List<String> warnings() {
    return connectionManager.warnings();
  }

  @Override
  public CompletionStage<List<StoreFinding>> diagnose(Duration ttl) {
    return new RedisDoctor(connectionManager).diagnose(ttl);
  }

  @Override
  public CompletionStage<Supplier<CompletionStage<Void>>> prepareCleanup(ResourceId testLock) {
    return new RedisDoctor(connectionManager).prepareCleanup(shardOf(testLock));
  }

  /** Whether a holder is notified when another request starts to wait. */
  @Override
  public boolean notifiesHolders() {
    return redissonCommands == null;
  }

  /** Whether read locks, semaphores and latches are supported. */
  @Override
  public boolean sharesUnits() {
    return redissonCommands == null;
  }

  /** Returns advice to append to the error for an unsupported read lock, semaphore or latch. */
  @Override
  public String elsewhere() {
    return "a client without layout=redisson supports that, but cannot share it with Redisson";
  }

  /**
   * Whether several locks can be acquired in one call. With {@code minReplicas} they cannot,
   * because each grant must be confirmed by replicas, or released, individually.
   */
  @Override
  public boolean takesTogether() {
    return options.minReplicas() == 0 && redissonCommands == null;
  }

  @Override
  public Replacement replacement() {
    return connectionManager.reconnectors().stream()
        .map(ShardReconnector::replacement)
        .reduce(Replacement.NONE, Replacement::or);
  }

  /**
   * Connects one shard. In a Cluster, an unreachable primary affects only its own shards, so other
   * shards are tried next. A refusal, such as a wrong password, applies to all shards and is not
   * retried.
   */
  @Override
  public CompletionStage<Void> connect() {
    return connect(0);
  }

  private CompletionStage<Void> connect(int attempt) {
    return shards
        .get(attempt * shards.size() / CONNECT_ATTEMPTS)
        .connect()
        .exceptionallyCompose(failure ->
            shards.size() > 1 && attempt + 1 < CONNECT_ATTEMPTS && !isRefused(failure)
                ? connect(attempt + 1)
                : CompletableFuture.failedFuture(failure));
  }

  private static boolean isRefused(Throwable failure) {
    return failure instanceof StoreRefusedException
        || failure.getCause() instanceof StoreRefusedException;
  }

  @Override
  public CompletionStage<StoreSession> openSession(
      int shard, Duration ttl, SessionListener listener) {
    return redissonCommands == null
        ? shards.get(shard).openSession(ttl, listener)
        : RedissonSession.open(
            redissonCommands,
            context,
            listener,
            events -> shards.get(shard).openSession(ttl, events));
  }

  @Override
  public CompletionStage<LockView> inspect(ResourceId resource) {
    return redissonCommands == null
        ? inspectHoldfastLayout(resource)
        : new RedissonViews(redissonCommands, this::inspectHoldfastLayout).inspect(resource);
  }

  private CompletionStage<LockView> inspectHoldfastLayout(ResourceId resource) {
    return shards.get(shardOf(resource)).admin().inspect(resource);
  }

  @Override
  public CompletionStage<QueueHead> inspectHead(ResourceId resource) {
    CompletionStage<QueueHead> head = shards.get(shardOf(resource)).admin().inspectHead(resource);
    return redissonCommands == null
        ? head
        : new RedissonViews(redissonCommands, this::inspectHoldfastLayout)
            .inspectHead(resource, head);
  }

  @Override
  public CompletionStage<Optional<Permits>> permits(ResourceId semaphore) {
    return shards.get(shardOf(semaphore)).admin().permits(semaphore);
  }

  @Override
  public CompletionStage<ListPage> list(NamePattern pattern, String cursor) {
    return redissonCommands == null
        ? listHoldfastLayout(pattern, cursor)
        : new RedissonViews(redissonCommands, this::inspectHoldfastLayout)
            .list(pattern, cursor, from -> listHoldfastLayout(pattern, from));
  }

  @Override
  public CompletionStage<List<String>> readActivity(int limit) {
    // An unavailable shard must not hide the reports in the others.
    List<CompletableFuture<List<String>>> reads =
        shards.stream()
            .map(shard -> shard.admin().readActivity(limit).toCompletableFuture())
            .toList();
    return CompletableFuture.allOf(reads.toArray(CompletableFuture<?>[]::new))
        .handle((done, failure) ->
            reads.stream().filter(read -> !read.isCompletedExceptionally()).toList())
        .thenCompose(answered ->
            answered.isEmpty()
                ? reads.get(0)
                : CompletableFuture.completedFuture(
                    answered.stream()
                        .flatMap(read -> read.getNow(List.of()).stream())
                        .limit(limit)
                        .toList()));
  }

  private CompletionStage<ListPage> listHoldfastLayout(NamePattern pattern, String cursor) {
    int separatorIndex = cursor.indexOf(' ');
    int shard = separatorIndex < 0 ? 0 : Integer.parseInt(cursor.substring(0, separatorIndex));
    return shards
        .get(shard)
        .admin()
        .list(pattern, cursor.substring(separatorIndex + 1))
        .thenApply(page -> new ListPage(page.found(), nextCursor(shard, page.next())));
  }

  /** Shards are listed in turn, so a cursor is a shard number and a position in that shard. */
  private Optional<String> nextCursor(int shard, Optional<String> shardCursor) {
    if (shardCursor.isPresent()) {
      return Optional.of(shard + " " + shardCursor.get());
    }
    return shard + 1 < shards.size() ? Optional.of(shard + 1 + " ") : Optional.empty();
  }

  @Override
  public CompletionStage<RevokeAnswer> revoke(
      ResourceId resource, long sequence, OptionalLong token, boolean force) {
    return shards
        .get(shardOf(resource))
        .admin()
        .revoke(resource, sequence, token, force)
        .thenCompose(reply ->
            redissonCommands == null
                ? CompletableFuture.completedFuture(reply)
                : redissonCommands.revoke(resource.name(), sequence, reply));
  }

  @Override
  public CompletionStage<Long> highestSequence() {
    return shards.stream()
        .map(RedisShard::highestSequence)
        .reduce((one, other) -> one.thenCombine(other, Math::max))
        .orElseThrow();
  }

  @Override
  public CompletionStage<Void> raiseSequences(long floor) {
    return Futures.forEach(shards, shard -> shard.raiseSequences(floor).toCompletableFuture());
  }

  @Override
  public CompletionStage<Void> close() {
    connectionManager
        .close()
        .whenComplete((done, failure) -> {
          shards.forEach(RedisShard::clearSessions);
          closed.complete(null);
        });
    return closed.copy();
  }
}
