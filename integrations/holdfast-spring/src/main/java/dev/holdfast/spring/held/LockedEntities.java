package dev.holdfast.spring.held;

import dev.holdfast.Lease;
import dev.holdfast.spring.declaration.ResultKind;
import dev.holdfast.spring.jpa.EntityWatch;
import dev.holdfast.spring.jpa.PersistenceContexts;
import dev.holdfast.spring.jpa.PersistenceContexts.AfterCall;
import dev.holdfast.spring.report.Warning;
import dev.holdfast.spring.support.Work;
import java.lang.ref.SoftReference;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Future;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Reloads the cached entities under a lock, and ensures that one that changes is stored under it,
 * or not at all. With open-in-view, the request's next transaction would otherwise flush it after
 * the release. Confined to the lock's thread.
 */
final class LockedEntities {
  private final LockedCall call;
  private final List<Lease> leases;
  private final ThreadLocks table;

  /** Asked at the start, because the end of a hold cannot tell which method has locked. */
  private final String place;

  /** Null if the thread has no persistence context, or the call uses permits. */
  private final @Nullable EntityWatch watch;

  /** Soft for a hold, which may never end. The context then merely goes on verifying entities. */
  private Supplier<@Nullable AfterCall> endRefresh;

  /** The locks whose holds keep this in force. */
  private int locks;

  private LockedEntities(
      LockScope scope,
      @Nullable Object[] arguments,
      boolean suspends,
      boolean endsAtReturn,
      Runnable onAbandoned) {
    call = scope.call;
    leases = scope.leases();
    table = scope.table;
    place = call.method().methodName();
    AfterCall refreshed =
        call.options().refreshEntities()
            ? PersistenceContexts.refresh(place, arguments, suspends, endsAtReturn, call.reporter())
            : null;
    endRefresh = () -> refreshed;
    // The holders of permits run concurrently, so a write after the release is no worse.
    watch = call.method().usesPermits() ? null : PersistenceContexts.watch(suspends, onAbandoned);
  }

  /** Runs a call's work. Throws if that leaves an unsaved change. */
  static @Nullable Object around(LockScope scope, @Nullable Object[] arguments, Work work)
      throws Throwable {
    boolean endsAtReturn = scope.call.method().result() == ResultKind.VALUE;
    LockedEntities entities =
        new LockedEntities(
            scope, arguments, scope.call.method().suspendsTransaction(), endsAtReturn, () -> {});
    boolean succeeded = false;
    try {
      Object result;
      try {
        result = work.run();
      } catch (Throwable failure) {
        entities.discardAndWarn(); // The method's own exception takes precedence.
        throw failure;
      }
      if (!isRunning(result) || entities.isLost()) {
        entities.discardAndThrow();
      }
      succeeded = true;
      return result;
    } finally {
      entities.stopWatching();
      entities.endRefresh(succeeded);
    }
  }

  /** A future's work continues under the lock, and may still save the entity. */
  private static boolean isRunning(@Nullable Object result) {
    if (result instanceof CompletableFuture<?> future) {
      return !future.toCompletableFuture().isDone(); // A minimal stage has no isDone.
    }
    return result instanceof CompletionStage || result instanceof Future;
  }

  /**
   * For work that begins after the scope. Null if the thread has no persistence context.
   *
   * @param onAbandoned see {@link PersistenceContexts#watch}
   */
  static @Nullable LockedEntities ofHold(
      LockScope scope, boolean excludesCaller, Runnable onAbandoned) {
    if (!PersistenceContexts.isAnyOpen()) {
      PersistenceContexts.clearSessionCaches();
      return null;
    }
    var entities =
        new LockedEntities(
            scope, new Object[0], excludesCaller, /* endsAtReturn= */ false, onAbandoned);
    entities.endRefresh = new SoftReference<>(entities.endRefresh.get())::get;
    return entities;
  }

  void addTo(HeldLock lock) {
    lock.entities.add(this);
    locks++;
  }

  /**
   * Discards the unsaved changes after the last hold, and throws if there were any. After a loss it
   * throws nothing, and each unlock of a fenced lock discards them.
   */
  void afterUnlock(HeldLock lock) {
    boolean last = lock.holds.isEmpty() && --locks == 0;
    try {
      if ((last || lock.fence != null) && isLost()) {
        discardAndWarn();
      } else if (last) {
        discardAndThrow();
      }
    } finally {
      if (last) {
        stopWatching();
        endRefresh(/* returned= */ true);
      }
    }
  }

  boolean hasChanges() {
    return watch != null && watch.hasChanges();
  }

  /** Leaves the entities alone from now on. */
  void stopWatching() {
    if (watch != null) {
      watch.end();
    }
  }

  private void endRefresh(boolean returned) {
    AfterCall pending = endRefresh.get();
    if (pending != null) {
      pending.run(returned);
    }
  }

  private void discardAndThrow() {
    String change = discard();
    if (change != null) {
      leases.forEach(CommitsUnderLock::requireHeld);
      throw call.reporter().refusal(Warning.DISCARDED_CHANGE, place, change);
    }
  }

  private void discardAndWarn() {
    String change = discard();
    if (change != null) {
      call.reporter().warn(Warning.DISCARDED_CHANGE, place, change);
    }
  }

  private @Nullable String discard() {
    boolean lost = isLost();
    return watch == null || (!lost && call.reporter().isExempt(place)) ? null : watch.discard(lost);
  }

  private boolean isLost() {
    return watch != null
        && (!leases.stream().allMatch(Lease::isHeld)
            || (call.fenced() != null && table.fence().hasReportedLoss()));
  }
}
