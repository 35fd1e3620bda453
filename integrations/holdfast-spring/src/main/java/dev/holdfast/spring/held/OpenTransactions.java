package dev.holdfast.spring.held;

import dev.holdfast.spring.Locked.Release;
import dev.holdfast.spring.declaration.LockedMethod;
import dev.holdfast.spring.declaration.ResultKind;
import dev.holdfast.spring.fence.Snapshots;
import dev.holdfast.spring.report.Reporter;
import dev.holdfast.spring.report.Reporter.Finding;
import dev.holdfast.spring.report.Warning;
import dev.holdfast.spring.support.Libraries;
import dev.holdfast.spring.support.Switches;
import dev.holdfast.spring.support.ThreadTransaction;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Handles locks acquired inside the caller's transaction. Decides whether they are held until the
 * transaction ends, and warns once per method and transaction if they do not protect it.
 * Thread-safe. This class loads without spring-tx.
 */
public final class OpenTransactions {

  static final boolean SPRING_JDBC_PRESENT =
      Libraries.hasClass("org.springframework.jdbc.datasource.ConnectionHolder");

  private static final String CALLBACK_ADVICE =
      "This transaction manager cannot keep a lock that a completion callback acquires. If the"
          + " locked method writes, give it @Transactional(propagation = REQUIRES_NEW), and remove"
          + " any release = AFTER_TRANSACTION. A template call declares that propagation through"
          + " inTransaction";

  private static final String TRACKING_ADVICE =
      "If the lock precedes its first statement, set "
          + Switches.FENCED_TEMPLATE
          + "=true, so that Holdfast can see the statements of data source beans. Otherwise, acquire";

  private OpenTransactions() {}

  /** How far the thread's transaction has come. */
  private enum Phase {
    NONE,
    /** It accepts synchronizations, and so can keep a lock. */
    OPEN,
    /** It runs its completion callbacks, and can keep a lock as a {@link CompletingTransaction}. */
    COMPLETING,
    /** It runs its completion callbacks, and cannot keep a lock. */
    COMPLETED
  }

  private static Phase phase() {
    if (ThreadTransaction.isOpen()) {
      return Phase.OPEN;
    }
    if (completing() != null) {
      return Phase.COMPLETING;
    }
    return ThreadTransaction.isActive() ? Phase.COMPLETED : Phase.NONE;
  }

  /** Whether the thread is in an open transaction, or in the completion callbacks of one. */
  public static boolean isOpenOrInCallback() {
    return phase() != Phase.NONE;
  }

  /** The JDBC transaction whose completion callback is running on this thread, if any. */
  static @Nullable CompletingTransaction completing() {
    return SPRING_JDBC_PRESENT ? CompletingTransaction.current() : null;
  }

  /** The open transaction's name, for messages; usually the method that began it. */
  public static String currentName() {
    return Objects.requireNonNullElse(
        TransactionSynchronizationManager.getCurrentTransactionName(), ThreadTransaction.UNNAMED);
  }

  /** Whether the thread's transaction can keep a lock until it has stored all of its writes. */
  public static boolean canKeepLocks() {
    Phase phase = phase();
    return phase == Phase.OPEN || phase == Phase.COMPLETING;
  }

  /** Whether a synchronous call's locks are to be held until the thread's transaction ends. */
  public static boolean keepsLocks(LockedCall call, Release defaultRelease) {
    LockedMethod method = call.method();
    // Without an open transaction, locks are kept only in a completion callback, whose writes
    // Spring commits later. A fenced method is exempt even there, because it commits its own writes
    // before it returns.
    Phase phase = phase();
    if (phase != Phase.OPEN && (phase != Phase.COMPLETING || method.fenced() != null)) {
      return false;
    }
    return method.options().release() == Release.AFTER_TRANSACTION
        || (!method.suspendsTransaction()
            && ((method.options().release() == Release.DEFAULT
                    && defaultRelease == Release.AFTER_TRANSACTION)
                || call.names().stream().map(call::lockId).allMatch(HeldLocks::isKept)));
  }

