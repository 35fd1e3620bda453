package dev.holdfast.verification.gates;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.testing.process.LineProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests {@code dev/check-selection}, which reads the Surefire reports and fails a Maven run whose
 * test filter, such as a misspelled {@code -Dtest} name, matched no test.
 */
class SelectionCheckTest {

  private static final Path SCRIPT = Path.of("../../dev/check-selection").toAbsolutePath();
  private static final Duration WAIT = Duration.ofMinutes(1);
  private static final String PASSED = "  <testcase name=\"a\"/>\n";
  private static final String SKIPPED = "  <testcase name=\"a\">\n    <skipped/>\n  </testcase>\n";

  @TempDir Path folder;

  @ParameterizedTest
  @ValueSource(
      strings = {
        "LockTest",
        "LockTest#a+b",
        "#a",
        "LockTest$Nested#a*",
        "ShopTest$Nested",
        "Lo?k*, ShopTest",
        "dev.x.LockTest",
        "**/LockTest.java",
        "dev/**/x/LockTest.class",
        "LockTest.*",
        "LockTest,!OtherTest",
        "%regex[.*k{1,2}Test.*]"
      })
  void patternThatMatched_passes(String pattern) throws IOException {
    writeSurefireReport("core", "dev.x.LockTest", PASSED);
    writeSurefireReport("examples/shop", "com.example.ShopTest$Nested", PASSED);
    try (LineProcess check = check("-Dtest=" + pattern)) {
      assertThat(check.awaitExit(WAIT)).isZero();
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"LokTest", "ockTest", "Lock", "dev.y.LockTest", "Fair*#a", "LokTest$Nested"})
  void nameThatMatchesNoTest_fails_evenIfOtherTestsRan(String name) throws IOException {
    writeSurefireReport("core", "dev.x.LockTest", PASSED);
    assertFails("-Dtest=LockTest," + name, "no test matches '" + name + "'");
  }

  @ParameterizedTest
  @ValueSource(strings = {"-Dtest=#b", "-Dgroups=slwo", "-Dtck.only=Nope"})
  void selectionThatRanNothing_fails(String argument) throws IOException {
    assertFails(argument, "no selected test ran");
    writeSurefireReport("core", "dev.x.LockTest", SKIPPED);
    assertFails(argument, "no selected test ran");
  }

  @Test
  void reportOfAModuleFourFoldersDeep_isFound() throws IOException {
    writeSurefireReport("testing/spring/lines/3.4", "dev.x.LockTest", PASSED);
    try (LineProcess check = check("-Dtest=LockTest")) {
      assertThat(check.awaitExit(WAIT)).isZero();
    }
  }

  @Test
  void withoutTestFilter_passesEvenIfNoTestRan() {
    try (LineProcess check = check("-DskipTests")) {
      assertThat(check.awaitExit(WAIT)).isZero();
    }
  }

  private void assertFails(String argument, String message) {
    try (LineProcess check = check(argument)) {
      check.awaitError(line -> line.contains(message), WAIT);
      assertThat(check.awaitExit(WAIT)).isOne();
    }
  }

  private void writeSurefireReport(String module, String testClass, String cases)
      throws IOException {
    Path reports = Files.createDirectories(folder.resolve(module + "/target/surefire-reports"));
    Files.writeString(reports.resolve("TEST-" + testClass + ".xml"), cases);
  }

  private LineProcess check(String argument) {
    return LineProcess.start(
        "check-selection",
        new ProcessBuilder(SCRIPT.toString(), argument).directory(folder.toFile()));
  }
}
