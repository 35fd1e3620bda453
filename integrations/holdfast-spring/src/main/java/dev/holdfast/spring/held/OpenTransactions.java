package dev.holdfast.spring.held;

import dev.holdfast.spring.Locked.Release;
import dev.holdfast.spring.declaration.LockedMethod;
import dev.holdfast.spring.declaration.ResultKind;
import dev.holdfast.spring.fence.FencedMethod;
import dev.holdfast.spring.fence.Snapshots;
import dev.holdfast.spring.report.Reporter;
import dev.holdfast.spring.report.Reporter.Finding;
import dev.holdfast.spring.report.Warning;
import dev.holdfast.spring.support.Libraries;
import dev.holdfast.spring.support.Place;
import dev.holdfast.spring.support.Switches;
import dev.holdfast.spring.support.ThreadTransaction;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Checks a lock that is acquired inside the caller's transaction. It refuses a fenced one, and
 * warns of another, if it cannot protect that transaction. This class loads without spring-tx.
 */
public final class OpenTransactions {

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

  /** The open transaction's name, for messages; usually the method that began it. */
  public static String currentName() {
    return Objects.requireNonNullElse(
        TransactionSynchronizationManager.getCurrentTransactionName(), ThreadTransaction.UNNAMED);
  }

  /** Checks the thread's transaction before a {@code HoldfastLock} is acquired. */
  public static void checkHold(LockedCall call) {
    FencedMethod fenced = call.fenced();
    if (fenced == null) {
      check(call);
    } else if (!fenced.isInTestTransaction()) {
      fenced.requireProxies();
    }
  }

  /** Checks the thread's transaction before a call acquires its lock. */
  public static void check(LockedCall call) {
    LockedMethod method = call.method();
    FencedMethod fenced = call.fenced();
    if (fenced != null) {
      fenced.checkCallersTransaction(ThreadLocks.current().joinable(), call.keepsLocks());
    } else if (!ThreadTransaction.isActive() || method.suspendsTransaction()) {
      return;
    } else if (call.keepsLocks()) {
      // The holders of permits run concurrently, so even a fresh snapshot could miss their writes.
      if (!method.usesPermits()) {
        checkSnapshot(method.place(), call.reporter());
      }
    } else if (method.isJudgedAtRelease()) {
      var _ = observe(call.reporter());
    } else if (method.expectsCommitBeforeRelease()
        && !TransactionSynchronizationManager.isCurrentTransactionReadOnly()) {
      report(call.reporter(), ThreadTransaction.name(), earlyRelease(method));
    }
  }

  /** Starts to collect the findings of an open transaction. Returns whether it may still commit. */
  static boolean observe(Reporter reporter) {
    if (!ThreadTransaction.isOpen()) {
      return false;
    }
    LockedTransaction transaction = LockedTransaction.of(ThreadLocks.current());
    var _ = transaction.findings(reporter);
    return transaction.mayStillCommit();
  }

  /** Checks a call that {@link #check} has left until its release. */
  static void checkRelease(LockedCall call, long startNanos) {
    LockedMethod method = call.method();
    Duration atLeast = method.options().atLeast().orElse(Duration.ZERO);
    if (method.isJudgedAtRelease()
        && !Duration.ofNanos(System.nanoTime() - startNanos).minus(atLeast).isNegative()
        && call.fenced() == null
        && method.expectsCommitBeforeRelease()
        && ThreadTransaction.isOpen()) {
      TransactionFindings.onRelease(call.reporter(), startNanos, earlyRelease(method));
    }
  }

  /** For code that has no application context: the reporter of the transaction's lock client. */
  public static Reporter reporter() {
    return LockedTransaction.of(ThreadLocks.current()).reporter();
  }

  private static Finding earlyRelease(LockedMethod method) {
    String advice =
        method.result() == ResultKind.VALUE
            ? "Acquire the lock outside the transaction, or declare release = AFTER_TRANSACTION and run"
                + " the caller at READ_COMMITTED. REQUIRES_NEW also works, but needs a second"
                + " connection. In a commit callback, use only REQUIRES_NEW"
            : "Acquire the lock outside the transaction";
    List<String> details = List.of(ThreadLocks.current().canKeep() ? advice : CALLBACK_ADVICE);
    return new Finding(Warning.EARLY_RELEASE, method.methodName(), details);
  }

  /** Warns if a commit callback's lock has been released while its writes may be uncommitted. */
  static void checkReleaseInCallback() {
    if (Libraries.SPRING_JDBC && Snapshots.isAutoCommitOff()) {
      Reporter.LOG_ONLY.report(Warning.RELEASE_IN_CALLBACK, currentName(), CALLBACK_ADVICE);
    }
  }

  /** Checks a method whose work continues after it has returned. */
  public static void checkAsynchronous(LockedCall call, Release defaultRelease) {
    LockedMethod method = call.method();
    if ((method.result() == ResultKind.SUSPEND || method.result() == ResultKind.FLOW)
        && method.expectsCommitBeforeRelease()
        && ThreadTransaction.isOpen()
        && !TransactionSynchronizationManager.isCurrentTransactionReadOnly()) {
      call.reportInTransaction(Warning.COROUTINE_IN_TRANSACTION, ThreadTransaction.name());
    }
    if (defaultRelease == Release.AFTER_TRANSACTION
        && method.options().release() == Release.DEFAULT) {
      call.reporter().report(Warning.DEFAULT_RELEASE_IGNORED, method.methodName());
    }
  }

  /** Warns if the open transaction may not see what the lock's previous holder has written. */
  public static void checkSnapshot(Place place, Reporter reporter) {
    Integer declared = TransactionSynchronizationManager.getCurrentTransactionIsolationLevel();
    if ((declared == null
            ? !Libraries.SPRING_JDBC
            : declared <= TransactionDefinition.ISOLATION_READ_COMMITTED)
        || (Libraries.SPRING_JDBC && Snapshots.isTransactionUnused())) {
      return;
    }
    String caller = place.name();
    String transaction = ThreadTransaction.name();
    // Asking the connection for its isolation level can take a round trip.
    if (declared != null
        || (reporter.needsCheck(Warning.STALE_SNAPSHOT, caller, transaction)
            && Snapshots.isolationKeepsSnapshot())) {
      boolean untracked = Libraries.SPRING_JDBC && Snapshots.hasUntrackedConnection();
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
      LockedTransaction.of(ThreadLocks.current()).findings(reporter).add(finding);
    }
  }
}
