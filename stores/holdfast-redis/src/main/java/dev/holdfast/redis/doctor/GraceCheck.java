package dev.holdfast.redis.doctor;

import dev.holdfast.StoreFinding;
import dev.holdfast.StoreFinding.Status;
import dev.holdfast.redis.connection.ShardConnection;
import dev.holdfast.redis.grace.GracePeriod;
import dev.holdfast.redis.layout.ShardKeys;
import dev.holdfast.redis.script.SessionScripts;
import dev.holdfast.spi.DurationText;
import dev.holdfast.spi.StoreCheck;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.CompletionStage;

/** Reports a running grace period, and rates the settings that it relies on. */
final class GraceCheck {

  /** Below this, a session may have too little validity left by the end of a failover. */
  private static final Duration TTL_MIN = Duration.ofSeconds(15);

  private static final long NODE_TIMEOUT_MAX_MILLIS = 6_000;
  private static final String OVERLAP_RISK =
      "A primary that is cut off can grant locks for longer than its successor waits, which allows two holders.";

  private static final String OTHER_USER = "Run this check as a user who may run that command. ";

  private GraceCheck() {}

  /** Has a finding only during a pause. Other checks report a failure of this call. */
  static CompletionStage<List<StoreFinding>> pause(ShardConnection connection, ShardKeys keys) {
    StoreCheck check = new StoreCheck("grace", connection.serverName());
    return SessionScripts.awaitGrace(connection, keys, List.of(), List.of())
        .thenApply(pause ->
            pause.stream()
                .map(running ->
                    check.problem(
                        Status.WARNING,
                        GracePeriod.describe(running),
                        "No lock is granted while holders reclaim their leases after a start, flush or failover.",
                        "Wait; the pause ends by itself."))
                .toList())
        .exceptionally(failure -> List.of());
  }

  static StoreFinding ttl(Duration ttl) {
    StoreCheck check = new StoreCheck("reclaim", "");
    String detail = "ttl=" + DurationText.of(ttl);
    return ttl.compareTo(TTL_MIN) < 0
        ? check.problem(
            Status.WARNING,
            detail,
            "A holder that reaches a new server with 3s or less of its TTL left loses its leases.",
            "Use a TTL of at least " + DurationText.of(TTL_MIN) + ".")
        : check.ok(detail);
  }

  /**
   * Rates how soon a node of a Cluster stops writing when it is cut off as the primary.
   *
   * @param config its settings; empty if it forbids CONFIG GET
   */
  static StoreFinding clusterOverlap(String server, Map<String, String> config) {
    StoreCheck check = new StoreCheck("failover", server);
    String remedy = "Set cluster-node-timeout to 5000.";
    OptionalLong timeout = number(config, "cluster-node-timeout");
    if (timeout.isEmpty()) {
      return check.problem(
          Status.UNKNOWN, "CONFIG GET is not available", OVERLAP_RISK, OTHER_USER + remedy);
    }
    String detail = "cluster-node-timeout " + timeout.getAsLong();
    return timeout.getAsLong() <= NODE_TIMEOUT_MAX_MILLIS
        ? check.ok(detail)
        : check.problem(Status.UNSAFE, detail, OVERLAP_RISK, remedy);
  }

  /**
   * Has a finding only if a promoted server can free its backlog while older leases are valid. That
   * erases the sign of its promotion, so an empty shard would look new and take the short pause.
   */
  static List<StoreFinding> backlog(
      String server, Map<String, String> config, Duration longestTtl) {
    long seconds = number(config, "repl-backlog-ttl").orElse(0);
    if (seconds == 0 || Duration.ofSeconds(seconds).compareTo(longestTtl) >= 0) {
      return List.of();
    }
    return List.of(
        new StoreCheck("failover", server)
            .problem(
                Status.WARNING,
                "repl-backlog-ttl " + seconds,
                "A promoted server that has lost all data and has no replicas can look like a new server, which allows two holders.",
                "Set repl-backlog-ttl to at least longestTtl, or to 0, which keeps the backlog."));
  }

  /** For a single address with replicas, which something that the client cannot see promotes. */
  static StoreFinding unknownOverlap(String server) {
    return new StoreCheck("failover", server)
        .problem(
            Status.UNKNOWN,
            "it has replicas, and the address does not say how they are promoted",
            OVERLAP_RISK,
            "Check that a failover stops the old primary at most 3s after clients can reach the new one.");
  }

  private static OptionalLong number(Map<String, String> fields, String name) {
    String text = fields.getOrDefault(name, "");
    return text.matches("\\d{1,15}") ? OptionalLong.of(Long.parseLong(text)) : OptionalLong.empty();
  }
}
