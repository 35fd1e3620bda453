package dev.holdfast.benchmarks.report;

import com.zaxxer.hikari.HikariDataSource;
import dev.holdfast.LockClient;
import dev.holdfast.benchmarks.Settings;
import dev.holdfast.benchmarks.measure.Histograms;
import dev.holdfast.benchmarks.network.RoundTrip;
import dev.holdfast.benchmarks.run.Testbed;
import io.etcd.jetcd.Client;
import io.lettuce.core.RedisClient;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import net.javacrumbs.shedlock.provider.jdbctemplate.JdbcTemplateLockProvider;
import org.apache.curator.framework.CuratorFramework;
import org.apache.zookeeper.Version;
import org.redisson.api.RedissonClient;
import org.springframework.boot.SpringApplication;
import org.springframework.integration.redis.util.RedisLockRegistry;

/**
 * Formats the report's header: the command, time, machine and software versions needed to reproduce
 * a run.
 */
public final class Environment {

  private static final DateTimeFormatter TIME_FORMAT =
      DateTimeFormatter.ofPattern("yyyy-MM-dd HH:mm 'UTC'");

  private static final Pattern JAR_VERSION = Pattern.compile("-([0-9][^/]*)\\.jar$");

  private Environment() {}

  /**
   * Returns the header's lines.
   *
   * @param command the command line of this run
   * @throws IOException if a server executable cannot be run to query its version, or the proxy
   *     fails
   */
  public static List<String> lines(String command, Settings settings) throws IOException {
    List<String> lines = machineLines(command);
    for (String server : settings.serverExecutables()) {
      lines.add("server    " + version(server));
    }
    lines.add(
        ("clients   Holdfast %s, Redisson %s, Lettuce %s, Spring Integration %s, jetcd %s, Curator %s,"
                + " ZooKeeper %s (also the server)")
            .formatted(
                holdfastVersion(),
                version(RedissonClient.class),
                version(RedisClient.class),
                version(RedisLockRegistry.class),
                version(Client.class),
                version(CuratorFramework.class),
                Version.getVersion()));
    lines.add(
        "for SQL   ShedLock %s, HikariCP %s, PostgreSQL JDBC %s, MariaDB Connector/J %s"
            .formatted(
                version(JdbcTemplateLockProvider.class),
                version(HikariDataSource.class),
                driverVersion("jdbc:postgresql://localhost/"),
                driverVersion("jdbc:mariadb://localhost/")));
    lines.add(
        "JVMs      %s; with several JVMs also %s"
            .formatted(
                String.join(" ", Testbed.COMMON_OPTIONS),
                String.join(" ", Testbed.C1_ONLY_OPTIONS)));
    if (settings.comparesBuilds()) {
      lines.add(
          "instances %d per side, with %s"
              .formatted(settings.instances(), Testbed.EARLY_COMPILATION));
    }
    String warmUp =
        settings
            .warmUp()
            .map(time -> "for " + time.toMillis() + " ms")
            .orElse("until the JIT is idle");
    lines.add(
        "rounds    %d, with slices of %d ms (%d ms for one thread with a delay); warm-up %s"
            .formatted(
                settings.rounds(),
                settings.slice().toMillis(),
                settings.networkBoundSlice().toMillis(),
                warmUp));
    for (Duration delay : settings.cases().stream().map(settings::delayOf).distinct().toList()) {
      if (!delay.isZero()) {
        lines.add("delay     " + describe(delay, RoundTrip.measure(delay)));
      }
    }
    return lines;
  }

