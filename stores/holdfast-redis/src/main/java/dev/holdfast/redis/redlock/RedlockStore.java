package dev.holdfast.redis.redlock;

import dev.holdfast.HoldfastException;
import dev.holdfast.LockView;
import dev.holdfast.StoreFinding;
import dev.holdfast.StoreRefusedException;
import dev.holdfast.redis.connection.ConnectionManager;
import dev.holdfast.redis.doctor.RedisDoctor;
import dev.holdfast.redis.error.RedisErrors;
import dev.holdfast.spi.ListPage;
import dev.holdfast.spi.LockStore;
import dev.holdfast.spi.NamePattern;
import dev.holdfast.spi.Permits;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.spi.RevokeAnswer;
import dev.holdfast.spi.Scheduler;
import dev.holdfast.spi.Serial;
import dev.holdfast.spi.SessionListener;
import dev.holdfast.spi.StoreContext;
import dev.holdfast.spi.StoreSession;
import dev.holdfast.store.support.Futures;
import dev.holdfast.store.support.ReplacesConnections;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A lock store in the standard {@code SET NX PX} format: on one Redis server, or on several
 * independent ones with the Redlock algorithm.
 */
final class RedlockStore implements LockStore, ReplacesConnections {

  private static final Logger LOGGER = System.getLogger(RedlockStore.class.getName());
  private static final String LAYOUT_KEY = "holdfast:redlock:layout";
  private static final String LAYOUT_VERSION = "1";

  /** One call may run several rounds, counter raises and extensions in sequence. */
  private static final int NODE_TIMEOUTS_PER_CALL = 4;

  /** The longest time that {@link #close} waits for slower nodes to confirm releases. */
  private static final Duration CLOSE_WAIT_MAX = Duration.ofSeconds(1);

  /** {@code take-plain-2.lua} rounds the clock down to a multiple of this many microseconds. */
  private static final long SEQUENCE_CLOCK_STEP = 1 << 20;

  private final RedlockOptions options;
  private final RedlockContext redlock;
  private final ConnectionManager connectionManager;
  private final CompletableFuture<Void> connected = new CompletableFuture<>();
  private volatile boolean closed;

  RedlockStore(RedlockOptions options, StoreContext context) {
    this.options = options;
    RedisErrors errors = new RedisErrors(options.redis());
    this.redlock = new RedlockContext(options, context, errors);
    this.connectionManager = new ConnectionManager(options.redis(), context, errors);
    for (RedlockNode node : redlock.nodes()) {
      node.setReconnector(
          connectionManager.addShard(
              node.index(), /* slot= */ 0, LAYOUT_KEY, LAYOUT_VERSION, node));
    }
    if (!options.isPlain()) {
      TopologyCheck.warnings(redlock.nodes().stream().map(RedlockNode::name).toList())
          .forEach(warning -> LOGGER.log(Level.WARNING, warning));
    }
  }

  @Override
  public String kind() {
    return options.isPlain() ? "redis-plain" : "redlock";
  }

  @Override
  public String address() {
    return options.toString();
  }

  @Override
  public String description() {
    return redlock.description();
  }

  @Override
  public Duration commandTimeout() {
    Duration call =
        options.isPlain()
            ? options.nodeTimeout()
            : options.nodeTimeout().multipliedBy(NODE_TIMEOUTS_PER_CALL);
    Duration connectionTimeout = options.redis().timeout();
    return call.compareTo(connectionTimeout) > 0 ? call : connectionTimeout;
  }

  @Override
  public List<String> warnings() {
    return connectionManager.warnings();
  }

  @Override
  public CompletionStage<List<StoreFinding>> diagnose(Duration ttl) {
    return new RedlockDoctor(redlock, new RedisDoctor(connectionManager)).diagnose(ttl);
  }

