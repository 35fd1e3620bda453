package dev.holdfast.engine.queue;

import dev.holdfast.HoldfastException;
import dev.holdfast.engine.flow.Backlog;
import dev.holdfast.engine.request.Effects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * One caller that waits for a lease: a parked thread, or a future.
 *
 * <pre>
 * WAITING --granted-->                  GRANTED
 * WAITING --timed out or refused-->     NOT_ACQUIRED
 * WAITING --error-->                    FAILED
 * WAITING --interrupted or cancelled--> WITHDRAWN
 * </pre>
 *
 * <p>The state changes once, under the queue's mutex, so a grant and a withdrawal cannot both
 * succeed. It is volatile because the parked thread reads it without the mutex.
 */
public final class Waiter {

  public enum State {
    WAITING,
    GRANTED,
    /** The lock stayed busy throughout the wait. */
    NOT_ACQUIRED,
    /** The store was unreachable or refused the request, or the client was closed. */
    FAILED,
    /** The caller was interrupted, or cancelled the wait. */
    WITHDRAWN
  }

  private final AcquireSpec spec;
  private final @Nullable Thread parkedThread;
  private final @Nullable Runnable onDone;

  // Written under the queue's mutex.
  private volatile State state = State.WAITING;
  // Written once before state leaves WAITING; read after.
  private @Nullable EngineLease lease;
  private @Nullable HoldfastException failure;
  private boolean handedOff;

  // Guarded by the queue's mutex: the store request that serves only this waiter. Null if it shares
  // a request with other waiters.
  private @Nullable StoreRequest dedicatedRequest;
  // Guarded by the queue's mutex: whether the wait time is over. The waiter may still await the
  // store's first response.
  private boolean timedOut;
  // Guarded by the queue's mutex: whether the lease time is sent to the store only after the grant.
  private boolean leaseTimeDeferred;

  // Completes when the store has removed this waiter's withdrawn requests; null if there are none.
  // Written under the queue's mutex during the wait, and read after it.
  private @Nullable CompletableFuture<?> withdrawal;

  // Guarded by the queue's mutex: the backlog that counts this waiter; null once it has left.
  private @Nullable Backlog backlog;

  // Guarded by the queue's mutex: its neighbours in the WaiterChain.
  @Nullable Waiter previous;
  @Nullable Waiter next;

  private Waiter(AcquireSpec spec, @Nullable Thread parkedThread, @Nullable Runnable onDone) {
    this.spec = spec;
    this.parkedThread = parkedThread;
    this.onDone = onDone;
  }

  /** Creates a waiter for the calling thread, which will park. */
  public static Waiter forCurrentThread(AcquireSpec spec) {
    return new Waiter(spec, Thread.currentThread(), null);
  }

  /**
   * Creates a waiter with a callback.
   *
   * @param onDone called once when the wait ends, except by withdrawal. It runs on any thread with
   *     no mutex held, and must only forward the result
   */
  public static Waiter withCallback(AcquireSpec spec, Runnable onDone) {
    return new Waiter(spec, null, onDone);
  }

  public AcquireSpec spec() {
    return spec;
  }

  public State state() {
    return state;
  }

  /** The lease. Requires the state {@code GRANTED}. */
  public EngineLease lease() {
    EngineLease granted = lease;
    if (granted == null) {
      throw new IllegalStateException("No lease in state " + state);
    }
    return granted;
  }

  /** Whether the lease was handed off by another thread of this JVM. */
  public boolean handedOff() {
    return handedOff;
  }

  /** The failure; null unless the state is {@code FAILED}. */
  public @Nullable HoldfastException failure() {
    return failure;
  }

  /**
   * Parks the calling thread, unless the wait has ended. Returns early when the wait ends, on an
   * interrupt (leaving the flag set), or spuriously.
   */
  public void park(long nanos) {
    if (state == State.WAITING) {
      LockSupport.parkNanos(this, nanos);
    }
  }

  /**
   * The withdrawal to await before reporting "not acquired", because the store may have granted the
   * withdrawn request. Null if there is none.
   */
  public @Nullable CompletableFuture<?> pendingWithdrawal() {
    return state == State.NOT_ACQUIRED && withdrawal != null && !withdrawal.isDone()
        ? withdrawal
        : null;
  }

  void addWithdrawal(CompletableFuture<?> confirmed) {
    withdrawal = withdrawal == null ? confirmed : CompletableFuture.allOf(withdrawal, confirmed);
  }

  boolean isWaiting() {
    return state == State.WAITING;
  }

  /** Whether the caller is known to be blocked. The owner of a multi-lock blocks on a future. */
  boolean blocksCaller() {
    return parkedThread != null || spec.owner() != null;
  }

  void grant(EngineLease granted, boolean byLocalHandoff, Effects effects) {
    lease = granted;
    handedOff = byLocalHandoff;
    end(State.GRANTED, effects);
  }

  void refuse(Effects effects) {
    end(State.NOT_ACQUIRED, effects);
  }

  void fail(HoldfastException cause, Effects effects) {
    failure = cause;
    end(State.FAILED, effects);
  }

  /**
   * Counts this waiter against the client's limit on pending acquisitions; returns false if the
   * limit is reached.
   */
  boolean joinBacklog(Backlog clientBacklog) {
    backlog = clientBacklog.tryAdd() ? clientBacklog : null;
    return backlog != null;
  }

  private void leaveBacklog() {
    if (backlog != null) {
      backlog.remove();
      backlog = null;
    }
  }

  void withdraw() {
    leaveBacklog();
    state = State.WITHDRAWN;
  }

  private void end(State finalState, Effects effects) {
    leaveBacklog();
    state = finalState;
    if (parkedThread != null && parkedThread != Thread.currentThread()) {
      effects.add(() -> LockSupport.unpark(parkedThread));
    } else if (onDone != null) {
      effects.add(onDone);
    }
  }

  @Nullable StoreRequest dedicatedRequest() {
    return dedicatedRequest;
  }

  void setDedicatedRequest(@Nullable StoreRequest request) {
    dedicatedRequest = request;
  }

  boolean timedOut() {
    return timedOut;
  }

  void markTimedOut() {
    timedOut = true;
  }

  /** Whether the waiter has timed out or never waits, and so only awaits its first response. */
  boolean cannotWaitLonger() {
    return timedOut || !spec.mayWait();
  }

  boolean leaseTimeDeferred() {
    return leaseTimeDeferred;
  }

  void deferLeaseTime() {
    leaseTimeDeferred = true;
  }
}
