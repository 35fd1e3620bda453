package dev.holdfast.etcd.connection;

import dev.holdfast.StoreFinding;
import dev.holdfast.StoreFinding.Status;
import dev.holdfast.etcd.wire.MemberStatus;
import dev.holdfast.spi.StoreCheck;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/** Evaluates the version, quota and alarms that one member reports. */
final class MemberCheck {

  private static final double QUOTA_WARNING_RATIO = 0.8;
  private static final String QUOTA_CONSEQUENCE =
      "At the quota, etcd refuses new locks and sessions.";
  private static final String QUOTA_REMEDY =
      "Compact and defragment, or raise --quota-backend-bytes; then disarm any NOSPACE alarm.";

  private MemberCheck() {}

  /**
   * Returns the findings for one member. {@code status} is empty if the etcd user may not call the
   * Status RPC.
   */
  static List<StoreFinding> of(String server, Optional<MemberStatus> status, MetricsPage metrics) {
    long quota = metrics.gauge("etcd_server_quota_backend_bytes");
    return List.of(
        VersionCheck.of(server, status.map(MemberStatus::version).orElseGet(metrics::version)),
        checkQuota(
            new StoreCheck("quota", server),
            status
                .map(MemberStatus::size)
                .orElseGet(() -> metrics.gauge("etcd_mvcc_db_total_size_in_bytes")),
            quota != 0 ? quota : status.map(MemberStatus::quota).orElse(0L)),
        checkAlarms(new StoreCheck("alarms", server), status));
  }

  private static StoreFinding checkQuota(StoreCheck check, long size, long quota) {
    if (size == 0 || quota == 0) {
      return check.problem(
          Status.UNKNOWN,
          "neither Status nor /metrics reports the quota",
          QUOTA_CONSEQUENCE,
          "Compare the size in 'etcdctl endpoint status' with --quota-backend-bytes.");
    }
    if (quota < 0) {
      return check.ok(mebibytes(size) + " used, no quota");
    }
    String detail = mebibytes(size) + " of " + mebibytes(quota) + " used";
    return size < quota * QUOTA_WARNING_RATIO
        ? check.ok(detail)
        : check.problem(Status.WARNING, detail, QUOTA_CONSEQUENCE, QUOTA_REMEDY);
  }

  private static String mebibytes(long bytes) {
    return String.format(Locale.ROOT, "%.1f MiB", bytes / (double) (1 << 20));
  }

  private static StoreFinding checkAlarms(StoreCheck check, Optional<MemberStatus> status) {
    if (status.isEmpty()) {
      return check.problem(
          Status.UNKNOWN,
          "this release allows Status to root only",
          "A full or corrupt database would go unnoticed here.",
          "Run 'etcdctl alarm list'.");
    }
    String errors = String.join("; ", status.get().errors());
    if (errors.contains("CORRUPT")) {
      return check.problem(
          Status.UNSAFE,
          errors,
          "Members may disagree about who holds a lock.",
          "Replace the corrupt member, then disarm the alarm.");
    }
    if (errors.contains("NOSPACE")) {
      return check.problem(Status.FAILED, errors, QUOTA_CONSEQUENCE, QUOTA_REMEDY);
    }
    return errors.isEmpty()
        ? check.ok("none")
        : check.problem(
            Status.FAILED,
            errors,
            "This member cannot grant or renew locks.",
            "Check that a majority of the members is running and connected.");
  }
}
