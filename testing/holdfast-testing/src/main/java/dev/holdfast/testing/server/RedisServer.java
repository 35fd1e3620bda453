package dev.holdfast.testing.server;

import dev.holdfast.testing.process.Polling;
import dev.holdfast.testing.process.ServerProcess;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/**
 * A real redis-server on a free loopback port, with its own folder.
 *
 * <p>It is killed when this JVM exits. Only one thread at a time may start, stop or restart it.
 */
public final class RedisServer implements AutoCloseable {

  private static final String HOST = "127.0.0.1";
  private static final String ROSTER = "{hf:0}:g";
  private static final Duration READY_TIMEOUT = Duration.ofSeconds(60);
  private static final Duration STOP_TIMEOUT = Duration.ofSeconds(60);
  private static final int BIND_ATTEMPTS_MAX = 10;

  private final RedisServerOptions options;
  private final RedisFolder folder;
  private final @Nullable SteppableClock clock;
  private int port;
  private ServerProcess process;

  private RedisServer(RedisServerOptions options) throws IOException {
    this.options = options;
    this.folder = RedisFolder.create();
    this.clock = options.steppableClock ? new SteppableClock(folder.path()) : null;
    this.port = options.port == null ? Ports.free() : options.port;
    this.process = launch();
  }

  /** Starts Redis 6.2 without a password or persistence. */
  public static RedisServer start() {
    return builder().start();
  }

  /** Starts the given version without a password or persistence. */
  public static RedisServer start(RedisVersion version) {
    return builder().version(version).start();
  }

  public static RedisServerOptions.Builder builder() {
    return new RedisServerOptions.Builder();
  }

  /** Returns a builder for a sentinel with this server's version and certificates. */
  RedisServerOptions.Builder sentinelBuilder() {
    return new RedisServerOptions.Builder().sentinelFor(options);
  }

