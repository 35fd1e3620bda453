package dev.holdfast.spring.intercept;

import dev.holdfast.Lease;
import dev.holdfast.spring.declaration.LockedMethod;
import dev.holdfast.spring.fence.FencedMethod;
import dev.holdfast.spring.held.CommitsUnderLock;
import dev.holdfast.spring.held.HeldEntities;
import dev.holdfast.spring.held.HeldLocks.Hold;
import dev.holdfast.spring.jpa.EntityWatch;
import dev.holdfast.spring.jpa.PersistenceContexts.AfterCall;
import dev.holdfast.spring.report.Warning;
import java.lang.ref.SoftReference;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;

/**
 * Ensures that an entity that changed under a lock is stored under it, or not at all. With
 * open-in-view, the request's next transaction would otherwise flush it after the release. Confined
 * to the lock's thread.
 *
 * @param watch null if the thread has no persistence context, or the call releases no lock
 */
record LockedEntities(Hold hold, @Nullable EntityWatch watch, AfterCall endRefresh) {

  /** Throws if the method has left an unsaved change. */
  void afterReturn(@Nullable Object result) {
    boolean succeeded = false;
    try {
      String change = isRunning(result) && !isLost() ? null : discard();
      if (change != null) {
        hold.members().forEach(CommitsUnderLock::requireHeld);
        throw refusal(change);
      }
      succeeded = true;
    } finally {
      end(succeeded);
    }
  }

  /** The method's own exception takes precedence, so this only logs an unsaved change. */
  void afterFailure() {
    try {
      warn(discard());
    } finally {
      end(false);
    }
  }

  /** For work that begins after the call, and may never end. */
  HeldEntities untilUnlock() {
    // Soft, or a lock that is never unlocked would retain its persistence context. Without the
    // action, that context merely continues to verify its entities.
    return new UntilUnlock(
        new LockedEntities(hold, watch, returned -> {}), new SoftReference<>(endRefresh));
  }

  private record UntilUnlock(LockedEntities entities, SoftReference<AfterCall> endRefresh)
      implements HeldEntities {

    @Override
    public boolean hasChanges() {
      return entities.watch != null && entities.watch.hasChanges();
    }

    @Override
    public void stopWatching() {
      if (entities.watch != null) {
        entities.watch.end();
      }
    }

    @Override
    public void end() {
      try {
        if (entities.isLost()) {
          entities.warn(entities.discard());
        } else {
          entities.afterReturn(null);
        }
      } finally {
        AfterCall pending = endRefresh.get();
        endRefresh.clear();
        if (pending != null) {
          pending.run(true);
        }
      }
    }
  }

  /** A future's work continues under the lock, and may still save the entity. */
  private boolean isRunning(@Nullable Object result) {
    if (result instanceof CompletableFuture<?> future) {
      return !future.toCompletableFuture().isDone(); // A minimal stage has no isDone.
    }
    return result instanceof CompletionStage || result instanceof Future;
  }

  private @Nullable String discard() {
    if (watch == null) {
      return null;
    }
    boolean lost = isLost();
    LockedMethod method = hold.method();
    return !lost && method.reporter().isExempt(method.methodName()) ? null : watch.discard(lost);
  }

  private boolean isLost() {
    return watch != null
        && (!hold.members().stream().allMatch(Lease::isHeld)
            || (hold.method().fenced() != null && FencedMethod.hasReportedLoss()));
  }

  private RuntimeException refusal(String change) {
    LockedMethod method = hold.method();
    return method.reporter().refusal(Warning.DISCARDED_CHANGE, method.methodName(), change);
  }

  private void warn(@Nullable String change) {
    if (change != null) {
      hold.method().reporter().warn(Warning.DISCARDED_CHANGE, hold.method().methodName(), change);
    }
  }

  private void end(boolean returned) {
    if (watch != null) {
      watch.end();
    }
    endRefresh.run(returned);
  }
}
