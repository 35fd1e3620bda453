package dev.holdfast.benchmarks;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.testing.Prerequisites;
import dev.holdfast.testing.server.DatabaseProgram;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Smoke tests: the benchmarks run to completion. Their figures are not checked. */
@Tag("slow")
@Timeout(300)
class BenchTest {

  private static final int USAGE = 64;
  private static final int DEPOSIT_ROWS = 12 + 12 + 7;

  @TempDir Path folder;

  @Test
  @Tag("full")
  void uncontendedCases_measureEveryContestant() throws IOException {
    List<String> report =
        quickRun(
            "--case",
            "own-key-1,semaphore-1,read-1",
            "--contestant",
            "raw,redisson,redisson-fair,spring,holdfast,holdfast-fair,holdfast-lease");

    assertThat(rows(report, "cycles/s"))
        .map(BenchTest::name)
        .containsExactly(
            "raw",
            "redisson",
            "redisson-fair",
            "spring",
            "holdfast",
            "holdfast-fair",
            "holdfast-lease");
    assertThat(report)
        .filteredOn(line -> line.matches("holdfast / redisson, cycles/s: [0-9].*"))
        .hasSize(3);
  }

  @Test
  @Tag("full")
  void springForms_areComparedWithRedissonAndTheClient() throws IOException {
    List<String> report = quickRun("--case", "get-lock-1,fenced-lock-1,template-1,locked-1");

    for (String form : List.of("get-lock", "fenced-lock", "template", "locked")) {
      assertThat(report)
          .anyMatch(line -> line.matches(form + " / redisson, cycles/s: [0-9].*"))
          .anyMatch(line -> line.matches(form + " / holdfast, cycles/s: [0-9].*"));
    }
    assertThat(folder.resolve("report.md")).content().contains("Redis: fenced getLock, a new lock");
  }

  @Test
  @Tag("full")
  void delayedCases_measureDefaultsAndOptionsBehindTheProxy() throws IOException {
    List<String> report =
        quickRun("--case", "delayed-new-key-1,delayed-few-keys-8,delayed-multi-1", "--delay=20ms");

    List<String> rows = rows(report, "cycles/s");
    assertThat(rows)
        .map(BenchTest::name)
        .containsExactly("raw", "redisson", "holdfast", "holdfast-async");
    // Each cycle of one thread waits for at least one round trip.
    assertThat(rows).allMatch(row -> Double.parseDouble(row.split(" +", -1)[1]) <= 50);
    assertThat(report).anyMatch(line -> line.startsWith("delay     20 ms: "));
    assertThat(folder.resolve("report.md"))
        .content()
        .contains("With release=async", "With lockCache=500ms", "multi-lock of 5")
        .doesNotContain("not measured");
  }

  @Test
  @Tag("full")
  void deposit_measuresEveryVariantAndChecksItsBalance() throws IOException {
    Path file = folder.resolve("report.txt");

    int exitCode =
        Bench.run(
            "--deposit=postgresql",
            "--quick",
            "--slice=10ms",
            "--warm-up=1ms",
            "--delay=0",
            "--out=" + file);

    assertThat(exitCode).isZero();
    List<String> report = Files.readAllLines(file);
    assertThat(report)
        .contains("100 threads in 2 instances on one account:")
        .anyMatch(line -> line.contains("| ratio to Redisson | longest call, ms |"))
        .filteredOn(BenchTest::isValidDeposit)
        .hasSize(DEPOSIT_ROWS);
    assertThat(report)
        .filteredOn(line -> line.startsWith("| Redisson |"))
        .map(row -> row.split("\\|", -1)[4].strip())
        .containsOnly("1.00 (1.00 to 1.00)");
  }

  @Test
  @Tag("full")
  void deposit_withoutADatabase_measuresBoth() throws IOException {
    Prerequisites.assume(DatabaseProgram.MYSQL.isAvailable(), "no MySQL");

    assertThat(quickRun("--deposit"))
        .anyMatch(line -> line.startsWith("server    PostgreSQL "))
        .anyMatch(line -> line.startsWith("server    MySQL "))
        .filteredOn(BenchTest::isValidDeposit)
        .hasSize(2 * DEPOSIT_ROWS);
  }

  @Test
  @Tag("full")
  @Timeout(300)
  void partitions_settleWithFiftyMembers_andLoseNoLease() throws IOException {
    assertThat(quickRun("--partitions=redis")).anyMatch(line -> line.matches("leases lost +0"));
  }