  static RedisServer start(RedisServerOptions options) {
    RedisServer server;
    try {
      server = new RedisServer(options);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    try {
      server.awaitFirstStart();
      if (!options.firstStart) {
        server.recordFirstUse();
      }
      return server;
    } catch (IOException e) {
      server.close();
      throw new UncheckedIOException(e);
    } catch (RuntimeException | Error e) {
      server.close();
      throw e;
    }
  }

  /**
   * Retries on another port if another process has bound this one since it was chosen. Any other
   * failure is an error.
   */
  private void awaitFirstStart() throws IOException {
    for (int attempt = 1; !awaitReady(); attempt++) {
      if (attempt == BIND_ATTEMPTS_MAX
          || options.port != null
          || !process.logTail().contains("Address already in use")) {
        throw new IllegalStateException("The server did not start:\n" + process.logTail());
      }
      port = Ports.free();
      process = launch();
    }
  }

  /** Saves each test the pause of up to 3 s after a first start. */
  private void recordFirstUse() {
    try (RawRedis redis = raw()) {
      Map<String, String> info = redis.info("default");
      String mode = info.getOrDefault("redis_mode", info.get("server_mode"));
      if ("standalone".equals(mode) && "master".equals(info.get("role"))) {
        redis.command(
            "HSET", ROSTER, "#", "?" + info.get("run_id") + " " + info.get("master_replid"));
      }
    } catch (RedisErrorException refusesWrites) {
      // The test has configured that, and waits for the pause if it lifts the restriction.
    }
  }

  /** The first replica changes the replication id, which a client must record instead. */
  void undoFirstUse() {
    try (RawRedis redis = raw()) {
      if (redis.command("GET", "{hf:0}:v") == null && redis.command("HGET", ROSTER, "#") != null) {
        redis.command("DEL", ROSTER);
      }
    }
  }

  private ServerProcess launch() throws IOException {
    Path config = folder.writeConfig(options, port);
    List<String> command = new ArrayList<>();
    command.add(options.executable.toString());
    command.add(config.toString());
    if (options.sentinel) {
      command.add("--sentinel");
    }
    List<String> fullCommand = clock == null ? command : clock.wrap(command);
    return ServerProcess.start("redis-" + port, fullCommand, folder.path());
  }

  private boolean awaitReady() {
    return process.awaitReady(READY_TIMEOUT, this::respondsWithOwnPid);
  }

  /** The pid distinguishes this server from another one that bound the port first. */
  private boolean respondsWithOwnPid() throws IOException {
    try (RawRedis redis = connect()) {
      redis.command("PING");
      long pid = Long.parseLong(redis.info("server").getOrDefault("process_id", "0"));
      return pid == process.child().pid();
    } catch (RedisErrorException | UncheckedIOException e) {
      return false;
    }
  }

  /** The IPv4 address to connect to. */
  public String host() {
    return HOST;
  }

  /** The port, which stays the same across restarts. */
  public int port() {
    return port;
  }

  /**
   * The {@code redis://} or {@code rediss://} address, with the default user's password if it has
   * one.
   */
  public String uri() {
    return uri("", HOST + ":" + port);
  }

  /**
   * Builds an address with this server's TLS setting and password. {@code topology} is the scheme
   * suffix, such as {@code -cluster}.
   */
  String uri(String topology, String hosts) {
    String scheme = options.certificates == null ? "redis" : "rediss";
    String login = password().map(secret -> ":" + secret + "@").orElse("");
    return scheme + topology + "://" + login + hosts;
  }

  /** The default user's password, if any. */
  public Optional<String> password() {
    return Optional.ofNullable(options.password);
  }

  /** Opens a direct connection with all permissions, which the caller closes. */
  public RawRedis raw() {
    try {
      return connect();
    } catch (IOException e) {
      throw new UncheckedIOException("No connection to the server on port " + port, e);
    }
  }

  private RawRedis connect() throws IOException {
    SSLContext tls = options.certificates == null ? null : options.certificates.clientContext();
    RawRedis redis = RawRedis.connect(HOST, port, tls);
    try {
      if (!options.users.isEmpty()) {
        redis.command("AUTH", RedisFolder.HARNESS_USER, RedisFolder.HARNESS_PASSWORD);
      } else if (options.password != null) {
        redis.command("AUTH", options.password);
      }
      return redis;
    } catch (RuntimeException e) {
      redis.close();
      throw e;
    }
  }

  /** Waits until the given number of replicas are connected and in sync. */
  public void awaitReplicas(int count) {
    Polling.until(READY_TIMEOUT, () -> onlineReplicaCount() == count, () -> count + " replicas");
  }

  private long onlineReplicaCount() {
    try (RawRedis redis = raw()) {
      return redis.info("replication").entrySet().stream()
          .filter(field -> field.getKey().matches("slave\\d+"))
          .filter(field -> field.getValue().contains("state=online"))
          .count();
    }
  }

  /** Pauses the process (SIGSTOP); connections stay open but receive no replies. */
  public void pause() {
    process.child().pause();
  }

  /** Resumes a paused server (SIGCONT). */
  public void resume() {
    process.child().resume();
  }

  /**
   * Makes the running server's wall clock jump. The offset persists across restarts.
   *
   * @param offset negative to set the clock back
   */
  public void stepClock(Duration offset) {
    if (clock == null) {
      throw new IllegalStateException("The server was started without a steppable clock");
    }
    clock.step(offset);
  }

  /** Kills the server (SIGKILL). Data that was not persisted is lost. */
  public void kill() {
    process.child().kill();
  }

  /** Shuts the server down gracefully, saving its data, and waits for it to exit. */
  public void shutDown() {
    try (RawRedis redis = raw()) {
      // SAVE writes the data even where no automatic saving is configured.
      redis.send("SHUTDOWN", "SAVE");
      process.child().awaitExit(STOP_TIMEOUT);
    }
  }

  /**
   * Restarts the server on the same port and keeps its data. A running server is shut down first.
   * After {@link #kill}, only persisted data survives.
   */
  public void restartWithData() {
    if (process.child().isAlive()) {
      shutDown();
    }
    relaunch();
  }

  /** Restarts the server on the same port without data. A running server is killed first. */
  public void restartWithoutData() {
    kill();
    try {
      folder.deleteData();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    relaunch();
  }

  private void relaunch() {
    try {
      process = launch();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    if (!awaitReady()) {
      throw new IllegalStateException("The server did not restart:\n" + process.logTail());
    }
  }

  /** Whether the process has not exited; a paused server is alive. */
  public boolean isAlive() {
    return process.child().isAlive();
  }

  /** The last lines of the server's log. */
  public String logTail() {
    return process.logTail();
  }

  /** Kills the server and deletes its folder. */
  @Override
  public void close() {
    process.close();
    try {
      folder.delete();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
