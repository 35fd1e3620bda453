package dev.holdfast.testing.server;

import dev.holdfast.testing.process.Polling;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** A Redis Cluster on free loopback ports: three primaries, by default with one replica each. */
public final class RedisCluster implements AutoCloseable {

  private static final String HOSTNAME = "localhost";
  private static final int PRIMARIES = 3;
  private static final int SLOTS = 16_384;
  private static final int BUS_PORT_OFFSET = 10_000;
  private static final Duration READY_TIMEOUT = Duration.ofSeconds(60);

  private final Builder builder;
  private final List<RedisServer> servers = new ArrayList<>();

  // By the server's own port; empty unless the cluster is proxied.
  private final Map<Integer, ProxiedPort> dataPorts = new HashMap<>();
  private final Map<Integer, ProxiedPort> busPorts = new HashMap<>();

  private RedisCluster(Builder builder) {
    this.builder = builder;
  }

  /** Configures and starts a cluster. */
  public static final class Builder {

    private Consumer<RedisServerOptions.Builder> servers = server -> {};
    private boolean announceHostnames;
    private boolean proxied;
    private Duration nodeTimeout = Duration.ofSeconds(5);
    private int replicas = 1;

    private Builder() {}

    /**
     * Customizes every server. The default version is {@link RedisVersion#DISTRIBUTION}.
     *
     * @param options for example {@code server -> server.password("secret")}
     */
    public Builder servers(Consumer<RedisServerOptions.Builder> options) {
      this.servers = servers.andThen(options);
      return this;
    }

    /**
     * Makes the servers announce {@code localhost} instead of their IP address. Requires Redis 7.
     */
    public Builder announceHostnames() {
      this.announceHostnames = true;
      return this;
    }

    /**
     * Sets how long a server may be unresponsive before it is considered failed. Default: 5 s.
     *
     * @param timeout at least a second, or a busy machine causes false failovers
     */
    public Builder nodeTimeout(Duration timeout) {
      this.nodeTimeout = timeout;
      return this;
    }

    /** Sets the number of replicas per primary. Default: 1. */
    public Builder replicas(int perPrimary) {
      this.replicas = perPrimary;
      return this;
    }

    /**
     * Makes peers and clients reach every server through proxies, which enables {@link
     * RedisCluster#stallReplication} and {@link RedisCluster#isolate}. Not for TLS.
     */
    public Builder proxied() {
      this.proxied = true;
      return this;
    }

    /** Starts the servers, and waits until all slots are served and all replicas are in sync. */
    public RedisCluster start() {
      RedisCluster cluster = new RedisCluster(this);
      try {
        cluster.startServers();
        return cluster;
      } catch (RuntimeException | Error failure) {
        cluster.close();
        throw failure;
      }
    }
  }

  public static Builder builder() {
    return new Builder();
  }

  private void startServers() {
    int count = PRIMARIES * (1 + builder.replicas);
    for (int i = 0; i < count; i++) {
      servers.add(serverOptions().start());
    }
    for (int i = 0; i < PRIMARIES; i++) {
      addSlots(servers.get(i), i);
    }
    // Sends CLUSTER MEET for every pair of servers, because discovery by gossip would take seconds.
    for (int i = 0; i < count; i++) {
      for (int j = i + 1; j < count; j++) {
        meet(servers.get(i), servers.get(j));
      }
    }
    Polling.until(
        READY_TIMEOUT, () -> servers.stream().allMatch(this::knowsAllNodes), this::describeState);
    for (int i = PRIMARIES; i < count; i++) {
      String primary = id(servers.get(i % PRIMARIES));
      run(servers.get(i), "CLUSTER", "REPLICATE", primary);
    }
    awaitHealthy();
  }

  private RedisServerOptions.Builder serverOptions() {
    RedisServerOptions.Builder server =
        RedisServer.builder()
            .version(RedisVersion.DISTRIBUTION)
            .config("cluster-enabled yes")
            .config("cluster-config-file nodes.conf")
            .config("cluster-node-timeout " + builder.nodeTimeout.toMillis())
            .config("cluster-replica-validity-factor 0")
            .config("repl-diskless-sync-delay 0");
    if (builder.announceHostnames) {
      server
          .config("cluster-announce-hostname " + HOSTNAME)
          .config("cluster-preferred-endpoint-type hostname");
    }
    if (builder.proxied) {
      announceProxies(server);
    }
    builder.servers.accept(server);
    return server;
  }

  private void announceProxies(RedisServerOptions.Builder server) {
    ProxiedPort data = ProxiedPort.free();
    dataPorts.put(data.port(), data);
    ProxiedPort bus = ProxiedPort.of(data.port() + BUS_PORT_OFFSET);
    busPorts.put(data.port(), bus);
    server
        .port(data.port())
        .config("cluster-announce-port " + data.proxy().port())
        .config("cluster-announce-bus-port " + bus.proxy().port());
  }

  private int announcedPort(RedisServer server) {
    return builder.proxied ? proxied(dataPorts, server).proxy().port() : server.port();
  }

  private static ProxiedPort proxied(Map<Integer, ProxiedPort> ports, RedisServer server) {
    ProxiedPort port = ports.get(server.port());
    if (port == null) {
      throw new IllegalStateException("The cluster was started without proxied()");
    }
    return port;
  }

  private static void addSlots(RedisServer server, int index) {
    List<String> args = new ArrayList<>(List.of("CLUSTER", "ADDSLOTS"));
    IntStream.range(SLOTS * index / PRIMARIES, SLOTS * (index + 1) / PRIMARIES)
        .mapToObj(Integer::toString)
        .forEach(args::add);
    run(server, args.toArray(String[]::new));
    run(server, "CLUSTER", "SET-CONFIG-EPOCH", Integer.toString(index + 1));
  }

