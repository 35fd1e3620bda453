package dev.holdfast.spring.held;

import dev.holdfast.spring.support.StrictMode;
import dev.holdfast.spring.support.Warning;
import java.util.LinkedHashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Collects the releases in one transaction, and reports them if it commits. A release never throws
 * the failure itself, which could keep its caller from releasing another lock. Confined to the
 * transaction's thread, except that a JTA server may end it on another. Needs spring-tx.
 */
final class ObservedTransaction implements TransactionSynchronization {
  private record Release(Warning warning, String place, String remedy) {}

  /** Spring's own list would be copied and sorted for every lookup. */
  private static final ThreadLocal<@Nullable ObservedTransaction> CURRENT = new ThreadLocal<>();

  private final StrictMode strict;
  private final String name = OpenTransactions.currentName();
  private final Set<Release> releases = new LinkedHashSet<>();
  private @Nullable Long resumedNanos;
  private boolean completing;
  private volatile boolean ended;

  private ObservedTransaction(StrictMode strict) {
    this.strict = strict;
  }

  /** The thread's transaction, which must be open. Its first observer determines the mode. */
  static ObservedTransaction current(StrictMode strict) {
    ObservedTransaction current = CURRENT.get();
    // A completion callback can begin a transaction without suspending this object.
    if (current == null
        || current.ended
        || (current.completing
            && !TransactionSynchronizationManager.getSynchronizations().contains(current))) {
      current = new ObservedTransaction(strict);
      TransactionSynchronizationManager.registerSynchronization(current);
      CURRENT.set(current);
    }
    return current;
  }

  /** The mode of the client that has locked in the thread's transaction, if any has. */
  static StrictMode currentMode() {
    ObservedTransaction current = CURRENT.get();
    return current == null ? StrictMode.OFF : current.strict;
  }

  boolean mayStillCommit() {
    return !completing && !TransactionSynchronizationManager.isCurrentTransactionReadOnly();
  }

  void onRelease(long acquiredNanos, Warning warning, String place, String remedy) {
    // Work that suspends this transaction under the lock, as REQUIRES_NEW does, has its own commit.
    if (mayStillCommit() && (resumedNanos == null || resumedNanos - acquiredNanos <= 0)) {
      releases.add(new Release(warning, place, remedy));
    }
  }

  @Override
  public void suspend() {
    CURRENT.remove();
  }

  @Override
  public void resume() {
    CURRENT.set(this);
    resumedNanos = System.nanoTime();
  }

  @Override
  public void beforeCommit(boolean readOnly) {
    afterCommit();
    for (Release it : releases) {
      if (strict.appliesTo(it.place) && (!isNamedAfterMethod() || strict.appliesTo(name))) {
        StrictMode.fail(it.warning, exemptionAdvice(it), it.place, it.remedy, name);
      }
    }
  }

  @Override
  public void beforeCompletion() {
    completing = true;
  }

  /** Also logs the releases in other callbacks that ran before the commit. */
  @Override
  public void afterCommit() {
    for (Release it : releases) {
      boolean exempt = strict.isExempt(it.place) || (canSilenceHelpers() && strict.isExempt(name));
      if (!exempt && it.warning.isFirst(it.place + name)) {
        it.warning.logWith(exemptionAdvice(it), it.place, it.remedy, name);
      }
    }
  }

  private boolean isNamedAfterMethod() {
    return name.contains(".");
  }

  /**
   * A helper may lock for many transactions, so each of those can be exempted too. But if the
   * transaction's method releases a lock itself, its exemption must not hide the other releases.
   */
  private boolean canSilenceHelpers() {
    return isNamedAfterMethod() && releases.stream().noneMatch(it -> it.place.equals(name));
  }

  private String exemptionAdvice(Release release) {
    return canSilenceHelpers()
        ? StrictMode.exemptionAdvice(release.place, name)
        : StrictMode.exemptionAdvice(release.place);
  }

  @Override
  public void afterCompletion(int status) {
    ended = true;
    if (CURRENT.get() == this) {
      CURRENT.remove();
    }
  }
}