  @Override
  public CompletionStage<Supplier<CompletionStage<Void>>> prepareCleanup(ResourceId testLock) {
    return CompletableFuture.completedFuture(
        () -> new RedlockDoctor(redlock, new RedisDoctor(connectionManager)).cleanUp(testLock));
  }

  /** Read locks, semaphores and latches are not supported. */
  @Override
  public boolean sharesUnits() {
    return false;
  }

  /** Fair (FIFO) locks are not supported, because the nodes store no queue. */
  @Override
  public boolean keepsOrder() {
    return false;
  }

  /** Returns advice to append to the error for an unsupported feature. */
  @Override
  public String elsewhere() {
    return "use a redis:// address";
  }

  /** A replacement can help only if those nodes and the connected ones form a quorum. */
  @Override
  public Replacement replacement() {
    List<RedlockNode> nodes = redlock.nodes();
    Predicate<RedlockNode> replacing = node -> node.replacement() == Replacement.IN_PROGRESS;
    if (nodes.stream().filter(replacing.or(RedlockNode::isConnected)).count() >= redlock.quorum()) {
      return nodes.stream().anyMatch(replacing) ? Replacement.IN_PROGRESS : Replacement.NONE;
    }
    return nodes.stream().anyMatch(node -> node.replacement() == Replacement.REFUSED)
        ? Replacement.REFUSED
        : Replacement.NONE;
  }

  @Override
  public CompletionStage<Void> connect() {
    Serial serial = new Serial();
    InitialConnect initialConnect = new InitialConnect();
    for (RedlockNode node : redlock.nodes()) {
      node.connect()
          .whenComplete(
              (done, failure) -> serial.run(() -> initialConnect.onAttemptFinished(node, failure)));
    }
    return connected.copy();
  }

  /** Counts the results of the first connection attempts. Confined to a serial executor. */
  private final class InitialConnect {

    private int connectedNodes;
    private int failedNodes;

    void onAttemptFinished(RedlockNode node, @Nullable Throwable failure) {
      if (failure == null) {
        connectedNodes++;
      } else {
        failedNodes++;
        warn(node, redlock.nodeFailure(node, failure, ""));
      }
      int nodes = redlock.nodes().size();
      if (connectedNodes + failedNodes == nodes) {
        finish();
      } else if (connectedNodes == redlock.quorum()
          || failedNodes == nodes - redlock.quorum() + 1) {
        // The outcome is known, but waiting one more node timeout lets the remaining nodes connect
        // and be counted.
        var _ = redlock.schedule(this::finish, options.nodeTimeout());
      }
    }

    private void warn(RedlockNode node, HoldfastException cause) {
      // Closing aborts the remaining attempts, which is not a node failure.
      if (redlock.nodes().size() > 1 && !closed) {
        LOGGER.log(
            Level.WARNING,
            "{0} is unavailable; {1} starts without it. {2}",
            node.name(),
            description(),
            cause.getMessage());
      }
    }

    private void finish() {
      missing(options.nodeTimeout())
          .ifPresentOrElse(connected::completeExceptionally, () -> connected.complete(null));
    }
  }

  /**
   * Returns an exception that lists the disconnected nodes, if the connected ones do not form a
   * quorum.
   */
  @Override
  public Optional<HoldfastException> missing(Duration waited) {
    List<HoldfastException> connectionFailures = new ArrayList<>();
    for (RedlockNode node : redlock.nodes()) {
      try {
        var _ = node.connection();
      } catch (HoldfastException cause) {
        connectionFailures.add(cause);
      }
    }
    int connectedNodes = redlock.nodes().size() - connectionFailures.size();
    return connectedNodes >= redlock.quorum()
        ? Optional.empty()
        : Optional.of(redlock.noQuorum(connectedNodes, connectionFailures, ""));
  }

