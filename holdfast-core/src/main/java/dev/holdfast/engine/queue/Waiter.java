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
 *   WAITING --lease--> GIVEN | --wait over, refused--> NOT_ACQUIRED | --error--> FAILED
 *      '--interrupted, cancelled--> WITHDRAWN
 * </pre>
 *
 * <p>Every edge is taken once, under the mutex of the queue, so giving and withdrawing can't cross.
 * The state is volatile for the parked thread, which reads it without the mutex.
 */
public final class Waiter {

  /** How far the wait has come. */
  public enum State {
    /** It waits. */
    WAITING,
    /** It has its lease. */
    GRANTED,
    /** Somebody else held the lock all the time. */
    NOT_ACQUIRED,
    /** The store could not be reached or refused, or the client was closed. */
    FAILED,
    /** The caller has given up. */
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

  // Guarded by the queue: a request of its own, for those who do not share the queue's.
  private @Nullable StoreRequest dedicatedRequest;
  // Guarded by the queue: whether the wait is over, and only an answer on its way is awaited.
  private boolean timedOut;
  // Guarded by the queue: whether the store hears of the lease time only after the grant.
  private boolean leaseTimeDeferred;

  // Written under the queue's mutex while it waits; read after. Null if nothing was withdrawn.
  private @Nullable CompletableFuture<?> withdrawal;

  // Guarded by the queue: the backlog in which it counts while it waits.
  private @Nullable Backlog backlog;

  // Guarded by the queue: its neighbours in the WaiterChain.
  @Nullable Waiter previous;
  @Nullable Waiter next;

  private Waiter(AcquireSpec spec, @Nullable Thread parkedThread, @Nullable Runnable onDone) {
    this.spec = spec;
    this.parkedThread = parkedThread;
    this.onDone = onDone;
  }

  /** A waiter for the calling thread, which is going to park. */
  public static Waiter forCurrentThread(AcquireSpec spec) {
    return new Waiter(spec, Thread.currentThread(), null);
  }

  /**
   * A waiter that calls back.
   *
   * @param onDone called once when the state has left WAITING, unless by withdrawal; without a
   *     mutex, on any thread, so it only passes the word on
   */
  public static Waiter withCallback(AcquireSpec spec, Runnable onDone) {
    return new Waiter(spec, null, onDone);
  }

  /** What it asks for. */
  public AcquireSpec spec() {
    return spec;
  }

  /** How far it has come. */
  public State state() {
    return state;
  }

  /** The lease; only once GIVEN. */
  public EngineLease lease() {
    EngineLease granted = lease;
    if (granted == null) {
      throw new IllegalStateException("No lease in state " + state);
    }
    return granted;
  }

  /** Whether the lease came from another thread of this JVM. */
  public boolean handedOff() {
    return handedOff;
  }

  /** Why it failed; null unless FAILED. */
  public @Nullable HoldfastException failure() {
    return failure;
  }

  /**
   * Parks the calling thread for a while, unless the wait has ended. Returns early when it ends, at
   * an interrupt, whose flag is left as it is, and at times for no reason.
   */
  public void park(long nanos) {
    if (state == State.WAITING) {
      LockSupport.parkNanos(this, nanos);
    }
  }

  /**
   * What to await before reporting "not acquired": the store may have granted a request that was
   * withdrawn. Null if there is nothing to await.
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

  /** False if the backlog is full. */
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

  /** Whether it goes on only while the answer to its one call is awaited. */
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
