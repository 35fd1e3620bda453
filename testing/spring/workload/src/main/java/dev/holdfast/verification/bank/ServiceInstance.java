package dev.holdfast.verification.bank;

import dev.holdfast.spi.DurationText;
import dev.holdfast.testing.process.ChildJvm;
import dev.holdfast.testing.process.LineProcess;
import dev.holdfast.testing.proxy.TcpProxy;
import dev.holdfast.testing.server.RedisServer;
import dev.holdfast.verification.bank.service.BankApplication;
import dev.holdfast.verification.bank.service.Breakpoint;
import dev.holdfast.verification.bank.service.BreakpointDriver;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * One process of the bank service under test, with its own fault-injecting TCP proxies to the lock
 * store and to the database.
 */
final class ServiceInstance implements AutoCloseable {

  /** How long a transfer waits for each of its locks. */
  static final Duration LOCK_WAIT = Duration.ofSeconds(1);

  private static final Duration START_TIMEOUT = Duration.ofMinutes(3);

  final int index;
  final TcpProxy storeProxy;
  final TcpProxy databaseProxy;

  private final ChildJvm jvm;
  private LineProcess process;

  /** Zero while the process is down. Read by the client threads. */
  private volatile int port;

  /**
   * Starts the process; see {@link #awaitReady}. If {@code redis} is null, the database is the lock
   * store.
   */
  ServiceInstance(
      int index, BankOptions options, @Nullable RedisServer redis, String jdbcUrl, Path logs) {
    this.index = index;
    URI server = URI.create(jdbcUrl.substring("jdbc:".length()));
    storeProxy =
        redis == null
            ? TcpProxy.ofBytes(server.getHost(), server.getPort())
            : TcpProxy.to(redis.host(), redis.port());
    databaseProxy = TcpProxy.ofBytes(server.getHost(), server.getPort());

    Map<String, String> properties = new LinkedHashMap<>();
    properties.put("server.address", "127.0.0.1");
    properties.put("server.port", "0");
    properties.put("logging.file.name", logs.resolve("instance-" + index + ".log").toString());
    properties.put("logging.threshold.console", "OFF");
    properties.put(
        "spring.datasource.url",
        jdbcUrl.replace(":" + server.getPort(), ":" + databaseProxy.port()));
    properties.put("spring.datasource.driver-class-name", BreakpointDriver.class.getName());
    properties.put(
        "holdfast.url",
        redis == null
            ? jdbcUrl.replace(":" + server.getPort(), ":" + storeProxy.port())
            : "redis://" + storeProxy.host() + ":" + storeProxy.port());
    properties.put("holdfast.jdbc.initialize-schema", "always");
    properties.put("holdfast.session.ttl", DurationText.of(options.ttl));
    properties.put("holdfast.default-wait", DurationText.of(LOCK_WAIT));
    if (options.idleTimeout != null) {
      properties.put("holdfast.fencing.idle-timeout", DurationText.of(options.idleTimeout));
    }
    if (options.unfenced) {
      properties.put("spring.profiles.active", options.profile());
    }
    properties.putAll(options.properties);
    String[] arguments =
        properties.entrySet().stream()
            .map(property -> "--" + property.getKey() + "=" + property.getValue())
            .toArray(String[]::new);
    jvm = ChildJvm.of(BankApplication.class, arguments).options("-Xms128m", "-Xmx256m");
    process = jvm.start();
  }

  void awaitReady() {
    String line = process.await(BankApplication.READY, START_TIMEOUT);
    port = Integer.parseInt(line.substring(BankApplication.READY.length()));
  }

  /**
   * Returns the URI of {@code path} on this instance. Empty while the process is down, because
   * another program may have taken its port.
   */
  Optional<URI> uri(String path) {
    int current = port;
    return current == 0
        ? Optional.empty()
        : Optional.of(URI.create("http://127.0.0.1:" + current + path));
  }

  boolean isAtBreakpoint(long transferId) {
    return process.lines().contains(Breakpoint.reachedLine(transferId));
  }

  /**
   * Lets the transfers with ids up to the given one continue from their breakpoints. In a paused
   * process, this takes effect when the process is resumed.
   */
  void resumeTransfersUpTo(long transferId) {
    process.send(Long.toString(transferId));
  }

  void pause() {
    process.pause();
  }

  void resume() {
    process.resume();
  }

  void kill() {
    port = 0;
    process.close();
  }

  void restart() {
    process = jvm.start();
    awaitReady();
  }

  @Override
  public void close() {
    try (storeProxy;
        databaseProxy) {
      kill();
    }
  }

  @Override
  public String toString() {
    return "instance " + index;
  }
}
