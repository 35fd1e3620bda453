package dev.holdfast.verification.nightly;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.testing.Prerequisites;
import dev.holdfast.testing.process.LineProcess;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the printed alert rule in promtool. */
class BillingAlertTest {

  /** {@link NightlyBillingTest} compares this name with what a Prometheus registry exports. */
  static final String SERIES = "billing_due_seconds";

  @Test
  void printedRule_firesUnlessAnInstanceReportsARecentDueTime(@TempDir Path folder)
      throws IOException {
    Prerequisites.assume(
        Stream.of(System.getenv("PATH").split(File.pathSeparator, -1))
            .anyMatch(directory -> Files.isExecutable(Path.of(directory, "promtool"))),
        "No promtool; dev/test installs it");
    Files.writeString(
        folder.resolve("alerts.yml"), JobDeployment.PAGE.find("(?s)```yaml\n(groups:.*?)```"));
    String cases = Files.readString(Path.of("src/test/resources/billing-alert-test.yml"));
    assertThat(cases).contains(SERIES + "{");
    Path file = Files.writeString(folder.resolve("test.yml"), cases);

    ProcessBuilder command = new ProcessBuilder("promtool", "test", "rules", file.toString());
    try (LineProcess promtool = LineProcess.start("promtool", command.redirectErrorStream(true))) {
      int code = promtool.awaitExit(JobInstance.TIMEOUT);

      assertThat(code).as(String.join("\n", promtool.lines())).isZero();
    }
  }
}
