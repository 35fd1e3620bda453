package dev.holdfast.spring.advice;

import static dev.holdfast.spring.advice.RetryLibrary.SPRING_FRAMEWORK;

import dev.holdfast.LockLostException;
import dev.holdfast.spring.Locked.OnLost;
import dev.holdfast.spring.PartialCommitException;
import dev.holdfast.spring.declaration.LockedMethod;
import dev.holdfast.spring.declaration.ResultKind;
import org.jspecify.annotations.Nullable;
import org.springframework.core.annotation.MergedAnnotation;

/** Decides whether a retry outside the lock can repeat the writes that a method has committed. */
record RepeatedCommit(RetriedExceptions retry, boolean fenced, OnLost onLost) {

  /** What the lock advice throws after the method's writes have taken effect. */
  Class<? extends Exception> loss() {
    return fenced ? PartialCommitException.class : LockLostException.class;
  }

  /** Whether the loss is thrown and retried unasked. That is enough to keep a retry inside. */
  boolean isPossible() {
    return (fenced || onLost != OnLost.LOG) && retry.retriesImplicitly(loss());
  }

  /**
   * Whether there is enough evidence for a warning, which must spare correct programs.
   *
   * @param transaction the method's {@code @Transactional}, which may be missing
   * @param retried the failure that is about to be retried; null at startup
   */
  boolean isEvident(
      LockedMethod method, MergedAnnotation<?> transaction, @Nullable Throwable retried) {
    boolean readOnly = transaction.getValue("readOnly", Boolean.class).orElse(false);
    if (readOnly || !method.exclusive() || retry.retryFor().contains(loss())) {
      return false;
    }
    // One fenced transaction cannot commit in part, and the Framework retries no failed future.
    boolean spared =
        (fenced && transaction.isPresent())
            || (retry.library() == SPRING_FRAMEWORK && method.result() == ResultKind.STAGE);
    return loss().isInstance(retried) || (isPossible() && !spared && !retry.hasPredicate());
  }
}
