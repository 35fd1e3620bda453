package dev.holdfast.spring.fence;

import org.jspecify.annotations.Nullable;
import org.springframework.core.PriorityOrdered;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Tells the {@link HoldFence} how long a transaction runs. The holds under which it has begun fence
 * it until its end, even if they are unlocked earlier. Confined to the transaction's thread.
 */
public final class TransactionWatch implements TransactionSynchronization, PriorityOrdered {
  private static final String SUSPENDED_MESSAGE =
      "it has locked while its caller's transaction was suspended, and that transaction has resumed"
          + " before the unlock. Remove REQUIRES_NEW or NOT_SUPPORTED from the method that locks, or"
          + " lock outside the transaction";

  private final HoldFence.Dependency dependency = new HoldFence.Dependency();
  private @Nullable RuntimeException refusal;
  private boolean ended;

  private TransactionWatch() {}

  /** Watches the thread's transaction, which has just begun. */
  public static TransactionWatch register() {
    TransactionWatch watch = new TransactionWatch();
    TransactionSynchronizationManager.registerSynchronization(watch);
    watch.dependency.begin();
    return watch;
  }

  /** The thread's transaction must be open. */
  static TransactionWatch ofCurrent() {
    for (var synchronization : TransactionSynchronizationManager.getSynchronizations()) {
      if (synchronization instanceof TransactionWatch watch) {
        return watch;
      }
    }
    return register();
  }

  boolean hasEnded() {
    return ended;
  }

  /** The completion callbacks must not be fenced by a lock that is about to be released. */
  @Override
  public int getOrder() {
    return HIGHEST_PRECEDENCE;
  }

  /** A lock that is newer than the suspension cannot join this transaction, nor refresh it. */
  @Override
  public void resume() {
    if (!ended) {
      HoldFence.locked()
          .filter(it -> !it.wasLockedIn(this) && !dependency.covers(it))
          .forEach(it -> refusal = it.refuse(SUSPENDED_MESSAGE));
    }
  }

  /** JPA may have postponed its writes until after the unlock. */
  @Override
  public void beforeCommit(boolean readOnly) {
    if (refusal != null) {
      throw refusal;
    }
  }

  @Override
  public void afterCommit() {
    end();
  }

  @Override
  public void afterCompletion(int status) {
    end();
  }

  private void end() {
    if (!ended) {
      ended = true;
      dependency.end();
    }
  }
}
