package dev.holdfast.cli.process;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.RevokeMode;
import dev.holdfast.embedded.SharedRedis;
import dev.holdfast.testing.CiCases;
import dev.holdfast.testing.process.Polling;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The command's descendants end before the next holder acquires the lock. They all inherit a {@code
 * flock} on the file {@code alive}, so that file stays locked while any of them is left.
 */
@Tag("slow")
class ProcessTreeTest {

  private static final String PRELUDE =
      """
      exec 9>alive 2>/dev/null; flock 9
      echo $PPID >cli
      echo 'trap "" TERM; touch $1; while [ -e alive ]; do sleep 0.2 & wait; done' >work
      started() { for f; do until [ -e $f ]; do sleep 0.05; done; done; echo ready; }
      """;

  /**
   * Each worker ignores TERM and keeps forking. The {@code relay} script also keeps restarting
   * itself under a new pid.
   */
  private static final String TREE_SCRIPT =
      """
      sh work child &
      (setsid sh work daemon &)
      (env -i setsid sh work no-environment &)
      (prlimit --locks=unlimited: sh work no-limit &)
      echo 'trap "" TERM; sleep 0.05; [ -e alive ] && sh relay &' >relay; sh relay
      started child daemon no-environment no-limit; wait
      """;

  @TempDir Path folder;

  @AfterEach
  void tearDown() throws IOException {
    Files.deleteIfExists(folder.resolve("alive"));
    CliProcess.killAllIn(folder);
  }

  private CliProcess.Builder run(String script, String... options) {
    return CliProcess.command(folder, arguments(script, options).toArray(String[]::new));
  }

  private static List<String> arguments(String script, String... options) {
    List<String> args = new ArrayList<>(List.of("run", "job"));
    args.addAll(List.of(options));
    args.addAll(List.of("--", "sh", "-c", PRELUDE + script));
    return args;
  }

  private static CliProcess startAndAwaitReady(CliProcess.Builder builder) throws IOException {
    CliProcess run = builder.start();
    run.awaitOut("ready");
    return run;
  }

  private int shell(String script) throws Exception {
    return new ProcessBuilder("sh", "-c", script).directory(folder.toFile()).start().waitFor();
  }

  private boolean treeIsAlive() throws Exception {
    return shell("flock -n alive true") != 0;
  }

  @ParameterizedTest
  @ValueSource(strings = {"revoke", "TERM", "Ctrl-C", "KILL", "KILL to the group"})
  @CiCases({"revoke", "KILL"})
  void treeEnds_beforeTheNextHolderAcquires(String cause) throws Exception {
    try (SharedRedis redis = SharedRedis.join(folder.resolve("state"));
        LockClient next = LockClient.connect(redis.uriWithPassword())) {
      CliProcess run = startAndAwaitReady(run(TREE_SCRIPT, "--ttl", "6s", "--kill-after", "200ms"));
      assertThat(treeIsAlive()).isTrue();
      int exitCode = 137;
      switch (cause) {
        case "revoke" -> {
          long token = next.lock("job").inspect().holders().get(0).fencingToken();
          var _ = next.revoke("job", token, RevokeMode.LEASE, Duration.ZERO);
          exitCode = 79;
        }
        case "TERM" -> {
          run.signal("TERM");
          exitCode = 143;
        }
        case "Ctrl-C" -> {
          run.pressCtrlC();
          exitCode = 130;
        }
        case "KILL" -> run.signal("KILL");
        default -> assertThat(shell("kill -s KILL -- -" + run.pid())).isZero();
      }
      try (Lease lease = next.lock("job").tryAcquire(CliProcess.TIMEOUT).orElseThrow()) {
        assertThat(treeIsAlive()).isFalse();
      }
      run.awaitExit().expect(exitCode);
    }
  }

  @Test
  void leaseTimeEnds_treeIsKilled() throws Exception {
    startAndAwaitReady(run(TREE_SCRIPT, "--url", "memory:", "--lease", "4s"))
        .awaitExit()
        .expect(79);
    assertThat(treeIsAlive()).isFalse();
  }

  @Test
  void forwardedSignalKillsTheShell_treeIsEnded() throws Exception {
    CliProcess run = startAndAwaitReady(run(TREE_SCRIPT, "--url", "memory:", "--kill-after", "0"));
    run.signal("USR1");
    run.awaitExit().expect(138);
    assertThat(treeIsAlive()).isFalse();
  }

  /**
   * If the embedded Redis stopped earlier, its replacement would grant the lock while the command's
   * processes still run.
   */
  @Test
  void lastClientKilled_embeddedServerRunsUntilTheTreeHasEnded() throws Exception {
    startAndAwaitReady(run(TREE_SCRIPT)).signal("KILL");
    Polling.until(
        CliProcess.TIMEOUT,
        () -> !Files.exists(folder.resolve("state/run/users")),
        () -> "the embedded server to end");
    assertThat(treeIsAlive()).isFalse();
  }

