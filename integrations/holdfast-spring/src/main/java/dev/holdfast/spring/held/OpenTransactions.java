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
import dev.holdfast.spring.support.ThreadTransaction;
import java.util.List;
import java.util.Objects;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Checks a lock that is acquired inside the caller's transaction. It refuses a fenced one, and
 * warns of another, if it cannot protect that transaction. This class loads without spring-tx.
 */
public final class OpenTransactions {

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
    } else if (method.result() == ResultKind.VALUE) {
      // The holders of permits run concurrently, so even a fresh snapshot could miss their writes.
      if (!method.usesPermits() && (call.keepsLocks() || call.keepsWrites())) {
        checkSnapshot(method.place(), call.reporter());
      }
    } else if (method.expectsCommitBeforeRelease() && !ThreadTransaction.isReadOnly()) {
      var finding = new Finding(Warning.EARLY_RELEASE, method.methodName(), List.of());
      report(call.reporter(), ThreadTransaction.name(), finding);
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

  /** For code that has no application context: the reporter of the transaction's lock client. */
  public static Reporter reporter() {
    return LockedTransaction.of(ThreadLocks.current()).reporter();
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

  /**
   * Warns if the open transaction may not see what the lock's previous holder has written, and no
   * proxy can refuse the write that would follow.
   */
  public static void checkSnapshot(Place place, Reporter reporter) {
    if (!ThreadTransaction.isOpen() || (Libraries.SPRING_JDBC && Snapshots.isTransactionUnused())) {
      return;
    }
    // This also finds the caller of lock() for the refusal, while it is on the stack.
    String caller = place.name();
    Integer declared = TransactionSynchronizationManager.getCurrentTransactionIsolationLevel();
    if (LockedTransaction.of(ThreadLocks.current()).showsStatements()
        || (declared == null
            ? !Libraries.SPRING_JDBC
            : declared <= TransactionDefinition.ISOLATION_READ_COMMITTED)) {
      return;
    }
    String transaction = ThreadTransaction.name();
    // Asking the connection for its isolation level can take a round trip.
    if (declared != null
        || (reporter.needsCheck(Warning.STALE_SNAPSHOT, caller, transaction)
            && Snapshots.isolationKeepsSnapshot())) {
      String name =
          transaction.isEmpty() || transaction.equals(caller) ? "" : " (" + transaction + ")";
      report(reporter, transaction, new Finding(Warning.STALE_SNAPSHOT, caller, List.of(name)));
    }
  }

  /** Only the commit shows whether an exempt transaction was listed for a release of its own. */
  private static void report(Reporter reporter, String transaction, Finding finding) {
    if (reporter.reportInTransaction(transaction, finding) && ThreadTransaction.isOpen()) {
      LockedTransaction.of(ThreadLocks.current()).findings(reporter).add(finding);
    }
  }
}
