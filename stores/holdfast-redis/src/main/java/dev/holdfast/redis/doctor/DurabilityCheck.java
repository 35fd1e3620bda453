package dev.holdfast.redis.doctor;

import dev.holdfast.StoreFinding;
import dev.holdfast.StoreFinding.Status;
import dev.holdfast.redis.options.RedisOptions;
import dev.holdfast.redis.options.RedisOptions.Topology;
import dev.holdfast.redis.server.ServerInfo;
import dev.holdfast.spi.DurationText;
import dev.holdfast.spi.StoreCheck;
import java.time.Duration;
import java.util.Map;

/** Rates whether a server's locks survive a restart or a failover. */
final class DurabilityCheck {

  private static final String RESTART_RISK =
      "A restart can forget held locks, which allows two holders until the first one notices.";
  private static final String FAILOVER_RISK =
      "A failover can lose recent grants, which allows two holders until the first one notices.";

  private static final String ENABLE_PAUSE = "Remove longestTtl=0s from the address";

  private DurabilityCheck() {}

  /**
   * Rates whether the server's persistence settings keep locks across a restart.
   *
   * @param config the fsync settings; empty if the server forbids CONFIG GET
   * @param quarantine how long a restarted Redlock node may not grant locks; zero for no quarantine
   */
  static StoreFinding persistence(
      String server,
      ServerInfo info,
      Map<String, String> config,
      RedisOptions options,
      Duration quarantine) {
    StoreCheck check = new StoreCheck("persistence", server);
    if (!quarantine.isZero() && info.reportsIdentity()) {
      return check.ok(
          "not needed: a restarted node has no vote for " + DurationText.of(quarantine));
    }
    if (options.reclaims()) {
      return check.ok("not needed for locks: holders reclaim them after a restart");
    }
    String remedy =
        (options.hasSessionsOnly() ? ENABLE_PAUSE + ". Or use" : "Use")
            + " appendonly yes, appendfsync always and no-appendfsync-on-rewrite no, or "
            + (options.isRedlock() && info.reportsIdentity()
                ? "remove longestTtl=0s."
                : "check fencing tokens at the resource.");
    // Redlock promises to tolerate the restart of a node; a single Redis does not.
    Status dataLossStatus = options.isRedlock() ? Status.UNSAFE : Status.WARNING;
    String appendOnly = info.field("aof_enabled");
    String fsync = config.getOrDefault("appendfsync", "");
    if (appendOnly.equals("0")) {
      return check.problem(dataLossStatus, "appendonly no", RESTART_RISK, remedy);
    }
    if (appendOnly.isEmpty() || fsync.isEmpty()) {
      return check.problem(
          Status.UNKNOWN,
          appendOnly.isEmpty()
              ? "INFO does not report aof_enabled"
              : "appendonly yes; CONFIG GET appendfsync is not available",
          RESTART_RISK,
          "Check the server's configuration. " + remedy);
    }
    if ("yes".equals(config.get("no-appendfsync-on-rewrite"))) {
      return check.problem(dataLossStatus, "no-appendfsync-on-rewrite yes", RESTART_RISK, remedy);
    }
    String detail = "appendonly yes, appendfsync " + fsync;
    return fsync.equals("always")
        ? check.ok(detail)
        : check.problem(dataLossStatus, detail, RESTART_RISK, remedy);
  }

  static StoreFinding replication(String server, ServerInfo info, RedisOptions options) {
    StoreCheck check = new StoreCheck("replication", server);
    if (info.field("connected_slaves").isEmpty() || !info.reportsIdentity()) {
      return check.problem(
          Status.UNKNOWN,
          "INFO lacks connected_slaves, run_id or master_replid, as behind a proxy",
          FAILOVER_RISK,
          "Find out how the service fails over, and check fencing tokens at the resource.");
    }
    String detail = "replicas online: " + info.replicas();
    if (info.replicas() < options.minReplicas()) {
      return check.problem(
          Status.FAILED,
          detail + ", minReplicas=" + options.minReplicas(),
          "No lock can be acquired or renewed.",
          "Restore the replicas, or lower minReplicas.");
    }
    if (options.minReplicas() > 0) {
      return check.ok(detail + "; each grant waits for " + options.minReplicas());
    }
    if (!info.field("connected_slaves").equals("0")) {
      if (options.reclaims()) {
        return check.ok(detail + "; holders reclaim the grants that a failover loses");
      }
      return check.problem(
          Status.WARNING,
          detail + "; grants do not wait for them",
          FAILOVER_RISK,
          (options.topology() == Topology.INDEPENDENT
                  ? "Avoid failovers"
                  : options.hasSessionsOnly() ? ENABLE_PAUSE : "Add minReplicas=1 to the address")
              + ", and check fencing tokens at the resource.");
    }
    return RedisDoctor.hasFailover(options)
        ? check.problem(
            Status.WARNING,
            detail,
            "If this primary fails, its locks are unavailable until it is back.",
            "Add a replica.")
        : check.ok("no replicas, so no failover");
  }
}
