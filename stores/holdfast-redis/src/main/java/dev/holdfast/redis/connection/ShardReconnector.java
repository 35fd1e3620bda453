package dev.holdfast.redis.connection;

import dev.holdfast.HoldfastException;
import dev.holdfast.StoreRefusedException;
import dev.holdfast.redis.error.ConnectionDownException;
import dev.holdfast.redis.error.RedisErrors;
import dev.holdfast.spi.Endpoint;
import dev.holdfast.spi.Scheduler;
import dev.holdfast.spi.StoreContext;
import dev.holdfast.spi.TimeSource;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Keeps one link of a shard up: makes a fresh one whenever the last is down, with growing pauses
 * while that fails.
 *
 * <pre>
 *   IDLE --connect()--> CONNECTING --made--> UP
 *                        ^      |             |
 *         pause is over, |      | failed      | down
 *         or connect()   |      v             |
 *                        '--- WAITING <-------'
 *   any --close()--> CLOSED   (final)
 * </pre>
 *
 * <p>The state is one immutable record in an atomic reference. An event belongs to the record that
 * was current when it was arranged, and counts only if that very record still is; so a late timer,
 * a late failure and a link that is made after its time do nothing, and whoever changes the record
 * alone does what belongs to the change.
 */
public final class ShardReconnector {

  /** Told of links. Called on network and timer threads; never blocks. */
  public interface Listener {

    /** A link is up. */
    void onConnected(ShardConnection connection);

    /** A link that was up is down. May come before {@link #onConnected} has returned. */
    void onDown(ShardConnection connection);

    /** A message came over a link. */
    void onMessage(String channel, String message);
  }

  /** Makes links. */
  @FunctionalInterface
  interface ConnectionSource {

    /** Makes a link with a number, in a bounded time. It is usable when the stage completes. */
    CompletionStage<ShardConnection> connection(long epoch, ShardConnection.Listener listener);
  }

  private static final Logger LOGGER = System.getLogger(ShardReconnector.class.getName());
  private static final long BACKOFF_MIN_MILLIS = 50;
  private static final long BACKOFF_MAX_MILLIS = 2_000;
  private static final int DOUBLINGS_MAX = 6;

  /** So long that a client which gives up at the first failure has closed by then. */
  private static final long FIRST_RETRY_DELAY_MILLIS = 1_000;

  private static final int FAILURES_BEFORE_WARNING = 2;

  /** A link that lived longer than this starts the pauses anew. */
  private static final Duration STABLE_AFTER = Duration.ofSeconds(2);

  private enum Phase {
    IDLE,
    CONNECTING,
    UP,
    WAITING,
    CLOSED
  }

  /**
   * @param epoch of the present or last attempt
   * @param failures attempts since the last steady link
   * @param attempt completes with the end of the present attempt
   * @param connection the link that is up
   * @param upSinceNanos when it came up
   * @param failure why there is no link
   */
  private record State(
      Phase phase,
      long epoch,
      int failures,
      @Nullable CompletableFuture<Void> attempt,
      @Nullable ShardConnection connection,
      long upSinceNanos,
      @Nullable HoldfastException failure) {

    State connecting() {
      return new State(
          Phase.CONNECTING, epoch + 1, failures, new CompletableFuture<>(), null, 0, failure);
    }

    State up(ShardConnection created, long nowNanos) {
      return new State(Phase.UP, epoch, failures, null, created, nowNanos, null);
    }

    State waiting(int failureCount, HoldfastException cause) {
      return new State(Phase.WAITING, epoch, failureCount, null, null, 0, cause);
    }

    State closed() {
      return new State(Phase.CLOSED, epoch, failures, null, null, 0, failure);
    }
  }

  private final ConnectionSource source;
  private final TimeSource time;
  private final Scheduler scheduler;
  private final RedisErrors errors;
  private final Listener listener;
  private final Random random = new Random();
  private final AtomicReference<State> state =
      new AtomicReference<>(new State(Phase.IDLE, 0, 0, null, null, 0, null));

  /** Does not connect yet. */
  ShardReconnector(
      ConnectionSource source, StoreContext context, RedisErrors errors, Listener listener) {
    this.source = source;
    this.time = context.time();
    this.scheduler = context.scheduler();
    this.errors = errors;
    this.listener = listener;
  }

  /**
   * Sees that there is a link. After the first call, links are made whenever there is none.
   *
   * @return completes with the present attempt, or at once when there is a link
   */
  public CompletionStage<Void> connect() {
    while (true) {
      State current = state();
      switch (current.phase()) {
        case UP -> {
          return CompletableFuture.completedFuture(null);
        }
        case CLOSED -> {
          return CompletableFuture.failedFuture(closed());
        }
        case CONNECTING -> {
          return attempt(current).copy();
        }
        case IDLE, WAITING -> {
          State connecting = current.connecting();
          if (state.compareAndSet(current, connecting)) {
            CompletionStage<Void> result = attempt(connecting).copy();
            startAttempt(connecting);
            return result;
          }
        }
      }
    }
  }

