package dev.holdfast.spring.intercept;

import dev.holdfast.Lease;
import dev.holdfast.LockLostException;
import dev.holdfast.LockNotAcquiredException;
import dev.holdfast.spring.Locked.Release;
import dev.holdfast.spring.declaration.LockOptions;
import dev.holdfast.spring.declaration.LockedMethod;
import dev.holdfast.spring.held.CommitsUnderLock;
import dev.holdfast.spring.held.ExplicitHolds;
import dev.holdfast.spring.held.HeldLocks.Grant;
import dev.holdfast.spring.held.HeldLocks.LockId;
import dev.holdfast.spring.held.KeptLocks;
import dev.holdfast.spring.held.LockedCall;
import dev.holdfast.spring.held.OpenTransactions;
import dev.holdfast.spring.held.RecentLosses;
import dev.holdfast.spring.report.Warning;
import dev.holdfast.spring.support.Caller;
import dev.holdfast.store.support.ManagedLease;
import dev.holdfast.store.support.SharedThreads;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Gives the template's calls and locks the steps of a {@code @Locked} method. Acquiring a lock is a
 * call whose work adds an {@link ExplicitHolds explicit hold}, which then takes over the release.
 */
public record StoreLocking(LockedInterceptor interceptor) implements Locking {

  private static final Caller UNKNOWN_CALLER = new Caller(TemplateCall.class, "execute");

  /** That of a row lock in MySQL. It outlasts the default TTL of a crashed holder's session. */
  private static final Duration MIN_WAIT_IN_TRANSACTION = Duration.ofSeconds(50);

  @Override
  public @Nullable Object run(TemplateCall call, LockOptions options) throws Throwable {
    Caller caller = Caller.ofTemplate().orElse(UNKNOWN_CALLER);
    if (options.permits() > 0) {
      LockedMethod.rejectWithPermits(call.names.size() > 1, "names", caller.place());
    }
    LockedMethod method = interceptor.methods.templateCall(caller, options, call.propagation());
    return interceptor.start(interceptor.resolveTemplate(method, call.client(), call.names), call);
  }

  @Override
  public boolean acquire(TemplateLock lock, Optional<Duration> wait, Optional<Duration> leaseTime)
      throws InterruptedException {
    LockOptions.Builder options = options(lock);
    options.waitFor(Optional.of(wait.orElseGet(this::waitOfUntimedLock)));
    options.lease(leaseTime);
    Caller caller = Caller.ofTemplate().orElse(UNKNOWN_CALLER);
    LockedMethod method = interceptor.methods.templateCall(caller, options.build(), null);
    LockedCall call = interceptor.resolveTemplate(method, null, lock.names());
    if (SharedThreads.isCurrent()) {
      String thread = Thread.currentThread().getName();
      method.reporter().report(Warning.SHARED_THREAD, SharedThreads.callingMethod(), thread);
    }
    Lease lease = null;
    if (!call.namesToAcquire().isEmpty()) {
      lease = interceptor.acquisition.acquire(call).orElse(null);
      if (lease == null && wait.isEmpty()) {
        throw untimedLockFailure(call);
      } else if (lease == null) {
        return false;
      }
    }
    try {
      addHoldAndPassOn(call, lease);
      return true;
    } catch (LockLostException lost) {
      // If a reentered hold has just expired, the next attempt ends it and acquires the lock. So
      // there is at most one further attempt per name.
      if (ExplicitHolds.leasesOf(call).stream().anyMatch(ExplicitHolds::hasLeaseTimeEnded)) {
        return acquire(lock, wait, leaseTime);
      }
      throw lost;
    }
  }

  /**
   * Kept locks can deadlock with each other or with rows, although the code holds one at a time.
   */
  private Duration waitOfUntimedLock() {
    return OpenTransactions.isOpenOrInCallback()
        ? Collections.max(List.of(MIN_WAIT_IN_TRANSACTION, interceptor.defaultWait()))
        : ChronoUnit.FOREVER.getDuration();
  }

