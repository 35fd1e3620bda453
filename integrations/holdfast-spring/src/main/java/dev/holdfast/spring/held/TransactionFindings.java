package dev.holdfast.spring.held;

import dev.holdfast.spring.fence.TransactionConnections;
import dev.holdfast.spring.report.Reporter;
import dev.holdfast.spring.report.Reporter.Finding;
import dev.holdfast.spring.report.Warning;
import dev.holdfast.spring.support.Libraries;
import dev.holdfast.spring.support.ThreadTransaction;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Collects the releases in one transaction, to report them if it commits. A release never throws
 * the failure itself, which could keep its caller from releasing another lock. Confined to the
 * transaction's thread.
 */
final class TransactionFindings {
  final Reporter reporter;
  private final Set<Finding> findings = new LinkedHashSet<>();
  private String name = "";
  private @Nullable Long resumedNanos;

  TransactionFindings(Reporter reporter) {
    this.reporter = reporter;
  }

  /** Work that suspends the transaction under the lock, as REQUIRES_NEW does, commits by itself. */
  static void onRelease(Reporter reporter, long acquiredNanos, String place, String calls) {
    LockedTransaction transaction = LockedTransaction.of(ThreadLocks.current());
    TransactionFindings all = transaction.findings(reporter);
    if (!transaction.mayStillCommit()) {
      return;
    }
    if (Libraries.SPRING_JDBC && TransactionConnections.haveWorkSince(acquiredNanos)) {
      all.add(new Finding(Warning.UNCOMMITTED_WRITES, place, List.of(calls)));
    } else if (all.resumedNanos == null || all.resumedNanos - acquiredNanos <= 0) {
      all.add(new Finding(Warning.EARLY_UNLOCK, place, List.of(calls)));
    }
  }

  void add(Finding finding) {
    if (name.isEmpty()) {
      name = ThreadTransaction.name();
    }
    findings.add(finding);
  }

  void onResume() {
    resumedNanos = System.nanoTime();
  }

  /** After the commit, this also logs the releases in other callbacks that ran before it. */
  void report(boolean committed) {
    if (!findings.isEmpty()) {
      reporter.reportAtCommit(name, findings, committed);
    }
  }
}