  /**
   * The link that is up; before any was, with the end of the first attempt.
   *
   * @return the link; exceptionally why there is none
   */
  public CompletionStage<ShardConnection> awaitConnection() {
    State current = state();
    boolean first = current.phase() == Phase.CONNECTING && current.failure() == null;
    if (first || current.phase() == Phase.IDLE) {
      return connect().thenApply(connected -> connection());
    }
    try {
      return CompletableFuture.completedFuture(connection());
    } catch (HoldfastException unavailable) {
      return CompletableFuture.failedFuture(unavailable);
    }
  }

  /**
   * The link that is up.
   *
   * @throws HoldfastException if there is none, with the reason
   */
  public ShardConnection connection() {
    State current = state();
    ShardConnection connection = current.connection();
    if (connection != null) {
      return connection;
    }
    if (current.phase() == Phase.CLOSED) {
      throw closed();
    }
    throw errors.notConnected(current.failure());
  }

  private State state() {
    return Objects.requireNonNull(state.get());
  }

  private HoldfastException closed() {
    return errors.unavailable("is disconnected: the client is closed", "", null);
  }

  private static CompletableFuture<Void> attempt(State connecting) {
    CompletableFuture<Void> attempt = connecting.attempt();
    if (attempt == null) {
      throw new IllegalStateException("No attempt in " + connecting);
    }
    return attempt;
  }

  private void startAttempt(State connecting) {
    source
        .connection(connecting.epoch(), new ConnectionListener())
        .whenComplete(
            (connection, failure) -> {
              if (failure != null) {
                onAttemptFailed(connecting, failure);
              } else {
                onAttemptSucceeded(connecting, connection);
              }
            });
  }

  private void onAttemptSucceeded(State connecting, ShardConnection connection) {
    if (!state.compareAndSet(connecting, connecting.up(connection, time.nanos()))) {
      connection.fail(new ConnectionDownException("the connection attempt was abandoned"));
      return;
    }
    listener.onConnected(connection);
    attempt(connecting).complete(null);
    if (connection.failureCause() != null) {
      onConnectionLost(connection);
    }
  }

  private void onAttemptFailed(State connecting, Throwable failure) {
    HoldfastException cause = errors.translate(failure, "");
    State waiting = connecting.waiting(connecting.failures() + 1, cause);
    if (state.compareAndSet(connecting, waiting)) {
      boolean newlyRefused =
          cause instanceof StoreRefusedException
              && !(connecting.failure() instanceof StoreRefusedException);
      // Of a single failure the caller is told, or nobody needs to know.
      if (waiting.failures() == FAILURES_BEFORE_WARNING
          || (waiting.failures() > FAILURES_BEFORE_WARNING && newlyRefused)) {
        LOGGER.log(Level.WARNING, "{0}. Retrying in the background.", cause.getMessage());
      }
      scheduleReconnect(
          waiting,
          waiting.epoch() == 1 ? FIRST_RETRY_DELAY_MILLIS : backoffMillis(waiting.failures()));
      attempt(connecting).completeExceptionally(cause);
    }
  }

  /** The first of the calls for a link that is up changes the state; others find it changed. */
  private void onConnectionLost(ShardConnection connection) {
    State current = state();
    if (current.connection() != connection) {
      return;
    }
    boolean stable = time.nanos() - current.upSinceNanos() > STABLE_AFTER.toNanos();
    Throwable cause = connection.failureCause();
    State waiting =
        current.waiting(
            stable ? 0 : current.failures() + 1,
            errors
                .forServer(connection)
                .translate(
                    cause == null ? new ConnectionDownException("unknown cause") : cause, ""));
    if (state.compareAndSet(current, waiting)) {
      LOGGER.log(Level.DEBUG, "The {0} is down", connection);
      listener.onDown(connection);
      scheduleReconnect(waiting, backoffMillis(waiting.failures()));
    }
  }

  private long backoffMillis(int failures) {
    long ceiling =
        Math.min(
            BACKOFF_MAX_MILLIS,
            BACKOFF_MIN_MILLIS << Math.min(DOUBLINGS_MAX, Math.max(0, failures - 1)));
    return ceiling / 2 + random.nextInt((int) (ceiling / 2) + 1);
  }

  private void scheduleReconnect(State waiting, long millis) {
    Scheduler.Timer unused =
        scheduler.schedule(
            () -> {
              State connecting = waiting.connecting();
              if (state.compareAndSet(waiting, connecting)) {
                startAttempt(connecting);
              }
            },
            Duration.ofMillis(millis).toNanos());
  }

  /** The primary of the shard is this server now: a link to another one ends. */
  void onPrimaryChanged(Endpoint server) {
    ShardConnection connection = state().connection();
    if (connection != null && !connection.server().equals(server)) {
      connection.fail(new ConnectionDownException(server + " is the primary now"));
    }
  }

  /** Ends the link that there is, and makes no other. */
  void close() {
    State before =
        state.getAndUpdate(current -> current.phase() == Phase.CLOSED ? current : current.closed());
    if (before.attempt() != null) {
      before.attempt().completeExceptionally(closed());
    }
    ShardConnection connection = before.connection();
    if (connection != null) {
      connection.fail(new ConnectionDownException("the client is closed"));
    }
  }

  private final class ConnectionListener implements ShardConnection.Listener {

    @Override
    public void onMessage(String channel, String message) {
      listener.onMessage(channel, message);
    }

    @Override
    public void onDown(ShardConnection connection) {
      onConnectionLost(connection);
    }
  }
}
