package dev.holdfast.redis.grace;

import dev.holdfast.HoldfastException;
import dev.holdfast.LockView.Party;
import dev.holdfast.redis.connection.RenewalSlack;
import dev.holdfast.redis.connection.ShardConnection;
import dev.holdfast.redis.error.RedisErrors;
import dev.holdfast.redis.layout.ClientDescriptionCodec;
import dev.holdfast.redis.layout.ShardKeys;
import dev.holdfast.redis.options.RedisOptions;
import dev.holdfast.redis.options.RedisOptions.Reclaim;
import dev.holdfast.redis.script.SessionScripts;
import dev.holdfast.redis.script.SessionScripts.Pause;
import dev.holdfast.spi.DurationText;
import dev.holdfast.spi.StoreContext;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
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
  public static final Duration OVERLAP = Duration.ofSeconds(3);

  private static final Logger LOGGER = System.getLogger(GracePeriod.class.getName());
  private static final long POLL_NANOS = Duration.ofMillis(200).toNanos();
  private static final long LOG_INTERVAL_NANOS = Duration.ofSeconds(5).toNanos();
  private static final int ENDED_SESSIONS_MAX = 100;
  private static final String PAUSED =
      "grants no locks while holders reclaim their leases after a start or failover";

  private final ShardKeys keys;
  private final RedisOptions options;
  private final StoreContext context;
  private final RedisErrors errors;
  private final Runnable onEnd;
  private final AtomicReference<List<String>> endedSessions = new AtomicReference<>(List.of());
  private final AtomicReference<@Nullable Wait> current = new AtomicReference<>();

  // Written by the thread that completes a connection attempt.
  private volatile @Nullable ShardConnection latestConnection;

  /** Marks the failures of a pause. */
  private static final class PausedException extends Exception {
    private static final long serialVersionUID = 1L;

    PausedException() {
      super("a grace period is running", null, false, false);
    }
  }

  /** Creates an instance that runs {@code onEnd} whenever locks are granted again. */
  public GracePeriod(
      ShardKeys keys,
      RedisOptions options,
      StoreContext context,
      RedisErrors errors,
      Runnable onEnd) {
    this.keys = keys;
    this.options = options;
    this.context = context;
    this.errors = errors;
    this.onEnd = onEnd;
  }

  /** Whether a call failed only because grants are paused. */
  public static boolean isCauseOf(HoldfastException failure) {
    return Stream.<Throwable>iterate(failure, Objects::nonNull, Throwable::getCause)
        .anyMatch(PausedException.class::isInstance);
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
    Party client = ClientDescriptionCodec.parse(description, "");
    return description.isEmpty()
        ? "any client that the server forgot when it started"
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
    return wait == null
        ? errors.unavailable(PAUSED, name, new PausedException())
        : errors
            .forServer(wait.connection.server())
            .unavailable(PAUSED + wait.status, name, new PausedException());
  }

  /** Starts waiting, because the server has reported a pause on this connection. Idempotent. */
  public void awaitEnd(ShardConnection connection) {
    Wait started = new Wait(connection);
    if (started
        == current.updateAndGet(
            wait ->
                wait != null && wait.connection.epoch() >= connection.epoch() ? wait : started)) {
      started.poll();
    }
  }

  /** Whether an old primary must have stopped before it could expire a session. */
  public boolean outlastsOldPrimary(RenewalSlack renewals, Duration ttl) {
    return options.reclaim() != Reclaim.GUARANTEED
        || renewals.remaining(ttl).minus(ttl.dividedBy(100)).compareTo(OVERLAP) > 0;
  }

  /** Completes with a result once no old primary can grant locks any more. */
  public <T> CompletionStage<T> afterOldPrimaryStopped(T result) {
    Wait wait = running();
    long delayNanos = wait == null ? 0 : OVERLAP.toNanos() - wait.elapsedNanos();
    if (delayNanos <= 0 || options.reclaim() != Reclaim.GUARANTEED) {
      return CompletableFuture.completedFuture(result);
    }
    CompletableFuture<T> delayed = new CompletableFuture<>();
    var unused = context.scheduler().schedule(() -> delayed.complete(result), delayNanos);
    return delayed;
  }

  /** Reports the ended sessions, because a client without a session would never do so. */
  public void onConnected(ShardConnection connection) {
    latestConnection = connection;
    if (options.reclaim() == Reclaim.GUARANTEED) {
      report();
    }
  }

  /**
   * Remembers sessions whose leases have all moved on or visibly ended. Any later server may still
   * await them, because closing them may not have been replicated.
   *
   * @param closed whether the current server is told anyway, unless they are on its roster
   */
  public void onSessionsEnded(List<String> ids, boolean closed) {
    endedSessions.updateAndGet(
        earlier ->
            Stream.concat(ids.stream(), earlier.stream()).limit(ENDED_SESSIONS_MAX).toList());
    // At once, because the client may be closed before the next poll.
    if (isPaused() || (!closed && options.reclaim() == Reclaim.GUARANTEED)) {
      report();
    }
  }

  /** A failure only makes the pause last until its limit. */
  private void report() {
    ShardConnection connection = latestConnection;
    if (connection != null && !endedSessions().isEmpty()) {
      var unused = SessionScripts.awaitGrace(connection, keys, false, endedSessions());
    }
  }

  /** Returns the client's last sessions in this shard that have ended, the latest first. */
  public List<String> endedSessions() {
    return Objects.requireNonNull(endedSessions.get());
  }

  /** The polling of one connection. Its calls run sequentially, and write its mutable fields. */
  private final class Wait {
    final ShardConnection connection;
    final long startNanos = context.time().nanos();
    volatile String status = "";
    private volatile long nextLogNanos;

    Wait(ShardConnection connection) {
      this.connection = connection;
    }

    long elapsedNanos() {
      return context.time().nanos() - startNanos;
    }

    void poll() {
      // An acquisition without wait time is retried for little more than two timeouts.
      boolean hurried = elapsedNanos() >= options.timeout().toNanos() * 3 / 2;
      SessionScripts.awaitGrace(connection, keys, hurried, endedSessions())
          .thenApply(pause -> pause.map(GracePeriod::describe))
          .exceptionally(
              failure ->
                  Optional.of(
                      "ending the pause failed: " + errors.translate(failure, "").getMessage()))
          .thenAccept(this::onReply);
    }

    private void onReply(Optional<String> pause) {
      if (connection.isDown()) {
        return;
      }
      if (pause.isEmpty()) {
        end();
        return;
      }
      status = "; " + pause.get();
      if (elapsedNanos() >= nextLogNanos) {
        nextLogNanos = elapsedNanos() + LOG_INTERVAL_NANOS;
        log(Level.WARNING, PAUSED + status);
      }
      var unused = context.scheduler().schedule(this::poll, POLL_NANOS);
    }

    private void end() {
      if (current.compareAndSet(this, null)) {
        if (nextLogNanos > 0) {
          Duration waited = Duration.ofMillis(elapsedNanos() / 1_000_000);
          log(Level.INFO, "grants locks again, after a pause of " + DurationText.of(waited));
        }
        onEnd.run();
      }
    }

    private void log(Level level, String event) {
      LOGGER.log(level, "Redis at {0} ({1}) {2}", connection.server(), keys.sessions(), event);
    }
  }
}
