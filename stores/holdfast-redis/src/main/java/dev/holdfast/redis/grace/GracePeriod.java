package dev.holdfast.redis.grace;

import dev.holdfast.HoldfastException;
import dev.holdfast.LockView.Party;
import dev.holdfast.redis.connection.ShardConnection;
import dev.holdfast.redis.error.RedisErrors;
import dev.holdfast.redis.layout.ClientDescriptionCodec;
import dev.holdfast.redis.layout.ShardKeys;
import dev.holdfast.redis.options.RedisOptions;
import dev.holdfast.redis.options.RedisOptions.Topology;
import dev.holdfast.redis.script.SessionScripts;
import dev.holdfast.redis.script.SessionScripts.Pause;
import dev.holdfast.spi.DurationText;
import dev.holdfast.spi.StoreContext;
import dev.holdfast.store.support.GrantsPausedException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Waits for the end of a shard's grace period, and reports the sessions that the server need no
 * longer await. The scripts enforce the pause; requests fail here only so that they are not sent.
 *
 * <p>Thread-safe, and runs on network threads and the timer. One loop polls per connection.
 */
public final class GracePeriod {

  /** How long an old primary may outlive its successor's first client, as in grace.lua. */
  private static final Duration OVERLAP = Duration.ofSeconds(3);

  private static final Logger LOGGER = System.getLogger(GracePeriod.class.getName());
  private static final long POLL_NANOS = Duration.ofMillis(200).toNanos();

  /** Until the connected clients have reported, every pause looks like a long one. */
  private static final long FIRST_LOG_NANOS = Duration.ofMillis(500).toNanos();

  private static final long LOG_INTERVAL_NANOS = Duration.ofSeconds(5).toNanos();
  private static final int ENDED_SESSIONS_MAX = 100;

  /** Sent to each awaited session. */
  private static final String AWAITED = "refused grace";

  private static final String PAUSED =
      "grants no locks while holders reclaim their leases after a start, flush or failover";

  private static final String HOW_TO_AVOID =
      ". In development and tests, longestTtl=0s in the address (in Spring Boot,"
          + " holdfast.redis.longest-ttl=0) turns the pause off";

  private final ShardKeys keys;
  private final RedisOptions options;
  private final StoreContext context;
  private final RedisErrors errors;
  private final Sessions sessions;
  private final PauseMeter meter;
  private final AtomicReference<List<String>> endedSessions = new AtomicReference<>(List.of());

  /** Those of the ended sessions whose end no server has confirmed. */
  private final Set<String> unreported = ConcurrentHashMap.newKeySet();

  private final AtomicBoolean retryScheduled = new AtomicBoolean();
  private final AtomicReference<@Nullable Wait> current = new AtomicReference<>();

  // Written by the thread that completes a connection attempt.
  private volatile @Nullable ShardConnection latestConnection;

  /** The client's live sessions in the shard. */
  public interface Sessions {

    /** Returns their ids, or empty if one of them still has to recover on this connection. */
    Optional<List<String>> attachedTo(ShardConnection connection);

    /** Joins the channel. The pause lasts while the common channel has more subscribers. */
    void onRecoveredFromFlush(ShardConnection connection, String channel);

    /** Called whenever locks are granted again. */
    void retryRequests();
  }

  public GracePeriod(
      ShardKeys keys,
      RedisOptions options,
      StoreContext context,
      RedisErrors errors,
      Sessions sessions,
      PauseMeter meter) {
    this.keys = keys;
    this.options = options;
    this.context = context;
    this.errors = errors;
    this.sessions = sessions;
    this.meter = meter;
  }

  /** Says when a pause ends and whom it awaits. */
  public static String describe(Pause pause) {
    String time = Math.max(1, pause.remaining().plusMillis(500).toSeconds()) + "s";
    return pause.awaited().isEmpty()
        ? "the pause ends in " + time
        : pause.awaited().stream()
            .map(GracePeriod::describeClient)
            .sorted()
            .distinct()
            .collect(
                Collectors.joining(
                    ", ", "the pause ends in " + time + " at the latest, and awaits ", ""));
  }

