package dev.holdfast.redis.server;

import dev.holdfast.spi.Endpoint;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A server's reply to {@code INFO}.
 *
 * @param version the reported Redis version
 * @param identity identifies the process and its data set; changes after a restart, or after the
 *     server has copied another server's data
 * @param runId identifies the process
 * @param replicationId identifies the data set
 * @param uptimeSeconds the uptime, by the server's clock
 * @param mode {@code standalone}, {@code cluster} or {@code sentinel}
 * @param replica whether the server is a replica
 * @param replicas the number of its replicas that are online
 * @param unlimitedMemory whether it reports that it has no memory limit
 * @param evictionPolicy its {@code maxmemory-policy}; empty if it is not reported
 * @param fields all reported fields
 */
public record ServerInfo(
    String version,
    String identity,
    String runId,
    String replicationId,
    long uptimeSeconds,
    String mode,
    boolean replica,
    int replicas,
    boolean unlimitedMemory,
    String evictionPolicy,
    Map<String, String> fields) {

  private static final Pattern REPLICA = Pattern.compile("ip=([^,]+),port=([1-9]\\d{0,4}),");
  private static final Pattern REPLICA_OFFSET = Pattern.compile(",offset=(\\d+)");
  private static final Pattern VERSION = Pattern.compile("(\\d+)\\.(\\d+).*");

  /** Parses the reply to {@code INFO}, or one section of it. */
  public static ServerInfo parse(String info) {
    Map<String, String> fields = new HashMap<>();
    info.lines()
        .filter(line -> !line.startsWith("#"))
        .forEach(line -> {
          int colon = line.indexOf(':');
          if (colon > 0) {
            fields.put(line.substring(0, colon), line.substring(colon + 1).strip());
          }
        });
    String runId = fields.getOrDefault("run_id", "");
    String replicationId = fields.getOrDefault("master_replid", "");
    return new ServerInfo(
        fields.getOrDefault("redis_version", ""),
        runId + " " + replicationId,
        runId,
        replicationId,
        parseNumber(fields.getOrDefault("uptime_in_seconds", "0")),
        mode(fields),
        fields.getOrDefault("role", "master").equals("slave"),
        (int) fields.entrySet().stream().filter(ServerInfo::isOnlineReplica).count(),
        fields.getOrDefault("maxmemory", "").equals("0"),
        fields.getOrDefault("maxmemory_policy", ""),
        Map.copyOf(fields));
  }

  /** Returns the value of a field; empty if it is not reported. */
  public String field(String name) {
    return fields.getOrDefault(name, "");
  }

  /**
   * Returns the product name and version. Valkey is checked first, because it also reports a Redis
   * version.
   */
  public String product() {
    String valkey = field("valkey_version");
    return valkey.isEmpty() ? "Redis " + version : "Valkey " + valkey;
  }

  public List<Endpoint> replicaAddresses() {
    return fields.entrySet().stream()
        .filter(ServerInfo::isOnlineReplica)
        .map(Map.Entry::getValue)
        .sorted()
        .map(REPLICA::matcher)
        .filter(Matcher::lookingAt)
        .map(found -> new Endpoint(found.group(1), Integer.parseInt(found.group(2))))
        .toList();
  }

  /** Returns the server mode. Valkey 8 renamed the field, and a proxy may omit it. */
  private static String mode(Map<String, String> fields) {
    String implied =
        fields.getOrDefault("cluster_enabled", "0").equals("1") ? "cluster" : "standalone";
    return fields.getOrDefault("redis_mode", fields.getOrDefault("server_mode", implied));
  }

  /** Matches fields such as {@code slave0:ip=10.0.0.7,port=6379,state=online,offset=4711,lag=0}. */
  private static boolean isOnlineReplica(Map.Entry<String, String> field) {
    return field.getKey().matches("slave\\d+") && field.getValue().contains(",state=online,");
  }

  private static long parseNumber(String text) {
    return text.matches("\\d{1,18}") ? Long.parseLong(text) : 0;
  }

  /** Whether the server continues another primary's replication stream. */
  public boolean wasPromoted() {
    return parseNumber(field("second_repl_offset")) > 0;
  }

  /** Without one, its replication id changes when a replica attaches. */
  public boolean hasBacklog() {
    return field("repl_backlog_active").equals("1");
  }

  /** Whether it has a replica, or was one. */
  public boolean isReplicated() {
    return replicas > 0 || wasPromoted();
  }

  /**
   * Returns the id of the stream that this process received before its promotion, or an empty
   * string. A primary that has loaded a snapshot names a stream too, but its backlog begins where
   * that ends.
   */
  public String followedStream() {
    long backlogStart = parseNumber(field("repl_backlog_first_byte_offset"));
    boolean received =
        hasBacklog() && backlogStart > 0 && backlogStart < parseNumber(field("second_repl_offset"));
    return received ? field("master_replid2") : "";
  }

  /** Whether the version is at least the given one. */
  boolean isAtLeast(int major, int minor) {
    Matcher matcher = VERSION.matcher(version);
    if (!matcher.matches()) {
      return false;
    }
    int actualMajor = Integer.parseInt(matcher.group(1));
    return actualMajor > major
        || (actualMajor == major && Integer.parseInt(matcher.group(2)) >= minor);
  }

  /** Whether to use sharded pub/sub, which a Cluster supports from Redis 7. */
  public boolean usesShardedPubSub() {
    return mode.equals("cluster") && isAtLeast(7, 0);
  }

  /** Whether {@link #identity} can be trusted to change with the process and its data. */
  public boolean reportsIdentity() {
    return !runId.isEmpty() && !replicationId.isEmpty();
  }

  /** Whether {@link #startMillis} is known. */
  public boolean reportsStart() {
    return !field("uptime_in_seconds").isEmpty() && startMillis() > 0;
  }

  /** Returns the position in the replication stream that follows the server's last write. */
  public long replicationOffset() {
    return parseNumber(field("master_repl_offset"));
  }

  /** Counts the replicas that have acknowledged the stream up to an offset. */
  public long replicasAt(long offset) {
    return fields.entrySet().stream()
        .filter(ServerInfo::isOnlineReplica)
        .map(replica -> REPLICA_OFFSET.matcher(replica.getValue()))
        .filter(found -> found.find() && parseNumber(found.group(1)) >= offset)
        .count();
  }

  /** Returns a time on the server's clock that is one to two seconds before the process started. */
  public long startMillis() {
    return (parseNumber(field("server_time_usec")) / 1_000_000 - uptimeSeconds - 1) * 1_000;
  }

  /** Whether it may evict keys that have a TTL. An unknown policy or limit counts as evicting. */
  boolean mayEvict() {
    return evictionPolicy.isEmpty() || !(unlimitedMemory || evictionPolicy.equals("noeviction"));
  }

  /** Whether it may also evict keys that have no TTL. */
  boolean mayEvictPersistentKeys() {
    return mayEvict() && !evictionPolicy.startsWith("volatile-");
  }
}
