package dev.holdfast.cli.process;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.testing.CiCases;
import dev.holdfast.testing.process.Polling;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The behaviour that cron jobs rely on, with the embedded Redis. */
@Tag("slow")
class CronTest {

  @TempDir Path folder;

  @AfterEach
  void tearDown() {
    CliProcess.killAllIn(folder);
  }

  private CliProcess.Builder job(String script) {
    return CliProcess.command(
        folder, "run", "job", "-qn", "-E", "0", "--at-least", "1h", "--", "sh", "-c", script);
  }

  @ParameterizedTest
  @ValueSource(strings = {"exit 137", "kill -s KILL $PPID"})
  @CiCases("exit 137")
  void minimumHold_survivesCliAndServerExit_untilRevoked(String script) throws IOException {
    job(script).run().expect(137);
    Polling.until(
        CliProcess.TIMEOUT,
        () -> !Files.exists(folder.resolve("state/run")),
        () -> "the server to end");
    assertThat(job("echo again").run()).isEqualTo(new CliProcess.Result(0, "", ""));

    assertThat(CliProcess.command(folder, "ls").run().expect(0).out()).contains("MIN-HOLD");

    // A crashed holder cannot confirm the release.
    String mode = script.startsWith("kill") ? "--force" : "--wait=20s";
    CliProcess.command(folder, "release", "job", "--any-holder", mode).run().expect(0);
    assertThat(job("echo again").run().out()).isEqualTo("again\n");
  }

  @ParameterizedTest
  @ValueSource(strings = {"", " "})
  void emptyAddress_isAUsageError_andRunsNothing(String url) throws IOException {
    CliProcess.Result run = job("echo ran").environment("HOLDFAST_URL", url).run().expect(64);
    assertThat(run.out()).isEmpty();
    assertThat(run.err()).contains("HOLDFAST_URL is empty");
    assertThat(CliProcess.command(folder, "ls", "--url", url).run().expect(64).err())
        .contains("--url is empty");
  }

  @ParameterizedTest
  @ValueSource(strings = {"", " "})
  void emptyVariables_areIgnored_ifOptionalOrOverridden(String value) throws IOException {
    for (String line : List.of("run job --url memory: -- true", "doctor --url memory:")) {
      CliProcess.command(folder, line.split(" ", -1))
          .environment("HOLDFAST_URL", value)
          .environment("HOLDFAST_PASSWORD_FILE", value)
          .environment("HOLDFAST_PREVIOUS_URL", value)
          .environment("HOLDFAST_GUARD_URL", value)
          .run()
          .expect(0);
    }
  }

  @Test
  void nonNfcNameWithALineBreak_warnsOnOneLine() throws IOException {
    CliProcess.Result result =
        CliProcess.command(folder, "run", "e\u0301\nx", "-v", "--url", "memory:", "--", "true")
            .run();
    assertThat(result.expect(0).err()).contains("NFC", "\\u{a}x").doesNotContain("\nx");
  }
}
