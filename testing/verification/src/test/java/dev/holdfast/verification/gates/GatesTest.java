package dev.holdfast.verification.gates;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Verifies that each build check ({@link Gate}) can fail. Builds a project with one faulty module
 * per check, using this project's build configuration, and checks each module's error.
 */
@Tag("slow")
class GatesTest {

  private static String log;

  @BeforeAll
  @Timeout(value = 6, unit = TimeUnit.MINUTES)
  static void build(@TempDir Path folder) throws Exception {
    GateTestProject project = GateTestProject.create(folder);
    // The checks must not take these classes for up to date.
    assertThat(project.compileUnchecked(Gate.NO_ERROR_PRONE_FINDING, Gate.NO_NULL_AWAY_FINDING))
        .contains("BUILD SUCCESS");
    log = project.build();
  }

  @Test
  void validModule_passes() {
    assertThat(summaryOf(GateTestProject.GOOD_MODULE)).contains("SUCCESS");
  }

  @ParameterizedTest
  @EnumSource
  void faultyModule_failsWithTheMessageOfTheViolatedCheck(Gate gate) {
    assertThat(summaryOf(gate.module())).contains("FAILURE");
    assertThat(sectionOf(gate.module())).contains(gate.message());
  }

  /** A module's line in the reactor summary. */
  private static String summaryOf(String module) {
    return log.lines()
        .filter(line -> line.contains("] " + module + " ."))
        .findFirst()
        .orElseThrow(() -> new AssertionError("No summary of " + module + " in\n" + log));
  }

  /** A module's part of the build log. */
  private static String sectionOf(String module) {
    int start = log.indexOf("[INFO] Building " + module + " ");
    int end = log.indexOf("[INFO] Building ", start + 1);
    int summary = log.indexOf("[INFO] Reactor Summary", start);
    assertThat(start).as("Start of %s in the log", module).isNotNegative();
    // Maven prints the errors of all failed goals after the summary.
    String reason =
        Stream.of(log.substring(summary).split("Failed to execute goal"))
            .filter(text -> text.contains("on project " + module + ":"))
            .findFirst()
            .orElse("");
    return log.substring(start, end < 0 ? summary : Math.min(end, summary)) + reason;
  }
}
