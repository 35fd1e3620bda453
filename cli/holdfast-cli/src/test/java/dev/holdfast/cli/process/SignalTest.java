package dev.holdfast.cli.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Signals to a running command. */
@Tag("slow")
class SignalTest {

  @TempDir Path folder;

  /** Prints each signal that it receives, and exits on USR2. */
  private static final String PRINT_SIGNALS_SCRIPT =
      "for s in TERM HUP INT USR1 WINCH; do trap \"echo got-$s\" $s; done;"
          + " trap 'exit 9' USR2; echo ready; while :; do sleep 0.01; done 2>/dev/null";

  private CliProcess start(String script, String... options) throws IOException {
    String[] head = {"run", "x", "--url", "memory:"};
    String[] tail = {"--", "sh", "-c", script};
    String[] all = new String[head.length + options.length + tail.length];
    System.arraycopy(head, 0, all, 0, head.length);
    System.arraycopy(options, 0, all, head.length, options.length);
    System.arraycopy(tail, 0, all, head.length + options.length, tail.length);
    CliProcess run = CliProcess.command(folder, all).start();
    run.awaitOut("ready");
    return run;
  }

  @Test
  void ctrlC_exitsWithTheCommandsCode() throws Exception {
    CliProcess run = start("echo ready; exec sleep 600");
    run.pressCtrlC();
    run.awaitExit().expect(130);
  }

  @Test
  void term_exitsWithTheCommandsCode() throws IOException {
    CliProcess run = start("echo ready; exec sleep 600");
    run.signal("TERM");
    run.awaitExit().expect(143);
  }

  @Test
  void secondTerm_killsTheCommand() throws IOException {
    CliProcess run = start(PRINT_SIGNALS_SCRIPT);
    run.signal("TERM");
    run.awaitOut("got-TERM");
    assertThat(run.isAlive()).isTrue();
    run.signal("TERM");
    run.awaitExit().expect(137);
  }

  @Test
  void leaseTimeExpires_commandReceivesTermThenKill() throws IOException {
    CliProcess run = start(PRINT_SIGNALS_SCRIPT, "--lease", "6s", "--kill-after", "2s", "--json");
    run.awaitOut("got-TERM");
    CliProcess.Result result = run.awaitExit().expect(79);
    assertThat(result.out()).isEqualTo("ready\ngot-TERM\n");
    assertThat(result.events())
        .extracting(event -> event.get("event"))
        .containsSubsequence("acquired", "lost", "command-ended");
  }

  @Test
  void leaseTimeExpires_commandThatExitsOnTermIsNotKilled() throws IOException {
    CliProcess run =
        start(
            "trap 'echo tidy; exit 0' TERM; echo ready; while :; do sleep 0.01; done",
            "--lease",
            "6s");
    assertThat(run.awaitExit().expect(79).out()).isEqualTo("ready\ntidy\n");
  }

  @Test
  void pausedPastTheLease_commandIsKilledBeforeSignalsAreForwarded() throws IOException {
    CliProcess run = start(PRINT_SIGNALS_SCRIPT, "--lease", "4s", "--kill-after", "0");
    run.pause();
    dev.holdfast.testing.process.Polling.until(
        CliProcess.TIMEOUT, new Elapsed(4_200), () -> "the lease to end");
    run.signal("USR1"); // Stays pending until CONT.
    run.resume();
    assertThat(run.awaitExit().expect(79).out()).doesNotContain("got-USR1");
  }

  @Test
  void cliKilled_commandIsKilled() throws IOException {
    CliProcess run = start("echo ready $$; exec sleep 600");
    long command = Long.parseLong(run.out().strip().substring("ready ".length()));
    run.kill();
    dev.holdfast.testing.process.Polling.until(
        CliProcess.TIMEOUT,
        () -> ProcessHandle.of(command).isEmpty(),
        () -> "the command to die with the CLI");
  }

  @Test
  void noPdeathsig_commandSurvivesTheCli() throws IOException {
    CliProcess run = start("echo ready $$; exec sleep 600", "--no-pdeathsig");
    long command = Long.parseLong(run.out().strip().substring("ready ".length()));
    run.kill();
    ProcessHandle handle = ProcessHandle.of(command).orElseThrow();
    assertThat(handle.isAlive()).isTrue();
    handle.destroyForcibly();
  }

  /** True once the given time has elapsed since construction. */
  private static final class Elapsed implements java.util.function.BooleanSupplier {
    private final long deadlineNanos;

    Elapsed(long millis) {
      deadlineNanos = System.nanoTime() + millis * 1_000_000;
    }

    @Override
    public boolean getAsBoolean() {
      return System.nanoTime() - deadlineNanos > 0;
    }
  }
}