  private void meet(RedisServer one, RedisServer other) {
    String port = Integer.toString(announcedPort(other));
    if (builder.proxied) {
      String busPort = Integer.toString(proxied(busPorts, other).proxy().port());
      run(one, "CLUSTER", "MEET", other.host(), port, busPort);
    } else {
      run(one, "CLUSTER", "MEET", other.host(), port);
    }
  }

  private boolean knowsAllNodes(RedisServer server) {
    String info = run(server, "CLUSTER", "INFO");
    return info.contains("cluster_state:ok")
        && info.contains("cluster_known_nodes:" + servers.size());
  }

  /** Waits until every server sees all slots served, each by a primary with its replicas. */
  public void awaitHealthy() {
    Polling.until(READY_TIMEOUT, this::isHealthy, this::describeState);
  }

  /** Whether {@link #awaitHealthy} would return immediately. */
  public boolean isHealthy() {
    return servers.stream()
        .allMatch(server -> knowsAllNodes(server) && reportsFullReplication(server));
  }

  private boolean reportsFullReplication(RedisServer server) {
    try (RawRedis raw = server.raw()) {
      var replication = raw.info("replication");
      boolean synced =
          replication.getOrDefault("role", "").equals("master")
              ? replication
                  .getOrDefault("connected_slaves", "")
                  .equals(Integer.toString(builder.replicas))
              : replication.getOrDefault("master_link_status", "").equals("up");
      // Each range lists its first slot, its last slot, its primary, and then its replicas.
      List<?> ranges = (List<?>) Optional.ofNullable(raw.command("CLUSTER", "SLOTS")).get();
      return synced
          && ranges.stream().allMatch(range -> ((List<?>) range).size() == 3 + builder.replicas);
    }
  }

  private String describeState() {
    return "the servers to agree:\n"
        + servers.stream()
            .filter(RedisServer::isAlive)
            .map(server -> run(server, "CLUSTER", "NODES"))
            .collect(Collectors.joining("\n"));
  }

  static String run(RedisServer server, String... args) {
    try (RawRedis raw = server.raw()) {
      return String.valueOf(raw.command(args));
    }
  }

  /** Returns a server's cluster node id. */
  public static String id(RedisServer server) {
    return run(server, "CLUSTER", "MYID");
  }

  /** The {@code redis-cluster://} or {@code rediss-cluster://} address, with three seed servers. */
  public String uri() {
    String hosts =
        servers.stream()
            .limit(PRIMARIES)
            .map(server ->
                (builder.announceHostnames ? HOSTNAME : server.host()) + ":" + server.port())
            .collect(Collectors.joining(","));
    return servers.get(0).uri("-cluster", hosts);
  }

  /** All primaries and replicas, in no particular order. */
  public List<RedisServer> servers() {
    return List.copyOf(servers);
  }

  /** The running servers that report themselves as primaries. */
  public List<RedisServer> primaries() {
    return servers.stream()
        .filter(RedisServer::isAlive)
        .filter(server -> run(server, "ROLE").startsWith("[master"))
        .toList();
  }

  /** The running primary that serves a key's slot; empty while there is none. */
  public Optional<RedisServer> primaryOf(String key) {
    return servers.stream()
        .filter(RedisServer::isAlive)
        .filter(server -> servesKey(server, key))
        .findFirst();
  }

  private static boolean servesKey(RedisServer server, String key) {
    try {
      run(server, "EXISTS", key);
      return run(server, "ROLE").startsWith("[master");
    } catch (RedisErrorException movedOrDown) {
      return false;
    }
  }

  /** The running replicas of a primary. */
  public List<RedisServer> replicasOf(RedisServer primary) {
    String port = Integer.toString(announcedPort(primary));
    return servers.stream()
        .filter(server -> server != primary && server.isAlive())
        .filter(server -> {
          try (RawRedis raw = server.raw()) {
            return port.equals(raw.info("replication").get("master_port"));
          }
        })
        .toList();
  }

  /** Promotes a replica by manual failover, and waits until it is the primary. */
  public void failOverTo(RedisServer replica) {
    run(replica, "CLUSTER", "FAILOVER");
    Polling.until(
        READY_TIMEOUT, () -> run(replica, "ROLE").startsWith("[master"), this::describeState);
  }

  /**
   * Prepares, but does not begin, the migration of a slot between two primaries.
   *
   * @param key any key in the slot
   */
  public SlotMigration slotMigration(String key, RedisServer from, RedisServer to) {
    return new SlotMigration(this, key, from, to);
  }

  /** Silently stops the replication from a primary to one of its replicas. */
  public void stallReplication(RedisServer primary, RedisServer replica) {
    proxied(dataPorts, primary).stallReplica(replica);
  }

  /** Silently cuts a primary off from all other servers. Clients still reach it. */
  public void isolate(RedisServer primary) {
    // Every message on the bus begins with the id of its sender.
    String id = id(primary);
    servers.forEach(server -> stallReplication(primary, server));
    proxied(busPorts, primary).proxy().blackHole();
    busPorts.values().forEach(bus -> bus.proxy().blackHoleClients(id));
  }

  /** Kills all servers. */
  @Override
  public void close() {
    servers.forEach(RedisServer::close);
    dataPorts.values().forEach(ProxiedPort::close);
    busPorts.values().forEach(ProxiedPort::close);
  }
}
