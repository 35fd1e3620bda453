package dev.holdfast.spring.intercept;

import dev.holdfast.Lease;
import dev.holdfast.LockNotAcquiredException;
import dev.holdfast.spring.Locked.Release;
import dev.holdfast.spring.declaration.LockOptions;
import dev.holdfast.spring.declaration.LockedMethod;
import dev.holdfast.spring.held.ExplicitHolds;
import dev.holdfast.spring.held.HeldLocks;
import dev.holdfast.spring.held.KeptLocks;
import dev.holdfast.spring.held.LockedCall;
import dev.holdfast.spring.held.OpenTransactions;
import dev.holdfast.spring.support.Caller;
import dev.holdfast.store.support.ManagedLease;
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

  /** A short default wait must not make {@code lock()} fail under ordinary contention. */
  private static final Duration MIN_DEADLOCK_TIMEOUT = Duration.ofSeconds(30);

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
    if (call.namesToAcquire().isEmpty()) {
      addHold(call, null);
      return true;
    }
    Lease lease = interceptor.acquisition.acquire(call).orElse(null);
    if (lease == null) {
      if (wait.isEmpty()) {
        throw untimedLockFailure(call);
      }
      return false;
    }
    Holding holding = new Holding(interceptor.acquisition.calls(), call);
    try {
      holding.beginBlocking(lease);
      lease.onLost(holding::end); // A lost lock may never be unlocked.
      addHold(call, lease);
    } catch (Throwable failure) {
      holding.releaseUnlessKept(lease, failure);
      throw failure;
    }
    holding.releaseUnlessKept(lease, null);
    return true;
  }

  /** A deadlock through a lock that only the transaction keeps is ours, so it must time out. */
  private Duration waitOfUntimedLock() {
    return HeldLocks.lockKeptOnlyByTransaction().isPresent()
        ? Collections.max(List.of(MIN_DEADLOCK_TIMEOUT, interceptor.defaultWait()))
        : ChronoUnit.FOREVER.getDuration();
  }

  private static LockNotAcquiredException untimedLockFailure(LockedCall call) {
    LockNotAcquiredException busy = BusyLocks.notAcquired(call);
    String kept = HeldLocks.lockKeptOnlyByTransaction().orElse(null);
    if (kept == null) {
      return busy;
    }
    String message =
        ("%s. lock() has stopped waiting, because this thread's transaction keeps '%s' until it"
                + " ends, which can cause a deadlock. Acquire locks in one order, or together with"
                + " getMultiLock")
            .formatted(busy.getMessage(), kept);
    return new LockNotAcquiredException(
        message, busy.lockName(), busy.store(), busy.view().orElse(null));
  }

  private static void addHold(LockedCall call, @Nullable Lease acquired) {
    for (Lease reentered : call.reentered().values()) {
      if (reentered instanceof ManagedLease managed) {
        call.options().lease().ifPresent(managed::extend);
      }
    }
    call.reentered().values().forEach(it -> it.requireRemaining(Duration.ZERO));
    try (ThreadScope scope = new ThreadScope(call, acquired)) {
      ExplicitHolds.add(call, scope.hold.grants(), scope.refreshEntitiesUntilUnlock());
    }
  }

  @Override
  public void unlock(TemplateLock lock) {
    LockedCall call = describe(lock);
    var grants = ExplicitHolds.require(call);
    // The lock may have been acquired before this transaction began.
    boolean keep = OpenTransactions.keepsLocks(call, Release.AFTER_TRANSACTION);
    try {
      KeptLocks.handOver(grants, keep, /* failOnLoss= */ true);
    } finally {
      ExplicitHolds.remove(call);
    }
  }

  @Override
  public boolean isHeldByCurrentThread(TemplateLock lock) {
    return ExplicitHolds.observeHeld(describe(lock));
  }

  @Override
  public boolean isLocked(TemplateLock lock) {
    LockedCall call = describe(lock);
    boolean locked = ExplicitHolds.isHeld(call) || call.lock().isLocked();
    if (!locked) {
      // Code that tests isLocked() && isHeldByCurrentThread() now skips its unlock.
      var unused = ExplicitHolds.observeHeld(call);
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