  private static String describeClient(String description) {
    if (Pause.recoveryChannel(description).isPresent()) {
      return "clients that were connected when the data was flushed";
    }
    Party client = ClientDescriptionCodec.parse(description, "");
    return description.isEmpty()
        ? "any clients from before the server started or was flushed"
        : "%s (pid %s on %s)".formatted(client.client(), client.pid(), client.host());
  }

  public boolean isPaused() {
    return running() != null;
  }

  private @Nullable Wait running() {
    Wait wait = current.get();
    return wait == null || wait.connection.isDown() ? null : wait;
  }

  /** Returns the error for a request that should not be sent now; otherwise empty. */
  public Optional<HoldfastException> failure(String name) {
    return isPaused() ? Optional.of(pausedError(name)) : Optional.empty();
  }

  public HoldfastException pausedError(String name) {
    Wait wait = running();
    if (wait == null) {
      long nowNanos = context.time().nanos();
      return errors.unavailable(PAUSED, name, new GrantsPausedException(nowNanos, nowNanos));
    }
    long ordinaryEndNanos = wait.startNanos + OVERLAP.plusSeconds(1).toNanos();
    var cause = new GrantsPausedException(ordinaryEndNanos, wait.endNanos);
    return errors
        .forServer(wait.connection.server())
        .unavailable(PAUSED + wait.status, name, cause);
  }

  /** Starts waiting, because the server has reported a pause on this connection. Idempotent. */
  public void awaitEnd(ShardConnection connection) {
    Wait started = new Wait(connection);
    if (started
        == current.updateAndGet(wait ->
            wait != null && wait.connection.epoch() >= connection.epoch() ? wait : started)) {
      started.poll();
    }
  }

  /** Whether an old primary must have stopped before it could expire what has so long to live. */
  public static boolean outlastsOldPrimary(Duration remaining) {
    return remaining.compareTo(OVERLAP) > 0;
  }

  /** A call on a former primary's connection makes the client look for the new one. */
  public void onMessage(String message) {
    if (message.equals(AWAITED)) {
      onAwaited();
    }
  }

  /** Starts waiting. After a flush, even a client without a session is awaited. */
  public void onAwaited() {
    ShardConnection connection = latestConnection;
    if (connection != null) {
      awaitEnd(connection);
    }
  }

  /** Reports the ended sessions, because a client without a session would never do so. */
  public void onConnected(ShardConnection connection) {
    latestConnection = connection;
    if (options.reclaims()) {
      report();
    }
  }

  /**
   * Remembers sessions whose leases have all moved on or visibly ended. Any later server may still
   * await them, because closing them may not have been replicated.
   *
   * @param closed whether they were closed in the normal way, without a reconnect
   */
  public void onSessionsEnded(List<String> ids, boolean closed) {
    endedSessions.updateAndGet(earlier ->
        Stream.concat(ids.stream(), earlier.stream()).limit(ENDED_SESSIONS_MAX).toList());
    unreported.addAll(ids);
    unreported.removeIf(id -> !endedSessions().contains(id));
    // At once, because the client may be closed before the next poll.
    if (isPaused() || (!closed && options.reclaims())) {
      report();
    }
  }

  /** Follows {@link #onSessionsEnded} for a session that was closed in the normal way. */
  public void onCloseReply(String id, boolean confirmed) {
    if (confirmed) {
      unreported.remove(id);
    } else if (options.reclaims()) {
      report();
    }
  }

  /** Whether a new primary would await a session that is recovering, or whose end is unreported. */
  public boolean awaitsClient() {
    ShardConnection connection = latestConnection;
    // A lost server without replicas can only restart, and no report shortens that pause.
    return connection != null
        && options.reclaims()
        && (options.topology() != Topology.SINGLE
            || connection.node().serverInfo().isReplicated()
            || !connection.isDown())
        && (!unreported.isEmpty() || sessions.attachedTo(connection).isEmpty());
  }

