package dev.holdfast.cli.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code ls --watch} on a pseudo-terminal, which {@code script(1)} provides. */
@Tag("slow")
class QuitKeyTest {

  /** Runs the file {@code session} on the terminal, and types what it writes to {@code keys}. */
  private static final String TERMINAL =
      """
      mkfifo keys
      printf 'exec %s' "${*@Q}" >watch
      SHELL=/bin/sh script -qec 'bash session' /dev/null <>keys | tee screen
      """;

  private static final String PRELUDE =
      """
      stty rows 24 cols 80
      before=$(stty -g)
      await() { until eval "$1"; do sleep 0.05; done; }
      changed() { [ "$(stty -g </dev/tty)" != "$before" ]; }
      shown() { grep -q 'in use' screen; }
      report() { changed && echo "$1: changed" >>report || echo "$1: unchanged" >>report; }
      """;

  @TempDir Path folder;

  @AfterEach
  void tearDown() {
    CliProcess.killAllIn(folder);
  }

  private String reportOf(String session) throws IOException {
    Files.writeString(folder.resolve("session"), PRELUDE + session);
    CliProcess.command(folder, "ls", "--watch", "--url", "memory:")
        .environment("TERM", "xterm")
        .inScript(TERMINAL)
        .run()
        .expect(0);
    return Files.readString(folder.resolve("report"));
  }

  @Test
  void q_exitsAndRestoresTheModes() throws IOException {
    assertThat(
            reportOf(
                """
                { await shown; report running; printf xq >keys; } &
                bash watch
                report "exit $?"
                """))
        .isEqualTo("running: changed\nexit 0: unchanged\n");
  }

  @Test
  void ctrlC_restoresTheModes() throws IOException {
    assertThat(
            reportOf(
                """
                trap : INT
                { await shown; report running; printf '\\003' >keys; } &
                bash watch
                report "exit $?"
                """))
        .isEqualTo("running: changed\nexit 130: unchanged\n");
  }

  @Test
  void backgroundJob_leavesTheTerminalAlone_untilItIsInTheForeground() throws IOException {
    assertThat(
            reportOf(
                """
                set -m
                bash watch &
                await shown
                report background
                echo q >keys
                read -r line
                echo "the shell read $line; running: $(jobs -r | wc -l)" >>report
                { await changed; printf q >keys; } &
                fg %1
                report "exit $?"
                """))
        .isEqualTo("background: unchanged\nthe shell read q; running: 1\nexit 0: unchanged\n");
  }

  @Test
  void redirectedInput_isNotConsumed() throws IOException {
    assertThat(
            reportOf(
                """
                echo q | {
                  bash watch <&0 &
                  await shown
                  report running
                  kill $!
                  wait $!
                  echo "exit $?; left: $(cat)" >>report
                }
                """))
        .isEqualTo("running: unchanged\nexit 143; left: q\n");
  }
}
