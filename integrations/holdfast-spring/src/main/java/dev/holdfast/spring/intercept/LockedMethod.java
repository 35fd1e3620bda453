package dev.holdfast.spring.intercept;

import dev.holdfast.DistributedLock;
import dev.holdfast.LockClient;
import dev.holdfast.spring.Locked.Mode;
import dev.holdfast.spring.Locked.OnLost;
import dev.holdfast.spring.fence.FencedMethod;
import java.lang.reflect.Method;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The parsed and validated {@code @Locked} annotation of one method.
 *
 * @param methodName the method, for messages
 * @param name the lock name template
 * @param waitFor how long to wait; empty for the default
 * @param lease the fixed lease time; empty for a lease that is renewed
 * @param atLeast the minimum hold time; empty if none is declared
 * @param mode the lock mode
 * @param fair whether requests are served in strict FIFO order
 * @param skipIfBusy whether to skip the call if the lock is busy
 * @param suspendsTransaction whether the method suspends its caller's transaction
 * @param refreshEntities whether an open persistence context is refreshed first
 * @param onLost the policy for a lost lock
 * @param fallback the method to call if the lock is busy; null for none
 * @param leaseParameter the index of the parameter that gets the lease; -1 for none
 * @param result the kind of return type
 * @param client the name of the client bean; empty for the only one
 * @param fenced checks the fencing token before each of the method's commits; null unless the
 *     annotation sets {@code fenced}
 */
record LockedMethod(
    String methodName,
    LockName name,
    Optional<Duration> waitFor,
    Optional<Duration> lease,
    Optional<Duration> atLeast,
    Mode mode,
    boolean fair,
    boolean skipIfBusy,
    boolean suspendsTransaction,
    boolean refreshEntities,
    OnLost onLost,
    @Nullable Method fallback,
    int leaseParameter,
    ResultKind result,
    String client,
    @Nullable FencedMethod fenced) {

  /** The kind of return type, which determines when the lock is released. */
  enum ResultKind {
    /** Released when the method returns. */
    VALUE,
    /** Released when the returned stage completes. */
    STAGE,
    /** Acquired for each subscription, and released when it ends. */
    MONO,
    /** Like {@link #MONO}. */
    FLUX
  }

  boolean exclusive() {
    return mode != Mode.READ;
  }

  /** Returns the lock, configured with this method's options. */
  DistributedLock lock(LockClient locks, String lockName) {
    DistributedLock lock =
        exclusive() ? locks.lock(lockName) : locks.readWriteLock(lockName).readLock();
    if (fair) {
      lock = lock.fair();
    }
    return lease.isPresent() ? lock.leaseTime(lease.get()) : lock;
  }

  /**
   * Returns the arguments with the lease filled in, if the method has a {@code Lease} parameter and
   * the caller passed null.
   */
  @Nullable Object[] withLease(@Nullable Object[] args, dev.holdfast.Lease held) {
    if (leaseParameter < 0 || args[leaseParameter] != null) {
      return args;
    }
    @Nullable Object[] filled = args.clone();
    filled[leaseParameter] = held;
    return filled;
  }
}