  @Test
  @Tag("full")
  void handoffsBetweenProcesses_areFound() throws IOException {
    List<String> report = quickRun("--case", "handoff", "--contestant", "spring,holdfast");

    assertThat(rows(report, "cycles/s")).map(BenchTest::name).containsExactly("spring", "holdfast");
    assertThat(rows(report, "handoffs/s"))
        .map(BenchTest::name)
        .containsExactly("spring", "holdfast");
    // The last column counts holders that overlapped.
    assertThat(rows(report, "handoffs/s")).allMatch(row -> row.endsWith(" 0"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"postgresql", "mariadb"})
  @Tag("full")
  void sqlStore_isComparedWithItsPeers(String store) throws IOException {
    List<String> report = quickRun("--case", store + "-handoff");

    assertThat(rows(report, "handoffs/s"))
        .allMatch(row -> row.endsWith(" 0"))
        .map(BenchTest::name)
        .containsExactly("spring-jdbc", "shedlock", "holdfast");
    assertThat(report)
        .anyMatch(line -> line.matches("holdfast / shedlock, handoffs/s: [0-9].*, target 2, .*"));
  }

  @Test
  @Tag("full")
  void redlock_isComparedWithOneOfItsNodes() throws IOException {
    List<String> report =
        quickRun("--case", "redlock-own-key-1", "--contestant", "holdfast-plain,holdfast");

    assertThat(rows(report, "cycles/s"))
        .map(BenchTest::name)
        .containsExactly("holdfast-plain", "holdfast");
  }

  @Test
  @Tag("full")
  void redisFailsToStart_etcdCaseIsStillMeasuredAndSaved() throws IOException {
    List<String> report =
        quickRun(1, "--redis", "/usr/bin/false", "--case", "own-key-1,etcd-held-5");

    assertThat(rows(report, "cycles/s")).map(BenchTest::name).containsExactly("jetcd", "holdfast");
    assertThat(rows(report, "handoffs/s")).allMatch(row -> row.endsWith(" 0"));
    assertThat(report).anyMatch(line -> line.startsWith("own-key-1 failed: "));
    assertThat(folder.resolve("report.md")).content().contains("| not measured |", "/s | jetcd |");
    assertThat(folder.resolve("report.svg")).content().contains("jetcd").doesNotContain("Redisson");
  }

  @Test
  @Tag("full")
  void against_comparesWithABuildAndAPeer() throws IOException {
    List<String> report =
        quickRun("--against=../..", "--instances=2", "--case=own-key-1", "--contestant=raw");

    assertThat(rows(report, "cycles/s"))
        .map(BenchTest::name)
        .containsExactly("working", "../..", "raw");
    assertThat(report)
        .anyMatch(line -> line.matches("working tree / [./]+, cycles/s: [0-9].*control: [0-9].*"));
  }

  /** The other side must not fall back on the working tree's classes. */
  @Test
  void against_failsIfTheOtherBuildLacksTheLibrary() throws IOException {
    Path empty = folder.resolve("empty");
    Files.createDirectories(empty.resolve("holdfast-core/target/classes"));

    List<String> report = quickRun(1, "--against=" + empty, "--instances=2", "--case=own-key-1");

    assertThat(report).anyMatch(line -> line.matches("own-key-1 failed: .*NoClassDefFoundError.*"));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "--instances=3",
        "--against=HEAD --instances=1",
        "--against=HEAD --deposit",
        "--against=HEAD --case=recovery",
        "--case=none",
        "--deposit=mariadb",
        "--partitions=none",
        "--partitions=redlock",
        "--partitions=redis --deposit",
        "--contestant=none",
        "--slice=12",
        "--slice=0s",
        "--delay=1",
        "--delay=1s",
        "--rounds=0",
        "--locks=-1",
        "--what"
      })
  void invalidArgument_exitsWithUsageError(String argument) {
    assertThat(Bench.run(argument.split(" ", -1))).isEqualTo(USAGE);
  }

  private List<String> quickRun(String... arguments) throws IOException {
    return quickRun(0, arguments);
  }

  private List<String> quickRun(int exitCode, String... arguments) throws IOException {
    Path file = folder.resolve("report.txt");
    Stream<String> quickOptions =
        Stream.of(
            "--quick",
            "--slice=100ms",
            "--warm-up=100ms",
            "--jvm-option=-XX:TieredStopAtLevel=1",
            "--out=" + file);

    assertThat(Bench.run(Stream.concat(quickOptions, Stream.of(arguments)).toArray(String[]::new)))
        .isEqualTo(exitCode);

    return Files.readAllLines(file);
  }

  /** The rows of the table whose header starts with the given text. */
  private static List<String> rows(List<String> report, String header) {
    return report.stream()
        .dropWhile(line -> !line.strip().startsWith(header))
        .skip(1)
        .takeWhile(line -> !line.isEmpty())
        .toList();
  }

  private static boolean isValidDeposit(String line) {
    return line.matches(".*\\| (correct|loses updates) \\|");
  }

  private static String name(String row) {
    return row.split(" ", 2)[0];
  }
}
