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
 * What the annotation of one method says, read and checked.
 *
 * @param methodName the method, for messages
 * @param name the lock's name
 * @param waitFor how long to wait; empty for the default
 * @param lease the bound of the lease; empty for one that is renewed
 * @param atLeast the minimum hold time; empty if none is declared
 * @param mode how others are excluded
 * @param fair whether strict order is asked for
 * @param skip whether to do nothing when it is held by others
 * @param suspendsTransaction whether it runs apart from a transaction of its caller
 * @param refreshEntities whether an open persistence context is refreshed first
 * @param onLost what is done when the lock is lost
 * @param fallback what to call when it is held by others; null for nothing
 * @param leaseParameter the index of the parameter that gets the lease; -1 for none
 * @param result what the method returns
 * @param client the name of the client's bean; empty for the only one
 * @param fenced fences its transactions; null if it is not fenced
 */
record LockedMethod(
    String methodName,
    LockName name,
    Optional<Duration> waitFor,
    Optional<Duration> lease,
    Optional<Duration> atLeast,
    Mode mode,
    boolean fair,
    boolean skip,
    boolean suspendsTransaction,
    boolean refreshEntities,
    OnLost onLost,
    @Nullable Method fallback,
    int leaseParameter,
    ResultKind result,
    String client,
    @Nullable FencedMethod fenced) {

  /** When the work of a method has ended. */
  enum ResultKind {
    /** When it returns. */
    VALUE,
    /** When what it returns completes. */
    STAGE,
    /** When each subscription ends. */
    MONO,
    /** When each subscription ends. */
    FLUX
  }

  boolean exclusive() {
    return mode != Mode.READ;
  }

  /** The lock with the options of this method. */
  DistributedLock lock(LockClient locks, String lockName) {
    DistributedLock lock =
        exclusive() ? locks.lock(lockName) : locks.readWriteLock(lockName).readLock();
    if (fair) {
      lock = lock.fair();
    }
    return lease.isPresent() ? lock.leaseTime(lease.get()) : lock;
  }

  /** The arguments with the lease where one is asked for and the caller has given none. */
  @Nullable Object[] withLease(@Nullable Object[] args, dev.holdfast.Lease held) {
    if (leaseParameter < 0 || args[leaseParameter] != null) {
      return args;
    }
    @Nullable Object[] filled = args.clone();
    filled[leaseParameter] = held;
    return filled;
  }
}