  /** Returns the header's lines for the deposit benchmark. */
  public static List<String> depositLines(String command, Settings settings, Duration delay)
      throws IOException {
    List<String> lines = machineLines(command);
    lines.add(
        "clients   Holdfast %s, Redisson %s, Spring Boot %s, HikariCP %s, Lettuce %s"
            .formatted(
                holdfastVersion(),
                version(RedissonClient.class),
                version(SpringApplication.class),
                version(HikariDataSource.class),
                version(RedisClient.class)));
    lines.add(
        "drivers   PostgreSQL JDBC %s, MySQL Connector/J %s"
            .formatted(
                driverVersion("jdbc:postgresql://localhost/"),
                driverVersion("jdbc:mysql://localhost/")));
    lines.add(
        "rounds    %d, with slices of %d ms"
            .formatted(settings.rounds(), settings.slice().toMillis()));
    lines.add("delay     " + describe(delay, RoundTrip.measure(delay)));
    lines.add("server    " + version(settings.redis().toString()));
    return lines;
  }

  /** Returns the header's lines for the benchmark of partitions. */
  public static List<String> partitionsLines(String command, Settings settings) {
    List<String> lines = machineLines(command);
    lines.add("clients   Holdfast " + holdfastVersion());
    lines.add(
        "rounds    %d, with a TTL of %d s"
            .formatted(settings.rounds(), settings.recoveryTtl().toSeconds()));
    return lines;
  }

  private static List<String> machineLines(String command) {
    List<String> lines = new ArrayList<>();
    lines.add("command   " + command);
    lines.add("date      " + ZonedDateTime.now(ZoneOffset.UTC).format(TIME_FORMAT));
    lines.add("machine   " + cpuModel() + ", " + cores() + ", " + system());
    lines.add("load      " + load() + " before the start");
    lines.add(
        "Java      "
            + System.getProperty("java.vm.name")
            + " "
            + System.getProperty("java.runtime.version"));
    return lines;
  }

  private static String describe(Duration delay, RoundTrip measured) {
    return "%s: a one-byte round trip takes %s us through the proxy (p99 %s), and %s us without it"
        .formatted(
            Numbers.exactMillis(delay),
            Numbers.micros(Histograms.percentileNanos(measured.delayed(), 50)),
            Numbers.micros(Histograms.percentileNanos(measured.delayed(), 99)),
            Numbers.micros(Histograms.percentileNanos(measured.direct(), 50)));
  }

  private static String cpuModel() {
    return findLine(Path.of("/proc/cpuinfo"), "model name")
        .map(line -> line.substring(line.indexOf(':') + 1).strip())
        .orElse(System.getProperty("os.arch"));
  }

  private static String cores() {
    return Runtime.getRuntime().availableProcessors() + " cores";
  }

  private static String system() {
    return System.getProperty("os.name") + " " + System.getProperty("os.version");
  }

  private static String load() {
    return findLine(Path.of("/proc/loadavg"), "").orElse("unknown");
  }

  private static Optional<String> findLine(Path file, String start) {
    try (var lines = Files.lines(file)) {
      return lines.filter(line -> line.startsWith(start)).findFirst();
    } catch (IOException e) {
      return Optional.empty();
    }
  }

  /** The first line of the program's {@code --version} output. */
  private static String version(String program) throws IOException {
    Process process = new ProcessBuilder(program, "--version").start();
    try (var output = process.getInputStream()) {
      String all = new String(output.readAllBytes(), StandardCharsets.UTF_8);
      return all.lines().findFirst().orElse("unknown").strip();
    }
  }

  /** Reads a library's version from its jar's name, since not every manifest contains it. */
  private static String version(Class<?> type) {
    Matcher jar =
        JAR_VERSION.matcher(type.getProtectionDomain().getCodeSource().getLocation().getPath());
    return jar.find() ? jar.group(1) : "unknown";
  }

  /** The version of the JDBC driver that accepts the URL. Does not connect. */
  private static String driverVersion(String url) {
    try {
      return version(DriverManager.getDriver(url).getClass());
    } catch (SQLException noDriver) {
      return "unknown";
    }
  }

  /** The commit is passed in by {@code dev/bench}, because the classes do not record it. */
  private static String holdfastVersion() {
    return Optional.ofNullable(System.getProperty("bench.commit"))
        .orElseGet(() -> version(LockClient.class));
  }
}
