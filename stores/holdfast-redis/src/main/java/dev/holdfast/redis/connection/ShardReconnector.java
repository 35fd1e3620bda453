package dev.holdfast.redis.connection;

import dev.holdfast.HoldfastException;
import dev.holdfast.StoreRefusedException;
import dev.holdfast.redis.error.ConnectionDownException;
import dev.holdfast.redis.error.RedisErrors;
import dev.holdfast.spi.Endpoint;
import dev.holdfast.spi.Scheduler;
import dev.holdfast.spi.StoreContext;
import dev.holdfast.spi.TimeSource;
import dev.holdfast.store.support.ConnectionReplacement;
import dev.holdfast.store.support.ReplacesConnections.Replacement;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a shard connected: replaces its connection whenever it fails, with exponential backoff.
 *
 * <pre>
 * IDLE        --connect()--------------&gt; CONNECTING
 * CONNECTING  --succeeded--------------&gt; CONNECTED
 * CONNECTING  --failed-----------------&gt; BACKING_OFF
 * CONNECTED   --connection lost--------&gt; BACKING_OFF
 * BACKING_OFF --timer or connect()-----&gt; CONNECTING
 * any         --close()----------------&gt; CLOSED (final)
 * </pre>
 *
 * <p>The state is one immutable record in an atomic reference. Each timer and connection attempt
 * remembers the state in which it started, and has no effect if the state has changed since. Only
 * the thread that makes a transition runs its side effects.
 */
public final class ShardReconnector {

  /** Receives connection events. Called on network and timer threads; must not block. */
  public interface Listener {

    /** Called when a new connection is ready. */
    void onConnected(ShardConnection connection);

    /** Called when a connection fails, possibly before {@link #onConnected} has returned. */
    void onDisconnected(ShardConnection connection);

    /** Called for each message on a subscribed channel. */
    void onMessage(String channel, String message);
  }

  /** Opens shard connections. */
  @FunctionalInterface
  interface ConnectionSource {

    /** Opens a connection with the given epoch, within a bounded time. */
    CompletionStage<ShardConnection> connection(long epoch, ShardConnection.Listener listener);
  }

  private static final Logger LOGGER = System.getLogger(ShardReconnector.class.getName());
  private static final long BACKOFF_MIN_MILLIS = 50;
  private static final long BACKOFF_MAX_MILLIS = 2_000;
  private static final int DOUBLINGS_MAX = 6;

  /**
   * The delay after the very first attempt fails. It lets a fail-fast client close before a second
   * attempt starts.
   */
  private static final long FIRST_RETRY_DELAY_MILLIS = 1_000;

  private static final int FAILURES_BEFORE_WARNING = 2;

  /** A connection that lasts longer than this resets the backoff. */
  private static final Duration STABLE_AFTER = Duration.ofSeconds(2);

  private enum Phase {
    IDLE,
    CONNECTING,
    CONNECTED,
    BACKING_OFF,
    CLOSED
  }

