package dev.holdfast.spring.held;

import dev.holdfast.spring.report.Reporter;
import dev.holdfast.spring.report.Reporter.Finding;
import dev.holdfast.spring.report.Warning;
import dev.holdfast.spring.support.ThreadTransaction;
import java.util.LinkedHashSet;
import java.util.List;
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

  /** Spring's own list would be copied and sorted for every lookup. */
  private static final ThreadLocal<@Nullable ObservedTransaction> CURRENT = new ThreadLocal<>();

  private final Reporter reporter;
  private final Set<Finding> findings = new LinkedHashSet<>();
  private String name = "";
  private @Nullable Long resumedNanos;
  private boolean completing;
  private volatile boolean ended;

  private ObservedTransaction(Reporter reporter) {
    this.reporter = reporter;
  }

  /** The thread's transaction, which must be open. Its first observer supplies the reporter. */
  static ObservedTransaction current(Reporter reporter) {
    ObservedTransaction current = CURRENT.get();
    // A completion callback can begin a transaction without suspending this object.
    if (current == null
        || current.ended
        || (current.completing
            && !TransactionSynchronizationManager.getSynchronizations().contains(current))) {
      current = new ObservedTransaction(reporter);
      TransactionSynchronizationManager.registerSynchronization(current);
      CURRENT.set(current);
    }
    return current;
  }

  /** The reporter of the client that has locked in the thread's transaction, if any has. */
  static Reporter currentReporter() {
    ObservedTransaction current = CURRENT.get();
    return current == null ? Reporter.LOG_ONLY : current.reporter;
  }

  boolean mayStillCommit() {
    return !completing && !TransactionSynchronizationManager.isCurrentTransactionReadOnly();
  }

  void onRelease(long acquiredNanos, Warning warning, String place, String remedy) {
    // Work that suspends this transaction under the lock, as REQUIRES_NEW does, has its own commit.
    if (mayStillCommit() && (resumedNanos == null || resumedNanos - acquiredNanos <= 0)) {
      add(new Finding(warning, place, List.of(remedy)));
    }
  }

  void add(Finding finding) {
    if (name.isEmpty()) {
      name = ThreadTransaction.name();
    }
    findings.add(finding);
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
    reporter.reportAtCommit(name, findings, /* committed= */ false);
  }

  @Override
  public void beforeCompletion() {
    completing = true;
  }

  /** Also logs the releases in other callbacks that ran before the commit. */
  @Override
  public void afterCommit() {
    reporter.reportAtCommit(name, findings, /* committed= */ true);
  }

  @Override
  public void afterCompletion(int status) {
    ended = true;
    if (CURRENT.get() == this) {
      CURRENT.remove();
    }
  }
}
