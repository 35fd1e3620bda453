package dev.holdfast.testing.server;

import dev.holdfast.testing.process.Polling;
import dev.holdfast.testing.proxy.Direction;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** A primary with two replicas, monitored by three sentinels, all on free loopback ports. */
public final class RedisSentinel implements AutoCloseable {

  /** The name under which the sentinels monitor the primary. */
  public static final String MASTER = "main";

  private static final String HOSTNAME = "localhost";
  private static final int REPLICAS = 2;
  private static final int SENTINELS = 3;
  private static final Duration READY_TIMEOUT = Duration.ofSeconds(60);

  private final Builder builder;
  private final List<RedisServer> servers = new ArrayList<>();
  private final List<RedisServer> sentinels = new ArrayList<>();
  private @Nullable ProxiedPort firstPrimaryPort;

  private RedisSentinel(Builder builder) {
    this.builder = builder;
  }

  /** Configures and starts a group. */
  public static final class Builder {

    private Consumer<RedisServerOptions.Builder> servers = server -> {};
    private @Nullable String sentinelPassword;
    private boolean announceHostnames;
    private boolean proxied;
    private Duration downAfter = Duration.ofSeconds(1);

    private Builder() {}

    /**
     * Customizes every server. The default version is {@link RedisVersion#DISTRIBUTION}. The
     * version and certificates also apply to the sentinels.
     *
     * @param options for example {@code server -> server.password("secret")}
     */
    public Builder servers(Consumer<RedisServerOptions.Builder> options) {
      this.servers = servers.andThen(options);
      return this;
    }

    /** Sets the password of the sentinels' default user, which must not contain spaces. */
    public Builder sentinelPassword(String password) {
      this.sentinelPassword = password;
      return this;
    }

    /** Makes servers and sentinels announce {@code localhost} instead of their IP address. */
    public Builder announceHostnames() {
      this.announceHostnames = true;
      return this;
    }

    /**
     * Sets how long a server may be unresponsive before sentinels consider it down. Default: 1 s.
     *
     * @param timeout at least a second, or a busy machine causes false failovers
     */
    public Builder downAfter(Duration timeout) {
      this.downAfter = timeout;
      return this;
    }

    /**
     * Makes replicas, sentinels and clients reach the first primary through a proxy, which enables
     * {@link RedisSentinel#stallReplication} and {@link RedisSentinel#isolateFirstPrimary}. Not for
     * TLS.
     */
    public Builder proxied() {
      this.proxied = true;
      return this;
    }

    /**
     * Starts all processes, and waits until the sentinels have discovered each other and the
     * replicas.
     */
    public RedisSentinel start() {
      RedisSentinel group = new RedisSentinel(this);
      try {
        group.startServers();
        return group;
      } catch (RuntimeException | Error failure) {
        group.close();
        throw failure;
      }
    }
  }

  public static Builder builder() {
    return new Builder();
  }

  private void startServers() {
    RedisServerOptions.Builder first = serverOptions();
    if (builder.proxied) {
      firstPrimaryPort = ProxiedPort.free();
      first
          .port(firstPrimaryPort.port())
          .config("replica-announce-port " + firstPrimaryPort.proxy().port());
    }
    RedisServer primary = first.start();
    primary.undoFirstUse();
    servers.add(primary);
    for (int i = 0; i < REPLICAS; i++) {
      servers.add(
          serverOptions()
              .config("replicaof " + primary.host() + " " + announcedPort(primary))
              .start());
    }
    for (int i = 0; i < SENTINELS; i++) {
      sentinels.add(sentinelOptions(primary).start());
    }
    sentinels.forEach(RedisSentinel::shortenInfoPeriod);
    awaitHealthy();
  }

  /**
   * Reduces a sentinel's polling interval from the default of ten seconds, if its version allows
   * it.
   */
  private static void shortenInfoPeriod(RedisServer sentinel) {
    try (RawRedis raw = sentinel.raw()) {
      raw.command("SENTINEL", "DEBUG", "info-period", "500");
    } catch (RedisErrorException tooOld) {
      // Redis 6.2 keeps the default period.
    }
  }