  /**
   * The child has no {@code ProcessMarker}, as after {@code su -}, which resets both the
   * environment and the limits.
   */
  @Test
  void unmarkedChild_isKilledAfterTermHasOrphanedIt() throws Exception {
    String script =
        "trap 'echo leaving; exit' TERM;"
            + " env -i prlimit --locks=unlimited: sh work bare & started bare; wait";
    CliProcess run = startAndAwaitReady(run(script, "--url", "memory:", "--kill-after", "1h"));
    run.signal("TERM");
    run.awaitOut("leaving");
    run.signal("KILL");
    assertThat(shell("flock -w 30 alive true")).isZero();
  }

  @Test
  void killedWatchdog_isReplaced() throws Exception {
    CliProcess run =
        startAndAwaitReady(
            run("trap 'echo got-USR1' USR1\n" + TREE_SCRIPT + "wait", "--url", "memory:"));
    List<ProcessHandle> first = watchdogs(run);
    first.get(0).destroyForcibly();
    Polling.until(
        CliProcess.TIMEOUT, () -> !first.containsAll(watchdogs(run)), () -> "a new watchdog");
    run.signal("USR1"); // Forwarded only after the new watchdog has received the process list.
    run.awaitOut("got-USR1");
    run.signal("KILL");
    assertThat(shell("flock -w 30 alive true")).isZero();
  }

  private static List<ProcessHandle> watchdogs(CliProcess run) {
    return ProcessHandle.of(run.pid())
        .orElseThrow()
        .children()
        .filter(child -> child.info().commandLine().orElse("").contains("lock-watchdog"))
        .toList();
  }

  @ParameterizedTest
  @ValueSource(ints = {3, 141})
  void normalExit_killsNothing(int code) throws Exception {
    run("sh work child & started child; exit " + code).run().expect(code);
    // The embedded Redis stops only after the watchdog has exited, so any kill would have happened
    // by then.
    Polling.until(
        CliProcess.TIMEOUT,
        () -> !Files.exists(folder.resolve("state/run")),
        () -> "the server to end");
    assertThat(treeIsAlive()).isTrue();
  }

  @ParameterizedTest
  @ValueSource(strings = {"TERM", "KILL"})
  void restOfThePipeline_isNotSignalled(String signal) throws Exception {
    CliProcess pipeline =
        startAndAwaitReady(
            run(TREE_SCRIPT, "--url", "memory:", "--kill-after", "0")
                .inScript("\"$@\" | { read -r line; (echo $line; exec cat) && echo survived; }"));
    assertThat(shell("kill -s " + signal + " $(cat cli)")).isZero();
    assertThat(pipeline.awaitExit().expect(0).out()).isEqualTo("ready\nsurvived\n");
  }

  @ParameterizedTest
  @ValueSource(strings = {"TERM", "KILL"})
  void nestedRun_isEnded_butNotTheServerItStarted(String secondSignal) throws Exception {
    List<String> args = new ArrayList<>(List.of("run", "outer", "--url", "memory:", "--"));
    args.addAll(CliProcess.cliCommand(List.of()));
    args.addAll(arguments("trap 'echo got-TERM' TERM\n" + TREE_SCRIPT + "wait; wait"));
    CliProcess outer = startAndAwaitReady(CliProcess.command(folder, args.toArray(String[]::new)));
    try (SharedRedis redis = SharedRedis.join(folder.resolve("state"))) {
      ProcessHandle server =
          ProcessHandle.of(outer.pid())
              .orElseThrow()
              .descendants()
              .filter(
                  process -> process.info().command().orElse("").matches(".*/(redis|valkey)-[^/]+"))
              .findFirst()
              .orElseThrow();
      outer.signal("TERM");
      outer.awaitOut("got-TERM");
      outer.signal(secondSignal);
      assertThat(outer.awaitExit().expect(137).out()).isEqualTo("ready\ngot-TERM\n");
      assertThat(shell("flock -w %d alive true".formatted(secondSignal.equals("KILL") ? 30 : 0)))
          .isZero();
      try (LockClient client = LockClient.connect(redis.uriWithPassword())) {
        assertThat(client.lock("other").tryAcquire(Duration.ZERO)).isPresent();
      }
      assertThat(server.isAlive()).isTrue();
    }
  }

  @Test
  void interactiveCommand_readsItsTerminal_andGetsCtrlC() throws Exception {
    String command =
        "trap 'exit 7' INT; read -r word </dev/tty; echo got-$word >/dev/tty; touch asked;"
            + " while :; do sleep 0.05; done";
    String terminal =
        """
        { echo hello; until [ -e asked ]; do sleep 0.05; done; printf '\\003'; } |
          SHELL=$BASH script -qec "exec ${*@Q}" /dev/null
        """;
    assertThat(run(command, "--url", "memory:").inScript(terminal).run().expect(7).out())
        .contains("got-hello");
  }
}
