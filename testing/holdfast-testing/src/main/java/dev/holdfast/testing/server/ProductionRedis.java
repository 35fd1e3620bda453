package dev.holdfast.testing.server;

import dev.holdfast.testing.ManualPage;
import dev.holdfast.testing.process.LineProcess;
import dev.holdfast.testing.process.Polling;
import dev.holdfast.testing.process.ServerProcess;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Three Redis servers and three sentinels, configured by the scripts of the manual's production
 * page. Only hosts, ports and paths are replaced. Machine 0 has the first primary.
 */
public final class ProductionRedis implements AutoCloseable {
  private static final int MACHINES = 3;
  private static final String HOST = "127.0.0.1";
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  private final List<Integer> serverPorts = Stream.generate(Ports::free).limit(MACHINES).toList();
  private final List<Integer> sentinelPorts = Stream.generate(Ports::free).limit(MACHINES).toList();
  private final Map<Integer, ServerProcess> processByPort = new HashMap<>();
  private final ManualPage page;
  private final Path folder;
  private final String executable;

  private ProductionRedis(ManualPage page, Path folder, RedisVersion version) {
    this.page = page;
    this.folder = folder;
    this.executable = version.assumeAvailable().executable().orElseThrow().toString();
  }

  /** Starts all processes in an empty folder, and waits until a failover is possible. */
  public static ProductionRedis start(ManualPage page, Path folder, RedisVersion version)
      throws IOException {
    ProductionRedis redis = new ProductionRedis(page, folder, version);
    try {
      for (int machine = 0; machine < MACHINES; machine++) {
        redis.writeFiles(machine);
        redis.startServer(machine);
      }
      // A sentinel that starts earlier finds the replicas only after ten seconds.
      for (String replica : List.of("slave0", "slave1")) {
        redis.awaitInfo(redis.serverPorts.get(0), replica, state -> state.contains("state=online"));
      }
      for (int machine = 0; machine < MACHINES; machine++) {
        redis.startSentinel(machine);
      }
      for (int port : redis.sentinelPorts) {
        redis.awaitInfo(port, "master0", state -> state.endsWith("slaves=2,sentinels=3"));
      }
      return redis;
    } catch (IOException | RuntimeException | Error e) {
      redis.close();
      throw e;
    }
  }

  private Path home(int machine) {
    return folder.resolve("machine-" + machine);
  }

  private void writeFiles(int machine) throws IOException {
    String home = Files.createDirectory(home(machine)).toString();
    String blocks =
        page.block("Redis")
            + (machine == 0 ? "" : page.block("The replicas"))
            + page.block("The ACL")
            + page.block("The sentinels");
    String script =
        withLocalAddresses(blocks)
            .replace("port 6379", "port " + serverPorts.get(machine))
            .replace("port 26379", "port " + sentinelPorts.get(machine))
            .replace("/etc/redis", home)
            .replace("/var/lib/redis", home);
    ProcessBuilder builder = new ProcessBuilder("sh", "-ec", script);
    builder.environment().putAll(page.passwords());
    builder.environment().put("THIS_HOST", HOST);
    try (LineProcess shell = LineProcess.start("setup", builder)) {
      if (shell.awaitExit(TIMEOUT) != 0) {
        throw new IllegalStateException("The page's scripts failed: " + shell.errorLines());
      }
    }
  }

  /** Replaces the page's Redis addresses. Fails if any example address would remain. */
  public String withLocalAddresses(String block) {
    String text = block.replace("10.0.0.1 6379", HOST + " " + serverPorts.get(0));
    for (int i = 0; i < MACHINES; i++) {
      text = text.replace("10.0.0." + (i + 1) + ":26379", HOST + ":" + sentinelPorts.get(i));
    }
    if (text.contains("10.0.0.")) {
      throw new IllegalArgumentException("An example address remains in:\n" + text);
    }
    return text;
  }

  /** Starts a machine's Redis server, with the files that it last had. */
  public void startServer(int machine) throws IOException {
    launch(machine, serverPorts.get(machine), List.of(executable, "./redis.conf"));
    awaitInfo(serverPorts.get(machine), "loading", "0"::equals);
  }

  /** Restarts a machine's sentinel, with the file that it has rewritten. */
  public void restartSentinel(int machine) throws IOException {
    kill(sentinelPorts.get(machine));
    startSentinel(machine);
  }

  private void startSentinel(int machine) throws IOException {
    launch(
        machine, sentinelPorts.get(machine), List.of(executable, "./sentinel.conf", "--sentinel"));
  }

  private void launch(int machine, int port, List<String> command) throws IOException {
    ServerProcess process = ServerProcess.start("redis-" + port, command, home(machine));
    processByPort.put(port, process);
    ServerProcess.ReadyCheck listens =
        () -> {
          RawRedis.connect(HOST, port).close();
          return true;
        };
    if (!process.awaitReady(TIMEOUT, listens)) {
      throw new IllegalStateException("Redis did not start:\n" + process.logTail());
    }
  }

  /** Kills a machine's Redis server. */
  public void crash(int machine) {
    kill(serverPorts.get(machine));
  }

  private void kill(int port) {
    Objects.requireNonNull(processByPort.remove(port)).close();
  }

  /** Waits until a machine's server replicates from a primary. */
  public void awaitReplica(int machine) {
    awaitInfo(serverPorts.get(machine), "master_link_status", "up"::equals);
  }

  /** The ports of all running servers and sentinels. */
  public List<Integer> ports() {
    return List.copyOf(processByPort.keySet());
  }

  /** The commands and logins that the running servers and sentinels have denied. */
  public List<Object> denials() {
    List<Object> denials = new ArrayList<>();
    for (int port : ports()) {
      try (RawRedis raw = adminAt(port)) {
        denials.addAll((List<?>) Objects.requireNonNull(raw.command("ACL", "LOG")));
      }
    }
    return denials;
  }

  /** Connects to a machine's server as its administrator. */
  public RawRedis admin(int machine) {
    return adminAt(serverPorts.get(machine));
  }

  private RawRedis adminAt(int port) {
    String variable =
        serverPorts.contains(port) ? "REDIS_ADMIN_PASSWORD" : "SENTINEL_ADMIN_PASSWORD";
    try {
      RawRedis raw = RawRedis.connect(HOST, port);
      raw.command("AUTH", "admin", ManualPage.password(variable));
      return raw;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void awaitInfo(int port, String field, Predicate<String> expected) {
    Polling.until(
        TIMEOUT,
        () -> {
          try (RawRedis raw = adminAt(port)) {
            return expected.test(raw.info("default").getOrDefault(field, ""));
          } catch (UncheckedIOException disconnected) {
            // A sentinel closes all connections of a server when it changes that server's role.
            return false;
          }
        },
        () ->
            field
                + " on port "
                + port
                + ". The logs:\n"
                + processByPort.values().stream().map(ServerProcess::logTail).toList());
  }

  @Override
  public void close() {
    processByPort.values().forEach(ServerProcess::close);
  }
}