  private void report() {
    ShardConnection connection = latestConnection;
    if (connection == null
        || endedSessions().isEmpty()
        || sessions.attachedTo(connection).isEmpty()) {
      return;
    }
    send(connection)
        .whenComplete((pause, failure) -> {
          // A new primary may refuse writes until it has a replica.
          if (failure != null
              && RedisErrors.serverError(failure).filter(RedisErrors::isTemporary).isPresent()
              && retryScheduled.compareAndSet(false, true)) {
            var _ = context.scheduler().schedule(this::retryReport, POLL_NANOS);
          }
        });
  }

  private void retryReport() {
    retryScheduled.set(false);
    report();
  }

  /**
   * Reports nothing during a recovery: a server that lacks the previous one has a live session's
   * leases under an ended id.
   */
  private CompletionStage<Optional<Pause>> send(ShardConnection connection) {
    Optional<List<String>> attached = sessions.attachedTo(connection);
    List<String> ended = attached.isPresent() ? endedSessions() : List.of();
    return SessionScripts.awaitGrace(connection, keys, attached.orElse(List.of()), ended)
        .thenApply(pause -> {
          ended.forEach(unreported::remove);
          if (attached.isPresent()) {
            pause.stream()
                .flatMap(it -> it.awaited().stream())
                .flatMap(description -> Pause.recoveryChannel(description).stream())
                .forEach(channel -> sessions.onRecoveredFromFlush(connection, channel));
          }
          return pause;
        });
  }

  /** Returns the client's last sessions in this shard that have ended, the latest first. */
  public List<String> endedSessions() {
    return Objects.requireNonNull(endedSessions.get());
  }

  /** The polling of one connection. Its calls run sequentially, and write its mutable fields. */
  private final class Wait {
    final ShardConnection connection;
    final long startNanos = context.time().nanos();
    volatile long endNanos = startNanos + OVERLAP.toNanos();
    volatile String status = "";
    private volatile long lastReplyNanos;
    private volatile long nextLogNanos = FIRST_LOG_NANOS;

    Wait(ShardConnection connection) {
      this.connection = connection;
    }

    long elapsedNanos() {
      return context.time().nanos() - startNanos;
    }

    void poll() {
      send(connection)
          .thenApply(pause -> pause.map(this::onPaused))
          .exceptionally(failure ->
              Optional.of("ending the pause failed: " + errors.translate(failure, "").getMessage()))
          .thenAccept(this::onReply);
    }

    private String onPaused(Pause pause) {
      endNanos = context.time().nanos() + pause.remaining().toNanos();
      return describe(pause);
    }

    private void onReply(Optional<String> pause) {
      if (connection.isDown()) {
        return;
      }
      // A pause in a shard that the client does not use delays none of its calls.
      boolean inUse = !sessions.attachedTo(connection).map(List::isEmpty).orElse(false);
      if (inUse && !status.isEmpty()) {
        meter.record(lastReplyNanos, context.time().nanos());
      }
      lastReplyNanos = context.time().nanos();
      if (pause.isEmpty()) {
        end();
        return;
      }
      status = "; " + pause.get();
      if (inUse && elapsedNanos() >= nextLogNanos) {
        nextLogNanos = elapsedNanos() + LOG_INTERVAL_NANOS;
        log(Level.WARNING, PAUSED + status + HOW_TO_AVOID);
      }
      long untilEndNanos = endNanos - context.time().nanos();
      long delayNanos = untilEndNanos > 0 ? Math.min(POLL_NANOS, untilEndNanos) : POLL_NANOS;
      var _ = context.scheduler().schedule(this::poll, delayNanos);
    }

    private void end() {
      if (current.compareAndSet(this, null)) {
        if (nextLogNanos > FIRST_LOG_NANOS) {
          Duration waited = Duration.ofMillis(elapsedNanos() / 1_000_000);
          log(Level.INFO, "grants locks again, after a pause of " + DurationText.of(waited));
        }
        sessions.retryRequests();
      }
    }

    private void log(Level level, String event) {
      String shard = options.topology() == Topology.CLUSTER ? " (slot " + keys.slot() + ")" : "";
      LOGGER.log(level, "Redis at {0}{1} {2}", connection.server(), shard, event);
    }
  }
}