  private RedisServerOptions.Builder serverOptions() {
    RedisServerOptions.Builder server =
        RedisServer.builder()
            .version(RedisVersion.DISTRIBUTION)
            .config("repl-diskless-sync-delay 0");
    if (builder.announceHostnames) {
      server.config("replica-announce-ip " + HOSTNAME);
    }
    builder.servers.accept(server);
    return server;
  }

  private RedisServerOptions.Builder sentinelOptions(RedisServer primary) {
    RedisServerOptions.Builder sentinel = primary.sentinelBuilder();
    if (builder.announceHostnames) {
      sentinel
          .config("sentinel resolve-hostnames yes")
          .config("sentinel announce-hostnames yes")
          .config("sentinel announce-ip " + HOSTNAME);
    }
    sentinel
        .config(
            "sentinel monitor %s %s %d %d"
                .formatted(MASTER, host(primary), announcedPort(primary), SENTINELS / 2 + 1))
        .config("sentinel down-after-milliseconds " + MASTER + " " + builder.downAfter.toMillis())
        .config("sentinel failover-timeout " + MASTER + " 2000")
        .config("sentinel parallel-syncs " + MASTER + " " + REPLICAS);
    primary
        .password()
        .ifPresent(password -> sentinel.config("sentinel auth-pass " + MASTER + " " + password));
    if (builder.sentinelPassword != null) {
      sentinel
          .password(builder.sentinelPassword)
          .config("sentinel sentinel-pass " + builder.sentinelPassword);
    }
    return sentinel;
  }

  private int announcedPort(RedisServer server) {
    return firstPrimaryPort != null && firstPrimaryPort.port() == server.port()
        ? firstPrimaryPort.proxy().port()
        : server.port();
  }

  private String host(RedisServer server) {
    return builder.announceHostnames ? HOSTNAME : server.host();
  }

  /**
   * Waits until the sentinels have discovered each other and all replicas, they agree on the
   * primary, and the replicas are in sync.
   */
  public void awaitHealthy() {
    Polling.until(READY_TIMEOUT, this::isHealthy, this::describeState);
  }

  /** Whether {@link #awaitHealthy} would return immediately. */
  public boolean isHealthy() {
    List<Map<String, String>> primaryInfos =
        sentinels.stream().map(RedisSentinel::primaryInfo).toList();
    boolean allDiscovered =
        primaryInfos.stream()
            .allMatch(primaryInfo ->
                primaryInfo.getOrDefault("flags", "").equals("master")
                    && primaryInfo
                        .getOrDefault("num-other-sentinels", "")
                        .equals(Integer.toString(SENTINELS - 1))
                    && primaryInfo
                        .getOrDefault("num-slaves", "")
                        .equals(Integer.toString(REPLICAS)));
    long distinctPrimaryPorts =
        primaryInfos.stream().map(primaryInfo -> primaryInfo.get("port")).distinct().count();
    if (!allDiscovered || distinctPrimaryPorts != 1) {
      return false;
    }
    try (RawRedis raw = primary().raw()) {
      Map<String, String> info = raw.info("replication");
      return info.getOrDefault("role", "").equals("master")
          && info.getOrDefault("connected_slaves", "").equals(Integer.toString(REPLICAS))
          && info.entrySet().stream()
              .filter(field -> field.getKey().matches("slave\\d+"))
              .allMatch(field -> field.getValue().contains("state=online"));
    }
  }

  private String describeState() {
    return "the sentinels to agree:\n"
        + sentinels.stream().map(RedisServer::logTail).collect(Collectors.joining("\n\n"));
  }

