package dev.holdfast.engine.session;

import dev.holdfast.HoldfastException;
import dev.holdfast.spi.LockStore;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.spi.StoreSession;
import dev.holdfast.store.support.GrantsPausedException;
import dev.holdfast.store.support.ReplacesConnections;
import dev.holdfast.store.support.ReplacesConnections.Replacement;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a failed call is repeated, and until when. No other class of the engine reads the
 * store's reports of an outage, a migration, a switch of servers, a new connection or a pause of
 * grants. Has no state, and never blocks.
 */
public record RetryPolicy(LockStore store) {

  /** The delay between two attempts of a call that has no backoff. */
  public static final long DELAY_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  /** How long an outage may last before waits without a timeout fail. */
  static final long OUTAGE_NANOS_MAX = TimeUnit.SECONDS.toNanos(30);

  /** How long a diagnosis is repeated while the store pauses its grants. */
  public static final long DIAGNOSIS_NANOS = TimeUnit.SECONDS.toNanos(4);

  /** How long a call without a wait time is repeated. */
  public enum Limit {
    /** One command timeout, or two if the store replaces a connection. */
    DEFAULT,
    /** One command timeout in any case. */
    ONE_TIMEOUT,
    /** Two command timeouts, but only if the store replaces a connection. */
    ONLY_ON_NEW_CONNECTION
  }

  /**
   * The response window: how long to await the store's first response after a caller's deadline. It
   * allows for two calls, one to open the session and one for the request.
   */
  public long responseWindowNanos() {
    return sendWindowNanos() + timeoutNanos();
  }

  /** The first part of the response window, during which a call may still be sent. */
  public long sendWindowNanos() {
    return timeoutNanos() + TimeUnit.MILLISECONDS.toNanos(500);
  }

  /** The command timeout, which is also the rest of the response window. */
  public long timeoutNanos() {
    return store.commandTimeout().toNanos();
  }

  /**
   * The failure of a first call that is not worth sending. A store that has only paused its grants
   * still serves latches.
   */
  public static Optional<HoldfastException> knownFailure(
      StoreSession session, ResourceId resource) {
    return session
        .unavailable(resource.name())
        .filter(failure -> resource.kind() != ResourceKind.LATCH || !isPause(failure));
  }

  /** Whether a wait without a timeout outlasts such failures, however long they go on. */
  boolean repeatsIndefinitely(HoldfastException failure) {
    return store.isMoving(failure);
  }

  /**
   * Whether a failed request is repeated during the response window, after its caller's deadline.
   */
  public boolean repeatsAfterWait(ResourceId resource) {
    return (resource.kind() != ResourceKind.LATCH && store.isSwitchingServers()) || isReplacing();
  }

  /** How long a request is repeated after the response window: until an ordinary pause is over. */
  static long remainingPauseNanos(@Nullable HoldfastException lastFailure, long nowNanos) {
    return GrantsPausedException.causing(lastFailure)
        .map(paused -> Math.max(0, paused.retryUntilNanos() - nowNanos))
        .orElse(0L);
  }

  /** Whether a call has failed only because the store pauses its grants. */
  public static boolean isPause(HoldfastException failure) {
    return GrantsPausedException.causing(failure).isPresent();
  }

  /** Whether a new request may be delayed by repetitions, which must not use up its lease time. */
  public boolean defersLeaseTime() {
    return store.isSwitchingServers();
  }

  /** How long after its start a call that has just failed is repeated. */
  public long repeatNanos(Limit limit) {
    long usualNanos = limit == Limit.ONLY_ON_NEW_CONNECTION ? 0 : timeoutNanos();
    // It takes one timeout to notice a dead connection. The second ends just before the caller's
    // own limit, whose error has no cause.
    return limit != Limit.ONE_TIMEOUT && isReplacing()
        ? Math.max(usualNanos, 2 * timeoutNanos() - DELAY_NANOS)
        : usualNanos;
  }

  /** Whether a refusal ends the repetitions. Other calls use their time to outlast a restart. */
  public boolean endsEarly(Limit limit) {
    return limit == Limit.ONLY_ON_NEW_CONNECTION && isRefused();
  }

  /** Whether calls that are repeated only for the sake of a new connection must fail now. */
  boolean isRefused() {
    return ReplacesConnections.of(store) == Replacement.REFUSED && !store.isSwitchingServers();
  }

  boolean isReplacing() {
    return ReplacesConnections.of(store) == Replacement.IN_PROGRESS;
  }
}
