package dev.holdfast.cli.process;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.testing.Depth;
import dev.holdfast.testing.process.Polling;
import dev.holdfast.testing.server.RedisServer;
import dev.holdfast.testing.server.RedisVersion;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.MethodSource;

/** Several {@code holdfast run} processes contend for one lock. */
@ParameterizedClass
@MethodSource("stores")
@Tag("slow")
class ContentionTest {

  /** The store that the processes use. */
  enum Store {
    EMBEDDED,
    EXTERNAL
  }

  private static final String HOLD_SCRIPT = "echo ready; exec sleep 600";

  @Parameter Store store;
  @TempDir Path folder;
  private @Nullable RedisServer server;
  private final List<CliProcess> started = new ArrayList<>();

  static List<Store> stores() {
    return Depth.isFull() ? List.of(Store.values()) : List.of(Store.EMBEDDED);
  }

  @AfterEach
  void tearDown() {
    started.forEach(CliProcess::kill);
    CliProcess.killAllIn(folder);
    if (server != null) {
      server.close();
    }
  }

  private CliProcess.Builder command(String script, String... options) {
    List<String> arguments = new ArrayList<>(List.of("run", "demo"));
    arguments.addAll(List.of(options));
    arguments.addAll(List.of("--", "sh", "-c", script));
    CliProcess.Builder builder = CliProcess.command(folder, arguments.toArray(String[]::new));
    if (store == Store.EXTERNAL) {
      if (server == null) {
        server = RedisServer.builder().version(RedisVersion.EMBEDDED_6_2).password("pw").start();
      }
      builder.environment("HOLDFAST_URL", server.uri() + CliProcess.LONG_CONNECT_TIMEOUT);
    }
    return builder;
  }

  private CliProcess start(String script, String... options) throws IOException {
    CliProcess run = command(script, options).start();
    started.add(run);
    return run;
  }

  private CliProcess startHolder(String... options) throws IOException {
    CliProcess holder = start(HOLD_SCRIPT, options);
    holder.awaitOut("ready");
    return holder;
  }

  @Test
  void heldLock_noWait_exitsBusyAndNamesTheHolder() throws IOException {
    CliProcess holder = startHolder("--note", "release 1.7");
    assertThat(command("echo in", "--wait", "0").run().expect(75).err())
        .contains("pid " + holder.pid(), "release 1.7");
    assertThat(command("echo in", "-n", "-E", "9").run().expect(9).out()).isEmpty();
    assertThat(command("echo in", "-n", "--quiet").run().expect(75).err()).isEmpty();
    assertThat(command("echo in", "--wait", "300ms").run().expect(75).out()).isEmpty();
  }

  @Test
  void waiter_reportsTheHolder_andAcquiresWhenItExits() throws IOException {
    CliProcess holder = startHolder();
    CliProcess waiter = start("echo in");
    waiter.awaitErr("waiting for 'demo'");
    waiter.awaitErr("in the queue");
    assertThat(waiter.err())
        .containsPattern(
            "held by holdfast-run .*pid " + holder.pid() + ".* since [0-9:]{8} .*place 1 of 1");
    holder.signal("TERM");
    holder.awaitExit().expect(143);
    assertThat(waiter.awaitExit().expect(0).out()).isEqualTo("in\n");
  }

  @Test
  void ctrlCOnHolder_waiterAcquiresAtOnce() throws Exception {
    CliProcess holder = startHolder("--ttl", "1h");
    CliProcess waiter = start("echo in", "--ttl", "1h");
    waiter.awaitErr("waiting for 'demo'");
    holder.pressCtrlC();
    waiter.awaitOut("in");
    holder.awaitExit().expect(130);
  }

  @Test
  void killedHolder_commandIsKilled_andWaiterAcquiresWithinTheTtl() throws IOException {
    CliProcess holder = start("echo pid $$ ready; exec sleep 600", "--ttl", "12s");
    holder.awaitOut("ready");
    long commandPid = Long.parseLong(holder.out().strip().replaceAll("[^0-9]", ""));
    // With a TTL of 1h the waiter rarely polls, so it acquires in time only if it wakes when the
    // holder's session expires.
    CliProcess waiter = start("echo in", "--ttl", "1h");
    waiter.awaitErr("waiting for 'demo'");
    holder.kill();
    Polling.until(
        CliProcess.TIMEOUT,
        () -> ProcessHandle.of(commandPid).isEmpty(),
        () -> "the command to die");
    waiter.awaitOut("in");
    waiter.awaitExit().expect(0);
  }

  @Test
  @Tag("full")
  void stoppedWhileWaiting_leavesTheQueue() throws Exception {
    CliProcess holder = startHolder();
    for (Map.Entry<String, Integer> stop : Map.of("INT", 130, "TERM", 143, "HUP", 129).entrySet()) {
      CliProcess waiter = start("echo in");
      waiter.awaitErr("place 1 of 1");
      waiter.signal(stop.getKey());
      assertThat(waiter.awaitExit().expect(stop.getValue()).out()).isEmpty();
    }
    CliProcess next = start("echo in");
    next.awaitErr("place 1 of 1");
    holder.pressCtrlC();
    next.awaitExit().expect(0);
  }

  @Test
  void tokens_increase() throws IOException {
    long last = 0;
    for (int i = 0; i < 4; i++) {
      String out = command("echo $HOLDFAST_TOKEN").run().expect(0).out();
      long token = Long.parseLong(out.strip());
      assertThat(token).isGreaterThan(last);
      last = token;
    }
  }

  @Test
  void concurrentRuns_areMutuallyExclusive() throws IOException {
    // mkdir fails if another process is in the critical section.
    String criticalSection = "mkdir inside || exit 99; sleep 0.05; rmdir inside";
    List<CliProcess> runs = new ArrayList<>();
    for (int i = 0; i < 6; i++) {
      runs.add(start(criticalSection, i % 2 == 0 ? "--fair" : "--verbose"));
    }
    for (CliProcess run : runs) {
      run.awaitExit().expect(0);
    }
  }

  @Test
  void json_printsOneEventPerLine_withStringTokens() throws IOException {
    CliProcess holder = startHolder("--note", "a \"note\"");
    CliProcess waiter = start("echo in", "--json");
    waiter.awaitErr("\"place\":1");
    holder.signal("TERM");
    List<Map<String, Object>> events = waiter.awaitExit().expect(0).events();
    assertThat(events)
        .extracting(event -> event.get("event"))
        .containsSubsequence("waiting", "acquired", "command-ended", "released");
    for (Map<String, Object> event : events) {
      if ("acquired".equals(event.get("event"))) {
        assertThat((String) event.get("token")).matches("[0-9]{16,}");
      } else if (event.containsKey("place")) {
        // Skips the notices printed before the waiter was queued.
        assertThat(event.get("holders").toString())
            .contains("pid=" + holder.pid(), "note=a \"note\"", "token=");
        assertThat(event)
            .containsEntry("event", "waiting")
            .containsEntry("place", 1L)
            .containsEntry("queueLength", 1L);
      }
    }
  }

  @Test
  void quiet_printsNothing() throws IOException {
    assertThat(command("true", "--quiet").run().expect(0).err()).isEmpty();
  }
}