  private static Map<String, String> primaryInfo(RedisServer sentinel) {
    try (RawRedis raw = sentinel.raw()) {
      List<?> fields =
          (List<?>) Optional.ofNullable(raw.command("SENTINEL", "MASTER", MASTER)).get();
      return IntStream.range(0, fields.size() / 2)
          .boxed()
          .collect(
              Collectors.toMap(
                  i -> fields.get(2 * i).toString(), i -> fields.get(2 * i + 1).toString()));
    }
  }

  /**
   * The {@code redis-sentinel://} or {@code rediss-sentinel://} address. It includes the servers'
   * password but not the sentinels'.
   */
  public String uri() {
    String hosts =
        sentinels.stream()
            .map(sentinel -> host(sentinel) + ":" + sentinel.port())
            .collect(Collectors.joining(","));
    return servers.get(0).uri("-sentinel", hosts + "/" + MASTER);
  }

  /** The current primary, according to a running sentinel. */
  public RedisServer primary() {
    RedisServer running = sentinels.stream().filter(RedisServer::isAlive).findFirst().orElseThrow();
    try (RawRedis raw = running.raw()) {
      List<?> address =
          (List<?>)
              Optional.ofNullable(raw.command("SENTINEL", "GET-MASTER-ADDR-BY-NAME", MASTER)).get();
      int port = Integer.parseInt(address.get(1).toString());
      return servers.stream()
          .filter(server -> announcedPort(server) == port)
          .findFirst()
          .orElseThrow();
    }
  }

  /** The primary and its replicas, in no particular order. */
  public List<RedisServer> servers() {
    return List.copyOf(servers);
  }

  /** All servers except the current primary. */
  public List<RedisServer> replicas() {
    RedisServer primary = primary();
    return servers.stream().filter(server -> server != primary).toList();
  }

  public List<RedisServer> sentinels() {
    return List.copyOf(sentinels);
  }

  /** Triggers a failover, waits until the sentinels report the new primary, and returns it. */
  public RedisServer failOver() {
    RedisServer previous = primary();
    try (RawRedis raw = sentinels.get(0).raw()) {
      Polling.until(READY_TIMEOUT, () -> tryStartFailover(raw), this::describeState);
    }
    return awaitNewPrimary(previous);
  }

  /**
   * Returns false while the sentinel has no eligible replica, for example just after one was
   * paused.
   */
  private static boolean tryStartFailover(RawRedis sentinel) {
    try {
      sentinel.command("SENTINEL", "FAILOVER", MASTER);
      return true;
    } catch (RedisErrorException refused) {
      if (String.valueOf(refused.getMessage()).startsWith("NOGOODSLAVE")) {
        return false;
      }
      throw refused;
    }
  }

  /** Waits until the sentinels report a primary other than the previous one, and returns it. */
  public RedisServer awaitNewPrimary(RedisServer previous) {
    Supplier<String> description = () -> "another primary: " + describeState();
    Polling.until(READY_TIMEOUT, () -> primary() != previous, description);
    return primary();
  }

  /** Silently stops the replication from the first primary to a replica. */
  public void stallReplication(RedisServer replica) {
    proxiedPort().stallReplica(replica);
  }

  /** Silently cuts the first primary off from replicas and sentinels. Clients still reach it. */
  public void isolateFirstPrimary() {
    servers.stream().skip(1).forEach(this::stallReplication);
    // A sentinel begins by naming its connection.
    proxiedPort().proxy().blackHoleClients("sentinel-");
  }

  /** Slows the first primary's links to its replicas, the sentinels and its clients. */
  public void delayFirstPrimary(Duration eachWay) {
    for (Direction direction : Direction.values()) {
      proxiedPort().proxy().delay(direction, eachWay);
    }
  }

  private ProxiedPort proxiedPort() {
    if (firstPrimaryPort == null) {
      throw new IllegalStateException("The group was started without proxied()");
    }
    return firstPrimaryPort;
  }

  /** Kills all sentinels and servers. */
  @Override
  public void close() {
    sentinels.forEach(RedisServer::close);
    servers.forEach(RedisServer::close);
    if (firstPrimaryPort != null) {
      firstPrimaryPort.close();
    }
  }
}
