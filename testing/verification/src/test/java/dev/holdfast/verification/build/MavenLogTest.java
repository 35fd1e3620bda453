package dev.holdfast.verification.build;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class MavenLogTest {

  private static final String START =
      """
      [one] [INFO] --- maven-enforcer-plugin:3.7.0:enforce (build-tools) @ parent ---
      [one] [INFO] --- maven-resources-plugin:3.5.0:resources (default-resources) @ core ---
      [two] [INFO] --- resources:3.5.0:resources (default-resources) @ redis ---
      """;

  @TempDir Path root;

  private final List<String> printed = new ArrayList<>();
  private Duration now = Duration.ZERO;
  private MavenLog log;

  @BeforeEach
  void start() throws IOException {
    for (String module : List.of("core", "stores/redis", "stores/lines/one")) {
      Files.createDirectories(root.resolve(module + "/target/surefire-reports"));
      Files.createFile(root.resolve(module + "/pom.xml"));
    }
    log = new MavenLog(root, () -> now, text -> printed.addAll(text.lines().toList()));
    read(START);
  }

  @Test
  void parallelModules_getOneLineEach_withAllTheirExecutions_andNoTestOutput() {
    now = Duration.ofSeconds(65);
    read(
        """
        [two] [WARNING] Tests run: 7, Failures: 0, Errors: 0, Skipped: 2
        WARNING: provoked by a test
        [main] [WARN] also provoked
        [one] [INFO] Tests run: 3, Failures: 0, Errors: 0, Skipped: 0
        [two] [INFO] Tests run: 1, Failures: 0, Errors: 0, Skipped: 0
        [two] [INFO] --- enforcer:3.7.0:display-info (default-cli) @ redis ---
        [one] [INFO] --- maven-enforcer-plugin:3.7.0:display-info (default-cli) @ core ---
        [one] [INFO] --- maven-enforcer-plugin:3.7.0:display-info (default-cli) @ parent ---
        """);
    assertThat(finish())
        .containsExactly(
            "ok redis 1:05 6 passed, 0 failed, 2 skipped",
            "ok core 1:05 3 passed, 0 failed, 0 skipped",
            "Time per module:",
            "total build tests",
            "1:05 1:05 0:00 core",
            "1:05 1:05 0:00 redis",
            "tests: 9 passed, 0 failed, 2 skipped, in 1:05");
  }

  @Test
  void timePerModule_separatesAllTestGoalsFromTheBuild_andListsTheSlowestFirst() {
    for (String goal :
        List.of(
            "[two] [INFO] --- maven-surefire-plugin:3.6.1:test (default-test) @ redis ---",
            "[one] [INFO] --- enforcer:3.7.0:display-info (default-cli) @ core ---",
            "[two] [INFO] --- maven-surefire-plugin:3.6.1:test (other-line) @ redis ---",
            "[two] [INFO] --- maven-jar-plugin:3.5.1:jar (default-jar) @ redis ---",
            "[two] [INFO] --- enforcer:3.7.0:display-info (default-cli) @ redis ---")) {
      now = now.plusSeconds(10);
      read(goal);
    }
    assertThat(finish()).containsSequence("0:50 0:20 0:30 redis", "0:20 0:20 0:00 core");
  }

  @Test
  void progress_isPrintedAfterAMinuteOfSilence() {
    read(classResult("x.ATest", 4, 0, 0));
    for (int seconds : List.of(59, 60, 61)) {
      now = Duration.ofSeconds(seconds);
      log.printProgressIfDue();
    }
    assertThat(printed)
        .map(String::strip)
        .containsExactly("after 1:00: 4 tests so far; building core, redis");
  }

  @Test
  void failedTest_showsItsStackTraceAndOnlyItsOwnOutput() throws IOException {
    writeReport(
        "stores/redis",
        "x.ATest",
        """
        <testcase><system-err>of a test that passed</system-err></testcase>
        <testcase name='other()'><error/><system-err>of another test</system-err></testcase>
        <testcase name='holds(String) [1] a'><failure/><system-err>session lost</system-err></testcase>
        """);
    read(classResult("x.ATest", 2, 1, 0));
    read(
        """
        [fork] [ERROR] x.ATest.holds(String)[1] -- Time elapsed: 0.1 s <<< FAILURE!
        java.lang.AssertionError: two holders
        \tat dev.holdfast.ATest.holds(ATest.java:7)
        \tat org.junit.Runner.run(Runner.java:1)
        Caused by: java.io.IOException: reset
        [two] [ERROR] Tests run: 2, Failures: 1, Errors: 0, Skipped: 0
        [main] [ERROR] Failed to execute goal s:test on project redis: There are test failures.
        [main] [ERROR] The forked VM terminated
        """);
    assertThat(finish())
        .containsSubsequence(
            "stopped core 0:00 no tests ran",
            "FAILED redis 0:00 1 passed, 1 failed, 0 skipped",
            "FAILED x.ATest.holds(String)[1] (redis)",
            "java.lang.AssertionError: two holders",
            "at dev.holdfast.ATest.holds(ATest.java:7)",
            "Caused by: java.io.IOException: reset",
            "| session lost",
            "The forked VM terminated",
            "failed: x.ATest.holds(String)[1]")
        .noneMatch(line -> line.matches(".*(that passed|another test|org.junit).*"));
  }

  @Test
  void compilerWarning_isShownWithTheErrorThatItCauses() {
    read(
        """
        [one] [WARNING] /a/Lock.java:[3,1] [UnusedVariable] never read
            (see its documentation)
        [main] [ERROR] Failed to execute goal c:compile on project core: Compilation failure
        [main] [ERROR] To see the full stack trace of the errors, re-run Maven with the -e switch.
        """);
    assertThat(finish())
        .containsSubsequence(
            "FAILED core 0:00 no tests ran",
            "Maven's errors:",
            "/a/Lock.java:[3,1] [UnusedVariable] never read",
            "(see its documentation)",
            "Failed to execute goal c:compile on project core: Compilation failure")
        .noneMatch(line -> line.contains("-e switch"));
  }

  @Test
  void moduleThatFailsAfterItsTests_isNeverReportedAsOk() {
    read(
        """
        [one] [INFO] --- maven-surefire-plugin:3.6.1:test (starter) @ boot-line ---
        [one] [INFO] Tests run: 3, Failures: 0, Errors: 0, Skipped: 0
        [one] [INFO] --- spotless-maven-plugin:3.11.0:check (format) @ boot-line ---
        [main] [ERROR] Failed to execute goal s:check on project boot-line: run spotless:apply
        """);
    assertThat(finish())
        .containsSubsequence(
            "FAILED boot-line 0:00 3 passed, 0 failed, 0 skipped",
            "Some sources are not formatted; run dev/format.")
        .noneMatch(line -> line.startsWith("ok"));
  }

  @Test
  void ignoredTimeoutOfATestJvm_failsOnlyItsModule() {
    read(
        """
        [one] [ERROR] There was a timeout in the fork
        [one] [INFO] --- enforcer:3.7.0:display-info (default-cli) @ core ---
        [two] [INFO] --- enforcer:3.7.0:display-info (default-cli) @ redis ---
        """);
    assertThat(finish()).contains("FAILED core 0:00 no tests ran", "ok redis 0:00 no tests ran");
  }

  @Test
  void skipReasons_comeFromModulesAtAnyDepth_andCountEachSuiteOnce() throws IOException {
    String skipped = "<testcase><skipped message='The store lacks [UNITS]'/></testcase>";
    // A suite in another JVM replaces the report, and one in the same JVM adds to it.
    for (int runsInReport : List.of(1, 1, 2)) {
      writeReport("stores/redis", "x.AContract", skipped.repeat(runsInReport));
      read(classResult("x.AContract", 1, 0, 1));
    }
    writeReport(
        "stores/lines/one",
        "x.BTest",
        "<testcase><skipped>a.AbortedException: Assumption failed: No MySQL\n at b</skipped>"
            + "</testcase>");
    read(classResult("x.BTest", 1, 0, 1));
    assertThat(finish())
        .containsSequence(
            "Skipped tests:", "1 No MySQL (one)", "3 The store lacks a capability (redis)");
  }

  private static String classResult(String testClass, int tests, int failures, int skipped) {
    return "[fork] [INFO] Tests run: %s, Failures: %s, Errors: 0, Skipped: %s, Time elapsed: 1.5 s"
            .formatted(tests, failures, skipped)
        + " -- in "
        + testClass;
  }

  private void writeReport(String module, String testClass, String tests) throws IOException {
    Files.writeString(
        root.resolve(module + "/target/surefire-reports/TEST-" + testClass + ".xml"),
        "<testsuite>" + tests + "</testsuite>");
  }

  private void read(String lines) {
    lines.lines().forEach(log::accept);
  }

  /** Returns the report without its alignment. */
  private List<String> finish() {
    log.finish();
    return printed.stream()
        .map(line -> line.strip().replaceAll(" +", " "))
        .filter(line -> !line.isEmpty())
        .toList();
  }
}
