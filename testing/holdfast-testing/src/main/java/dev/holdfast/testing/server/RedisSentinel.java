package dev.holdfast.testing.server;

import dev.holdfast.testing.process.Polling;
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

/**
 * A primary with two replicas, watched by three sentinels, all on free ports of the loopback
 * interface.
 */
public final class RedisSentinel implements AutoCloseable {

  /** The name by which the sentinels know the primary. */
  public static final String MASTER = "main";

  private static final String HOSTNAME = "localhost";
  private static final int REPLICAS = 2;
  private static final int SENTINELS = 3;
  private static final Duration READY_TIMEOUT = Duration.ofSeconds(60);

  private final Builder builder;
  private final List<RedisServer> servers = new ArrayList<>();
  private final List<RedisServer> sentinels = new ArrayList<>();

  private RedisSentinel(Builder builder) {
    this.builder = builder;
  }

  /** Collects options; {@link #start} ends it. */
  public static final class Builder {

    private Consumer<RedisServerOptions.Builder> servers = server -> {};
    private @Nullable String sentinelPassword;
    private boolean announceHostnames;
    private Duration downAfter = Duration.ofSeconds(1);

    private Builder() {}

    /**
     * Says more about each server than that it is of {@link RedisVersion#DISTRIBUTION}. Version and
     * certificates are also those of the sentinels.
     *
     * @param options told to each of them, such as {@code server -> server.password("secret")}
     * @return this
     */
    public Builder servers(Consumer<RedisServerOptions.Builder> options) {
      this.servers = servers.andThen(options);
      return this;
    }

    /**
     * Sets the password of the sentinels' default user.
     *
     * @param password without spaces
     * @return this
     */
    public Builder sentinelPassword(String password) {
      this.sentinelPassword = password;
      return this;
    }

    /**
     * Lets servers and sentinels be known as {@code localhost} instead of by their address.
     *
     * @return this
     */
    public Builder announceHostnames() {
      this.announceHostnames = true;
      return this;
    }

    /**
     * How long a server is silent before sentinels take it for dead. Default: 1 s.
     *
     * @param timeout a second or more, else a busy machine looks dead
     * @return this
     */
    public Builder downAfter(Duration timeout) {
      this.downAfter = timeout;
      return this;
    }

    /**
     * Starts everything and waits until the sentinels know each other and the replicas.
     *
     * @return the running group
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

  /**
   * Begins to describe a group.
   *
   * @return a builder
   */
  public static Builder builder() {
    return new Builder();
  }

  private void startServers() {
    RedisServer primary = serverOptions().start();
    servers.add(primary);
    for (int i = 0; i < REPLICAS; i++) {
      servers.add(serverOptions().replicaOf(primary).start());
    }
    for (int i = 0; i < SENTINELS; i++) {
      sentinels.add(sentinelOptions(primary).start());
    }
    sentinels.forEach(RedisSentinel::shortenInfoPeriod);
    awaitHealthy();
  }

  /** Lets a sentinel look at its servers more often than every ten seconds, if it knows how to. */
  private static void shortenInfoPeriod(RedisServer sentinel) {
    try (RawRedis raw = sentinel.raw()) {
      raw.command("SENTINEL", "DEBUG", "info-period", "500");
    } catch (RedisErrorException tooOld) {
      // Redis 6.2 takes its time.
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
                .formatted(MASTER, host(primary), primary.port(), SENTINELS / 2 + 1))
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

  private String host(RedisServer server) {
    return builder.announceHostnames ? HOSTNAME : server.host();
  }

  /** Waits until every sentinel sees all others and all replicas, in sync with one primary. */
  public void awaitHealthy() {
    Polling.until(READY_TIMEOUT, this::isHealthy, this::describeState);
  }

  /** Whether {@link #awaitHealthy} would return at once. */
  public boolean isHealthy() {
    List<Map<String, String>> views = sentinels.stream().map(RedisSentinel::primaryInfo).toList();
    boolean known =
        views.stream()
            .allMatch(
                view ->
                    view.getOrDefault("flags", "").equals("master")
                        && view.getOrDefault("num-other-sentinels", "")
                            .equals(Integer.toString(SENTINELS - 1))
                        && view.getOrDefault("num-slaves", "").equals(Integer.toString(REPLICAS)));
    long ports = views.stream().map(view -> view.get("port")).distinct().count();
    if (!known || ports != 1) {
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
   * The address for clients.
   *
   * @return {@code redis-sentinel://} or {@code rediss-sentinel://}, with the password of the
   *     servers, and without that of the sentinels
   */
  public String uri() {
    String hosts =
        sentinels.stream()
            .map(sentinel -> host(sentinel) + ":" + sentinel.port())
            .collect(Collectors.joining(","));
    return servers.get(0).uri("-sentinel", hosts + "/" + MASTER);
  }

  /**
   * The primary, as a living sentinel names it.
   *
   * @return the server
   */
  public RedisServer primary() {
    RedisServer running = sentinels.stream().filter(RedisServer::isAlive).findFirst().orElseThrow();
    try (RawRedis raw = running.raw()) {
      List<?> address =
          (List<?>)
              Optional.ofNullable(raw.command("SENTINEL", "GET-MASTER-ADDR-BY-NAME", MASTER)).get();
      int port = Integer.parseInt(address.get(1).toString());
      return servers.stream().filter(server -> server.port() == port).findFirst().orElseThrow();
    }
  }

  /**
   * All servers that keep data.
   *
   * @return the primary and its replicas, in no order
   */
  public List<RedisServer> servers() {
    return List.copyOf(servers);
  }

  /**
   * The replicas of the present primary.
   *
   * @return the other servers
   */
  public List<RedisServer> replicas() {
    RedisServer primary = primary();
    return servers.stream().filter(server -> server != primary).toList();
  }

  /**
   * The sentinels.
   *
   * @return all of them
   */
  public List<RedisServer> sentinels() {
    return List.copyOf(sentinels);
  }

  /**
   * Lets the sentinels make another server the primary, and waits until they name it.
   *
   * @return the new primary
   */
  public RedisServer failOver() {
    RedisServer previous = primary();
    try (RawRedis raw = sentinels.get(0).raw()) {
      Polling.until(READY_TIMEOUT, () -> tryStartFailover(raw), this::describeState);
    }
    return awaitNewPrimary(previous);
  }

  /** False while the sentinel waits to hear from a replica again, one that was paused say. */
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

  /**
   * Waits until the sentinels name another primary.
   *
   * @param previous the former one
   * @return the new one
   */
  public RedisServer awaitNewPrimary(RedisServer previous) {
    Supplier<String> description = () -> "another primary: " + describeState();
    Polling.until(READY_TIMEOUT, () -> primary() != previous, description);
    return primary();
  }

  /** Kills everything. */
  @Override
  public void close() {
    sentinels.forEach(RedisServer::close);
    servers.forEach(RedisServer::close);
  }
}