  /** Checks the thread's transaction before an unfenced call acquires its lock. */
  public static void check(LockedCall call) {
    LockedMethod method = call.method();
    if (!isOpenOrInCallback() || method.suspendsTransaction()) {
      return;
    }
    if (call.keepsLocks()) {
      // Skip the snapshot warning for permits: their holders run concurrently anyway, so even a
      // fresh snapshot could miss another holder's writes.
      if (!method.usesPermits()) {
        checkSnapshot(method.methodName(), method.reporter());
      }
    } else if (method.isJudgedAtRelease() && ThreadTransaction.isOpen()) {
      ObservedTransaction.current(method.reporter());
    } else if (!method.isJudgedAtRelease()
        && method.expectsCommitBeforeRelease()
        && !TransactionSynchronizationManager.isCurrentTransactionReadOnly()) {
      List<String> details = List.of(adviceOnEarlyRelease(method));
      Finding release = new Finding(Warning.EARLY_RELEASE, method.methodName(), details);
      report(method.reporter(), ThreadTransaction.name(), release);
    }
  }

  /** Checks a call that {@link #check} has left until its release. */
  public static void checkRelease(LockedCall call, long startNanos, Duration held) {
    LockedMethod method = call.method();
    if (method.isJudgedAtRelease()
        && held.compareTo(method.options().atLeast().orElse(Duration.ZERO)) >= 0
        && method.fenced() == null
        && method.expectsCommitBeforeRelease()
        && ThreadTransaction.isOpen()) {
      ObservedTransaction.current(method.reporter())
          .onRelease(
              startNanos, Warning.EARLY_RELEASE, method.methodName(), adviceOnEarlyRelease(method));
    }
  }

  /** For code that has no application context: the reporter of the transaction's lock client. */
  public static Reporter reporter() {
    return ObservedTransaction.currentReporter();
  }

  private static String adviceOnEarlyRelease(LockedMethod method) {
    if (phase() == Phase.COMPLETED) {
      return CALLBACK_ADVICE;
    }
    return method.result() == ResultKind.VALUE
        ? "Acquire the lock outside the transaction, or declare release = AFTER_TRANSACTION and run"
            + " the caller at READ_COMMITTED. REQUIRES_NEW also works, but needs a second"
            + " connection. In a commit callback, use only REQUIRES_NEW"
        : "Acquire the lock outside the transaction";
  }

  /** Warns if a commit callback's lock has been released while its writes may be uncommitted. */
  static void checkReleaseInCallback() {
    if (SPRING_JDBC_PRESENT && Snapshots.isAutoCommitOff()) {
      Reporter.LOG_ONLY.report(Warning.RELEASE_IN_CALLBACK, currentName(), CALLBACK_ADVICE);
    }
  }

  /** Checks a method whose work continues after it has returned. */
  public static void checkAsynchronous(LockedMethod method, Release defaultRelease) {
    if ((method.result() == ResultKind.SUSPEND || method.result() == ResultKind.FLOW)
        && method.expectsCommitBeforeRelease()
        && ThreadTransaction.isOpen()
        && !TransactionSynchronizationManager.isCurrentTransactionReadOnly()) {
      method.reportInTransaction(Warning.COROUTINE_IN_TRANSACTION, ThreadTransaction.name());
    }
    if (defaultRelease == Release.AFTER_TRANSACTION
        && method.options().release() == Release.DEFAULT) {
      method.report(Warning.DEFAULT_RELEASE_IGNORED);
    }
  }

  /** Warns if the open transaction may not see what the lock's previous holder has written. */
  public static void checkSnapshot(String caller, Reporter reporter) {
    Integer declared = TransactionSynchronizationManager.getCurrentTransactionIsolationLevel();
    if ((declared == null
            ? !SPRING_JDBC_PRESENT
            : declared <= TransactionDefinition.ISOLATION_READ_COMMITTED)
        || (SPRING_JDBC_PRESENT && Snapshots.isTransactionUnused())) {
      return;
    }
    String transaction = ThreadTransaction.name();
    // Asking the connection for its isolation level can take a round trip.
    if (declared != null
        || (reporter.needsCheck(Warning.STALE_SNAPSHOT, caller, transaction)
            && Snapshots.isolationKeepsSnapshot())) {
      boolean untracked = SPRING_JDBC_PRESENT && Snapshots.hasUntrackedConnection();
      List<String> details =
          List.of(
              untracked ? TRACKING_ADVICE : "Acquire",
              transaction.isEmpty() || transaction.equals(caller) ? "" : " (" + transaction + ")");
      report(reporter, transaction, new Finding(Warning.STALE_SNAPSHOT, caller, details));
    }
  }

  /** Only the commit shows whether an exempt transaction was listed for a release of its own. */
  private static void report(Reporter reporter, String transaction, Finding finding) {
    if (reporter.reportInTransaction(transaction, finding) && ThreadTransaction.isOpen()) {
      ObservedTransaction.current(reporter).add(finding);
    }
  }
}