  private static LockNotAcquiredException untimedLockFailure(LockedCall call) {
    LockNotAcquiredException busy = BusyLocks.notAcquired(call);
    String message =
        busy.getMessage()
            + ". Inside a transaction, lock() has this timeout, because locks that are kept until"
            + " the commit can deadlock. Acquire them in one order, or together with getMultiLock."
            + " For a longer wait, use tryLock";
    return new LockNotAcquiredException(
        message, busy.lockName(), busy.store(), busy.view().orElse(null));
  }

  /** Takes the steps of {@link LifeCycle#runBlocking} that follow the acquisition. */
  private void addHoldAndPassOn(LockedCall call, @Nullable Lease acquired) {
    if (acquired == null) {
      addHold(call, null);
      return;
    }
    Holding holding = new Holding(interceptor.acquisition.calls(), call);
    try {
      holding.beginBlocking(acquired);
      acquired.onLost(holding::end); // A lost lock may never be unlocked.
      addHold(call, acquired);
    } catch (Throwable failure) {
      holding.releaseUnlessKept(acquired, failure);
      throw failure;
    }
    holding.releaseUnlessKept(acquired, null);
  }

  private static void addHold(LockedCall call, @Nullable Lease acquired) {
    for (Lease reentered : call.reentered().values()) {
      if (reentered instanceof ManagedLease managed) {
        call.options().lease().ifPresent(managed::extend);
      }
    }
    call.reentered().values().forEach(CommitsUnderLock::requireHeld);
    try (ThreadScope scope = new ThreadScope(call, acquired)) {
      ExplicitHolds.add(call, scope.hold.grants(), scope.refreshEntitiesUntilUnlock());
    }
  }

  @Override
  public void unlock(TemplateLock lock) {
    LockedCall call = describe(lock);
    var grants = ExplicitHolds.require(call);
    try {
      // The lock may have been acquired before this transaction began.
      boolean keep = OpenTransactions.keepsLocks(call, Release.AFTER_TRANSACTION);
      KeptLocks.handOver(grants, keep, /* failOnLoss= */ true);
      grants.values().forEach(it -> it.lease().requireRemaining(Duration.ZERO));
    } catch (LockLostException lost) {
      // The lease's own message is meant for work that has yet to start.
      LockId key = call.lockId(lost.lockName());
      Grant grant = grants.getOrDefault(key, grants.values().iterator().next());
      throw RecentLosses.failure(key, grant.lease(), lost.reason());
    } finally {
      ExplicitHolds.remove(call);
    }
  }

  @Override
  public boolean isHeldByCurrentThread(TemplateLock lock) {
    LockedCall call = describe(lock);
    ExplicitHolds.observeLosses(call);
    return ExplicitHolds.hasHolds(call);
  }

  @Override
  public boolean isLocked(TemplateLock lock) {
    LockedCall call = describe(lock);
    boolean locked =
        (ExplicitHolds.hasHolds(call)
                && ExplicitHolds.leasesOf(call).stream().anyMatch(Lease::isHeld))
            || call.lock().isLocked();
    if (!locked) {
      // Code that tests isLocked() && isHeldByCurrentThread() now skips its unlock.
      ExplicitHolds.observeLosses(call);
    }
    return locked;
  }

  /** Resolves only the client and the names, for a method that acquires nothing. */
  private LockedCall describe(TemplateLock lock) {
    LockOptions options = options(lock).build();
    LockedMethod method = interceptor.methods.templateCall(UNKNOWN_CALLER, options, null);
    return interceptor.describeTemplate(method, lock.names());
  }

  private static LockOptions.Builder options(TemplateLock lock) {
    LockOptions.Builder options = new LockOptions.Builder();
    options.mode(lock.mode());
    options.fair(lock.fair());
    options.release(Release.AFTER_TRANSACTION);
    return options;
  }
}
