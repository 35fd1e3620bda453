package dev.holdfast.cli.process;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.testing.CiCases;
import dev.holdfast.testing.Prerequisites;
import dev.holdfast.testing.process.Polling;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Each signal reaches the command exactly once, however it is sent. */
@Tag("slow")
class SignalDeliveryTest {

  @TempDir Path folder;

  @AfterEach
  void tearDown() {
    CliProcess.killAllIn(folder);
  }

  private static final List<String> SIGNALS =
      List.of("HUP", "INT", "QUIT", "USR1", "USR2", "WINCH", "TERM");

  /**
   * Prints each signal that it receives. ALRM ends the script, and is forwarded after all earlier
   * signals.
   */
  private static final String PRINT_SIGNALS_SCRIPT =
      """
      for s in HUP INT QUIT USR1 USR2 WINCH TERM; do trap "echo $s" $s; done
      trap 'exit 9' ALRM
      ulimit -c 0
      exec 2>/dev/null
      trap 'echo ready' ABRT; kill -s ABRT $PPID
      while :; do sleep 0.05; done
      """;

  @ParameterizedTest
  @CsvSource({"pid, env", "group, env", "group, setsid", "pid and group, env", "all, setsid"})
  @CiCases({"pid, env", "pid and group, env"})
  void eachSignal_arrivesOnce(String target, String prefix) throws Exception {
    CliProcess run =
        CliProcess.command(folder, "run", "x", "-v", "--", prefix, "sh", "-c", PRINT_SIGNALS_SCRIPT)
            .installed()
            .start();
    run.awaitOut("ready");
    String pids =
        switch (target) {
          case "pid" -> "" + run.pid();
          case "group" -> "-" + run.pid();
          case "pid and group" -> run.pid() + " -" + run.pid();
          default -> "";
        };
    for (String signal : SIGNALS) {
      List<ProcessHandle> witnesses = witnesses(run);
      String kill = "kill -s " + signal + " -- " + (pids.isEmpty() ? everyProcess(run) : pids);
      new ProcessBuilder("sh", "-c", kill).start().waitFor();
      run.awaitOut(signal);
      // The CLI replaces its signal-witness helper processes after they receive a signal. Wait for
      // that, so that the next process list is current.
      if (pids.isEmpty()) {
        Polling.until(
            CliProcess.TIMEOUT,
            () -> witnesses.stream().noneMatch(ProcessHandle::isAlive),
            () -> "new witnesses");
      }
    }
    run.signal("ALRM");
    CliProcess.Result result = run.awaitExit().expect(9);
    assertThat(result.out().lines().skip(1)).containsExactlyElementsOf(SIGNALS);
    assertThat(result.err()).contains("released 'x'").doesNotContain("thread dump");
  }

  private static List<ProcessHandle> witnesses(CliProcess run) {
    return ProcessHandle.of(run.pid())
        .orElseThrow()
        .children()
        .filter(child -> child.info().commandLine().orElse("").contains("signal-witness"))
        .toList();
  }

  private static String everyProcess(CliProcess run) {
    return run.pid()
        + ProcessHandle.of(run.pid())
            .orElseThrow()
            .descendants()
            .map(process -> " " + process.pid())
            .collect(Collectors.joining());
  }

  @Test
  void asPid1_reapsOrphansAndForwardsSignals() throws Exception {
    String unshare = "unshare -Urpf --mount-proc ";
    Prerequisites.assume(
        new ProcessBuilder("sh", "-c", unshare + "true").start().waitFor() == 0,
        "this user may not create user and PID namespaces");
    String script =
        """
        orphan=$(sleep 0.1 & echo $!)
        while [ -e /proc/$orphan ]; do sleep 0.05; done
        trap 'exit 9' QUIT; [ $PPID = 1 ] || exit; kill -s QUIT $PPID
        while :; do sleep 0.05; done
        """;
    CliProcess.command(folder, "run", "x", "--url", "memory:", "--", "sh", "-c", script)
        .installed()
        .inScript("exec " + unshare + "\"$@\"")
        .run()
        .expect(9);
  }
}
