package dev.holdfast.verification.bank;

import dev.holdfast.spi.DurationText;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The command line of {@code dev/chaos spring}. */
@Command(
    name = "dev/chaos spring",
    sortOptions = false,
    usageHelpWidth = 100,
    description = {
      "Runs instances of a Spring Boot JPA service that move money between accounts under",
      "@Locked(fenced = true), while they are paused, killed and cut off from Redis and the",
      "database. Then compares their responses with the database. See docs/internals/testing.md."
    },
    footer = {
      "",
      "Examples:",
      "  dev/chaos spring --duration 10m",
      "  dev/chaos spring --database mariadb --idle-timeout 3s",
      "  dev/chaos spring --sql-store",
      "  dev/chaos spring --duration 10s --faults pause-before-flush --unprotected    (must fail)",
      "",
      "Exit code: 0 if all checks pass, 1 if not, 64 for wrong arguments. A failed run keeps its logs."
    })
final class BankOptions {

  /**
   * The maximum number of transfers that the test can stall in mid-transaction during a fault. Each
   * occupies one connection, so the limit is the default size of the Hikari pool.
   */
  static final int MAX_STALLED = 10;

  @Option(
      names = "--duration",
      paramLabel = "TIME",
      description = "How long; longer until each fault has happened once. Default: 60s.")
  Duration duration = Duration.ofSeconds(60);

  @Option(
      names = "--seed",
      paramLabel = "N",
      description = "For the faults and transfers. Default: random, and printed.")
  long seed = ThreadLocalRandom.current().nextInt(1_000_000);

  @Option(
      names = "--database",
      paramLabel = "NAME",
      description = "One of ${COMPLETION-CANDIDATES}. Default: ${DEFAULT-VALUE}.")
  Dialect database = Dialect.POSTGRESQL;

  @Option(
      names = "--sql-store",
      description =
          "Keeps the locks in the database; redis-cut then cuts the lock client's connections.")
  boolean sqlStore;

  @Option(names = "--ttl", paramLabel = "TIME", description = "Session TTL. Default: 2s.")
  Duration ttl = Duration.ofSeconds(2);

  @Option(
      names = "--idle-timeout",
      paramLabel = "TIME",
      description =
          "Sets holdfast.fencing.idle-timeout. Default: off, or the TTL with --sql-store.")
  @Nullable Duration idleTimeout;

  @Option(names = "--unfenced", description = "Locks with the default settings, without fencing.")
  boolean unfenced;

  boolean unprotected;

  @Option(names = "--unprotected", description = "Commits after a loss, which must lose updates.")
  void setUnprotected(boolean value) {
    unprotected = value;
    unfenced |= value;
  }

  @Option(
      names = "--faults",
      paramLabel = "FAULT",
      split = ",",
      description = "Some of ${COMPLETION-CANDIDATES}. Default: all.")
  List<Fault> faults = List.of(Fault.values());

  @Option(
      names = "--processes",
      paramLabel = "N",
      description = "Instances of the service. Default: ${DEFAULT-VALUE}.")
  int processes = 3;

  @Option(
      names = "--threads",
      paramLabel = "N",
      description = "Clients per instance on the shared accounts. Default: ${DEFAULT-VALUE}.")
  int threads = 4;

  @Option(
      names = "--stalled",
      paramLabel = "N",
      description = "Transactions that each targeted fault hits. Default: ${DEFAULT-VALUE}.")
  int stalled = 2;

  @Option(
      names = "--pace",
      paramLabel = "TIME",
      description = "Mean idle time of a client between requests. Default: 100ms.")
  Duration pace = Duration.ofMillis(100);

  @Option(
      names = "--set",
      paramLabel = "KEY=VALUE",
      description = "A Spring property for the instances; repeatable.")
  Map<String, String> properties = new LinkedHashMap<>();

  @Option(names = "--keep-logs", description = "Keep the logs of a successful run too.")
  boolean keepLogs;

  @Option(names = "--help", usageHelp = true, description = "Show this.")
  boolean help;

  /** The upper limits ensure that a correct service stays within the timeouts of the checks. */
  void validate() {
    requireInRange("--ttl", ttl, Duration.ofMillis(500), Duration.ofSeconds(20));
    requireInRange("--pace", pace, Duration.ofMillis(1), Duration.ofSeconds(1));
    if (idleTimeout != null) {
      requireInRange("--idle-timeout", idleTimeout, Duration.ofSeconds(1), Duration.ofSeconds(20));
    }
    requireInRange("--processes", processes, 2, 8);
    requireInRange("--threads", threads, 1, 32);
    requireInRange("--stalled", stalled, 1, MAX_STALLED);
    if (faults.isEmpty()) {
      throw new IllegalArgumentException("--faults needs at least one fault");
    }
    if (unfenced && idleTimeout != null) {
      throw new IllegalArgumentException("--idle-timeout has no effect with --unfenced");
    }
  }

  /** Whether the database ends the transactions of a paused instance. */
  boolean endsIdleTransactions() {
    return idleTimeout != null || (sqlStore && !unfenced);
  }

  private static void requireInRange(String option, Duration value, Duration min, Duration max) {
    if (value.compareTo(min) < 0 || value.compareTo(max) > 0) {
      throw new IllegalArgumentException(
          "%s must be %s to %s".formatted(option, DurationText.of(min), DurationText.of(max)));
    }
  }

  private static void requireInRange(String option, int value, int min, int max) {
    if (value < min || value > max) {
      throw new IllegalArgumentException(option + " must be " + min + " to " + max);
    }
  }

  @Override
  public String toString() {
    return "seed %s: %s, %s, TTL %s, %s, idle timeout %s, %s instances with %s clients"
        .formatted(
            seed,
            DurationText.of(duration),
            sqlStore ? database + " with the SQL store" : database,
            DurationText.of(ttl),
            profile(),
            idleTimeout == null ? "default" : DurationText.of(idleTimeout),
            processes,
            threads);
  }

  /** Selects the service's variant. */
  String profile() {
    return unprotected ? "unprotected" : unfenced ? "unfenced" : "fenced";
  }
}
