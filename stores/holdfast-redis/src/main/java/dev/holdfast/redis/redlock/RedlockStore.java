package dev.holdfast.redis.redlock;

import dev.holdfast.HoldfastException;
import dev.holdfast.LockView;
import dev.holdfast.StoreFinding;
import dev.holdfast.StoreRefusedException;
import dev.holdfast.redis.connection.Network;
import dev.holdfast.redis.connection.RedisErrors;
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
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Locks of the published format, in one Redis or in independent ones by the Redlock algorithm. */
final class RedlockStore implements LockStore {

  private static final Logger LOGGER = System.getLogger(RedlockStore.class.getName());
  private static final String LAYOUT_KEY = "holdfast:redlock:layout";
  private static final String LAYOUT_VERSION = "1";

  /** Several rounds, raises and extensions may follow each other in one call. */
  private static final int NODE_TIMEOUTS_PER_CALL = 4;

  /** How long a client that closes waits at most for nodes which its releases do not need. */
  private static final Duration LAST_ANSWERS_MAX = Duration.ofSeconds(1);

  private final RedlockOptions options;
  private final RedlockParts parts;
  private final Network network;
  private final CompletableFuture<Void> connected = new CompletableFuture<>();
  private volatile boolean closed;

  RedlockStore(RedlockOptions options, StoreContext context) {
    this.options = options;
    RedisErrors errors = new RedisErrors(options.redis());
    this.parts = new RedlockParts(options, context, errors);
    this.network = new Network(options.redis(), context, errors);
    for (Node node : parts.nodes()) {
      node.keptBy(network.add(node.index(), 0, LAYOUT_KEY, LAYOUT_VERSION, node));
    }
    if (!options.isPlain()) {
      Layout.warnings(parts.nodes().stream().map(Node::name).toList())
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
    return parts.description();
  }

  @Override
  public Duration commandTimeout() {
    Duration call =
        options.isPlain()
            ? options.nodeTimeout()
            : options.nodeTimeout().multipliedBy(NODE_TIMEOUTS_PER_CALL);
    Duration silence = options.redis().timeout();
    return call.compareTo(silence) > 0 ? call : silence;
  }

  /** Leases end with their session, which speaks for each of them. */
  @Override
  public Optional<Duration> recordTtl() {
    return Optional.empty();
  }

  @Override
  public List<String> warnings() {
    return network.warnings();
  }

  @Override
  public CompletionStage<List<StoreFinding>> diagnose(Duration ttl) {
    return new RedlockDoctor(parts, network.doctor()).diagnose(ttl);
  }

  @Override
  public CompletionStage<Supplier<CompletionStage<Void>>> prepareCleanup(ResourceId scratch) {
    return CompletableFuture.completedFuture(
        () -> new RedlockDoctor(parts, network.doctor()).cleanUp(scratch));
  }

  @Override
  public boolean sharesUnits() {
    return false;
  }

  @Override
  public boolean keepsOrder() {
    return false;
  }

  @Override
  public String elsewhere() {
    return "use a redis:// address";
  }

  @Override
  public CompletionStage<Void> connect() {
    Serial serial = new Serial();
    Connecting connecting = new Connecting();
    for (Node node : parts.nodes()) {
      node.connect()
          .whenComplete((up, failure) -> serial.run(() -> connecting.ended(node, failure)));
    }
    return connected.copy();
  }

  /** Counts the first attempts to connect. Confined to a serial. */
  private final class Connecting {

    private int up;
    private int failed;

    void ended(Node node, @Nullable Throwable failure) {
      if (failure == null) {
        up++;
      } else {
        failed++;
        warn(node, parts.failed(node, failure, ""));
      }
      int nodes = parts.nodes().size();
      if (up + failed == nodes) {
        end();
      } else if (up == parts.quorum() || failed == nodes - parts.quorum() + 1) {
        // It is decided; but the others are likely to come in a moment, and are counted too.
        var unused = parts.schedule(this::end, options.nodeTimeout());
      }
    }

    private void warn(Node node, HoldfastException why) {
      // Closing ends the attempts that are left, which is no fault of the nodes.
      if (parts.nodes().size() > 1 && !closed) {
        LOGGER.log(
            Level.WARNING,
            "{0} is unavailable; {1} starts without it. {2}",
            node.name(),
            description(),
            why.getMessage());
      }
    }

    private void end() {
      missing(options.nodeTimeout())
          .ifPresentOrElse(connected::completeExceptionally, () -> connected.complete(null));
    }
  }

  /** Names the nodes that are not connected, if those that are make no quorum. */
  @Override
  public Optional<HoldfastException> missing(Duration waited) {
    List<HoldfastException> missing = new ArrayList<>();
    for (Node node : parts.nodes()) {
      try {
        var unused = node.link();
      } catch (HoldfastException why) {
        missing.add(why);
      }
    }
    int up = parts.nodes().size() - missing.size();
    return up >= parts.quorum() ? Optional.empty() : Optional.of(parts.noQuorum(up, missing, ""));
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
    Duration millis = Duration.ofMillis(ttl.plusNanos(999_999).toMillis());
    // Nothing is opened anywhere; but what is asked before there is any link would fail.
    return connected.handle(
        (done, failure) -> new RedlockSession(parts, parts.nextId(), millis, listener));
  }

  @Override
  public CompletionStage<LockView> inspect(ResourceId resource) {
    if (resource.kind() != ResourceKind.LOCK) {
      return CompletableFuture.completedFuture(
          new LockView(resource.name(), resource.kind().shown(), 0, List.of(), List.of()));
    }
    return new Looking(parts, resource.name()).view();
  }

  @Override
  public CompletionStage<Optional<Permits>> permits(ResourceId semaphore) {
    return refused("semaphores", semaphore.name());
  }

  @Override
  public CompletionStage<ListPage> list(NamePattern pattern, String cursor) {
    return new CounterScan(parts, pattern, cursor).page();
  }

  @Override
  public CompletionStage<RevokeAnswer> revoke(
      ResourceId resource, long sequence, OptionalLong token, boolean force) {
    return resource.kind() == ResourceKind.LOCK
        ? new HoldRevocation(parts, resource.name()).run(sequence, force)
        : CompletableFuture.completedFuture(new RevokeAnswer.NotHeld());
  }

  private <T> CompletionStage<T> refused(String what, String lockName) {
    return CompletableFuture.failedFuture(RedlockParts.unsupported(what, lockName, address()));
  }

  /** What a quorum has confirmed as free may still be on its way to others. */
  @Override
  public CompletionStage<Void> close() {
    closed = true;
    CompletableFuture<Void> freed =
        CompletableFuture.allOf(
            parts.nodes().stream().map(Node::freed).toArray(CompletableFuture<?>[]::new));
    boolean patient = options.nodeTimeout().compareTo(LAST_ANSWERS_MAX) > 0;
    Scheduler.Timer limit =
        parts.schedule(
            () -> freed.complete(null), patient ? LAST_ANSWERS_MAX : options.nodeTimeout());
    return freed.thenRun(limit::cancel).thenCompose(done -> network.close());
  }
}