  @Override
  public CompletionStage<StoreSession> openSession(
      int shard, Duration ttl, SessionListener listener) {
    try {
      options.checkTtl(ttl);
    } catch (IllegalArgumentException tooLong) {
      return CompletableFuture.failedFuture(
          new StoreRefusedException(String.valueOf(tooLong.getMessage()), "", address(), tooLong));
    }
    Duration roundedTtl = Duration.ofMillis(ttl.plusNanos(999_999).toMillis());
    // Opening a session sends nothing, but waits for the initial connection, because requests would
    // fail before it.
    return connected.handle(
        (done, failure) -> new RedlockSession(redlock, redlock.nextId(), roundedTtl, listener));
  }

  @Override
  public CompletionStage<LockView> inspect(ResourceId resource) {
    if (resource.kind() != ResourceKind.LOCK) {
      return CompletableFuture.completedFuture(
          new LockView(resource.name(), resource.kind().shown(), 0, List.of(), List.of()));
    }
    return new QuorumInspect(redlock, resource.name()).view();
  }

  @Override
  public CompletionStage<Optional<Permits>> permits(ResourceId semaphore) {
    return unsupported("semaphores", semaphore.name());
  }

  @Override
  public CompletionStage<ListPage> list(NamePattern pattern, String cursor) {
    return new LockListingPage(redlock, pattern, cursor).page();
  }

  @Override
  public CompletionStage<RevokeAnswer> revoke(
      ResourceId resource, long sequence, OptionalLong token, boolean force) {
    return resource.kind() == ResourceKind.LOCK
        ? new MinimumHoldRevocation(redlock, resource.name()).run(sequence, force)
        : CompletableFuture.completedFuture(new RevokeAnswer.NotHeld());
  }

  @Override
  public CompletionStage<Long> highestSequence() {
    return CompletableFuture.failedFuture(
        refused("cannot report its highest token", "use the highest that a guard has accepted"));
  }

  /**
   * Stores nothing: a lock's counter expires, and the tokens then fall back to the clock. Succeeds
   * only if every node's clock already yields higher sequences.
   */
  @Override
  public CompletionStage<Void> raiseSequences(long floor) {
    return Futures.forEach(
        redlock.nodes(),
        node ->
            node.connect()
                .thenCompose(
                    connected -> node.connection().node().call(commands -> commands.time()))
                .handle((time, failure) -> {
                  if (failure != null) {
                    throw redlock.nodeFailure(node, failure, "");
                  }
                  long micros = Long.parseLong(time.get(0)) * 1_000_000;
                  if (micros - micros % SEQUENCE_CLOCK_STEP <= floor) {
                    throw refused(
                        "cannot raise its tokens beyond the clock of " + node.name(),
                        "wait until that clock has caught up, or use a redis:// address");
                  }
                  return time;
                })
                .toCompletableFuture());
  }

  private StoreRefusedException refused(String problem, String remedy) {
    return new StoreRefusedException(
        "%s %s, because each lock has its own counter; %s"
            .formatted(description(), problem, remedy),
        "",
        address(),
        null);
  }

  private <T> CompletionStage<T> unsupported(String feature, String lockName) {
    return CompletableFuture.failedFuture(RedlockContext.unsupported(feature, lockName, address()));
  }

  /**
   * Waits briefly before disconnecting, because releases that a quorum has confirmed may still be
   * in flight to the other nodes.
   */
  @Override
  public CompletionStage<Void> close() {
    closed = true;
    CompletableFuture<Void> released =
        CompletableFuture.allOf(
            redlock.nodes().stream()
                .map(RedlockNode::awaitReleases)
                .toArray(CompletableFuture<?>[]::new));
    boolean capped = options.nodeTimeout().compareTo(CLOSE_WAIT_MAX) > 0;
    Scheduler.Timer timeout =
        redlock.schedule(
            () -> released.complete(null), capped ? CLOSE_WAIT_MAX : options.nodeTimeout());
    return released.thenRun(timeout::cancel).thenCompose(done -> connectionManager.close());
  }
}