  /**
   * The state of the shard's connection.
   *
   * @param epoch the number of the current or last attempt, counted from 1
   * @param failures the number of failed attempts and short-lived connections since the last stable
   *     connection
   * @param attempt completes when the current attempt ends
   * @param connection the connection; null unless connected
   * @param connectedAtNanos when the connection was established
   * @param failure the cause of the last failed attempt or lost connection
   */
  private record State(
      Phase phase,
      long epoch,
      int failures,
      @Nullable CompletableFuture<Void> attempt,
      @Nullable ShardConnection connection,
      long connectedAtNanos,
      @Nullable HoldfastException failure) {

    State connecting() {
      return new State(
          Phase.CONNECTING, epoch + 1, failures, new CompletableFuture<>(), null, 0, failure);
    }

    State connected(ShardConnection created, long nowNanos) {
      return new State(Phase.CONNECTED, epoch, failures, null, created, nowNanos, null);
    }

    State backingOff(int failureCount, HoldfastException cause) {
      return new State(Phase.BACKING_OFF, epoch, failureCount, null, null, 0, cause);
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
  private final ConnectionReplacement replacement;
  private final Random random = new Random();
  private final AtomicReference<State> state =
      new AtomicReference<>(new State(Phase.IDLE, 0, 0, null, null, 0, null));

  /** Does not connect yet. */
  ShardReconnector(
      ConnectionSource source,
      StoreContext context,
      Duration timeout,
      RedisErrors errors,
      Listener listener) {
    this.source = source;
    this.time = context.time();
    this.scheduler = context.scheduler();
    this.errors = errors;
    this.listener = listener;
    this.replacement = new ConnectionReplacement(time, timeout);
  }

  public boolean isConnected() {
    return state().connection() != null;
  }

  public Replacement replacement() {
    ShardConnection connection = state().connection();
    // A connection fails its calls before it reports the loss.
    return connection != null && !connection.node().isOpen()
        ? Replacement.IN_PROGRESS
        : replacement.state();
  }

  /**
   * Connects if necessary. After the first call, the shard reconnects automatically.
   *
   * @return a stage that completes with the current attempt, or at once if the shard is connected
   */
  public CompletionStage<Void> connect() {
    while (true) {
      State current = state();
      switch (current.phase()) {
        case CONNECTED -> {
          return CompletableFuture.completedFuture(null);
        }
        case CLOSED -> {
          return CompletableFuture.failedFuture(closed());
        }
        case CONNECTING -> {
          return attempt(current).copy();
        }
        case IDLE, BACKING_OFF -> {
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
   * Returns the current connection. Waits only if the very first attempt has not finished.
   *
   * @return a stage that completes with the connection, or fails with the cause of the disconnect
   */
  public CompletionStage<ShardConnection> awaitConnection() {
    State current = state();
    boolean firstAttempt = current.phase() == Phase.CONNECTING && current.failure() == null;
    if (firstAttempt || current.phase() == Phase.IDLE) {
      return connect().thenApply(connected -> connection());
    }
    try {
      return CompletableFuture.completedFuture(connection());
    } catch (HoldfastException unavailable) {
      return CompletableFuture.failedFuture(unavailable);
    }
  }

  /**
   * Returns the current connection.
   *
   * @throws HoldfastException if the shard is not connected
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
        .whenComplete((connection, failure) -> {
          if (failure != null) {
            onAttemptFailed(connecting, failure);
          } else {
            onAttemptSucceeded(connecting, connection);
          }
        });
  }

  private void onAttemptSucceeded(State connecting, ShardConnection connection) {
    if (!state.compareAndSet(connecting, connecting.connected(connection, time.nanos()))) {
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
    State backingOff = connecting.backingOff(connecting.failures() + 1, cause);
    if (state.compareAndSet(connecting, backingOff)) {
      replacement.fail();
      boolean newlyRefused =
          cause instanceof StoreRefusedException
              && !(connecting.failure() instanceof StoreRefusedException);
      // Do not warn about the first failure. Either the caller of connect() receives it, or it
      // happened in the background and may be only a brief outage.
      if (backingOff.failures() == FAILURES_BEFORE_WARNING
          || (backingOff.failures() > FAILURES_BEFORE_WARNING && newlyRefused)) {
        LOGGER.log(Level.WARNING, "{0}. Retrying in the background.", cause.getMessage());
      }
      scheduleReconnect(
          backingOff,
          backingOff.epoch() == 1
              ? FIRST_RETRY_DELAY_MILLIS
              : backoffMillis(backingOff.failures()));
      attempt(connecting).completeExceptionally(cause);
    }
  }

  /** Idempotent: only the first call for the current connection changes the state. */
  private void onConnectionLost(ShardConnection connection) {
    State current = state();
    if (current.connection() != connection) {
      return;
    }
    replacement.begin();
    boolean stable = time.nanos() - current.connectedAtNanos() > STABLE_AFTER.toNanos();
    Throwable cause = connection.failureCause();
    State backingOff =
        current.backingOff(
            stable ? 0 : current.failures() + 1,
            errors
                .forServer(connection.server())
                .translate(
                    cause == null ? new ConnectionDownException("unknown cause") : cause, ""));
    if (state.compareAndSet(current, backingOff)) {
      LOGGER.log(Level.DEBUG, "The {0} is down", connection);
      listener.onDisconnected(connection);
      scheduleReconnect(backingOff, backoffMillis(backingOff.failures()));
    }
  }

  private long backoffMillis(int failures) {
    long ceiling =
        Math.min(
            BACKOFF_MAX_MILLIS,
            BACKOFF_MIN_MILLIS << Math.min(DOUBLINGS_MAX, Math.max(0, failures - 1)));
    return ceiling / 2 + random.nextInt((int) (ceiling / 2) + 1);
  }

  private void scheduleReconnect(State backingOff, long millis) {
    Scheduler.Timer _ =
        scheduler.schedule(
            () -> {
              State connecting = backingOff.connecting();
              if (state.compareAndSet(backingOff, connecting)) {
                startAttempt(connecting);
              }
            },
            Duration.ofMillis(millis).toNanos());
  }

  /** Fails the connection if it leads to a former primary. */
  void disconnectIf(Predicate<Endpoint> isFormerPrimary) {
    ShardConnection connection = state().connection();
    if (connection != null && isFormerPrimary.test(connection.server())) {
      connection.failAsReplaced("it is no longer the primary");
    }
  }

  /** Continues whatever the connection held back while its server was suspended. */
  void resume() {
    ShardConnection connection = state().connection();
    if (connection != null) {
      connection.gate().drain();
    }
  }

  /** Closes the connection and stops reconnecting. */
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
    public void onDisconnected(ShardConnection connection) {
      onConnectionLost(connection);
    }
  }
}
