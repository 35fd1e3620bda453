package dev.holdfast.cli.process;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.LockClient;
import dev.holdfast.testing.proxy.AfterDrop;
import dev.holdfast.testing.proxy.FaultTrap;
import dev.holdfast.testing.proxy.MessageMatcher;
import dev.holdfast.testing.proxy.TcpProxy;
import dev.holdfast.testing.server.RedisServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The behaviour of the CLI when its store fails. */
@Tag("slow")
class StoreFaultTest {

  private static final String PRINT_TERM_SCRIPT =
      "trap 'echo got-TERM' TERM; echo ready $$; while :; do sleep 0.01; done 2>/dev/null";

  @TempDir Path folder;

  @AfterEach
  void tearDown() {
    CliProcess.killAllIn(folder);
  }

  private CliProcess.Builder command(String url, String script, String... options) {
    List<String> arguments = new ArrayList<>(List.of("run", "demo", "--url", url));
    arguments.addAll(List.of(options));
    arguments.addAll(List.of("--", "sh", "-c", script));
    return CliProcess.command(folder, arguments.toArray(String[]::new));
  }

  @ParameterizedTest
  @ValueSource(strings = {"--verbose", "--json", "--quiet"})
  void wrongPassword_isReportedWithoutThePassword(String verbosity) throws IOException {
    try (RedisServer server = RedisServer.builder().password("right").start()) {
      String url = "redis://:s3cret-w0rd@127.0.0.1:" + server.port();
      CliProcess.Result result = command(url, "true", verbosity).run().expect(69);
      assertThat(result.err()).isNotEmpty().doesNotContain("s3cret-w0rd");
    }
  }

  @Test
  void redisPlainLock_deletedAndAcquiredByAnotherClient_isLost() throws Exception {
    try (RedisServer server = RedisServer.start()) {
      String url = "redis-plain://127.0.0.1:" + server.port() + CliProcess.LONG_CONNECT_TIMEOUT;
      try (LockClient other = LockClient.connect(url);
          var admin = server.raw()) {
        CliProcess holder = command(url, "echo ready; exec sleep 600", "--ttl", "6s").start();
        holder.awaitOut("ready");
        // The holder's next renewal must find no key, rather than the other client's value.
        holder.pause();
        assertThat(admin.command("DEL", "demo")).isEqualTo(1L);
        other.lock("demo").tryAcquire(CliProcess.TIMEOUT).orElseThrow().close();
        holder.resume();
        holder.awaitExit().expect(79);
        assertThat(admin.command("EXISTS", "demo")).isEqualTo(0L);
      }
    }
  }

  @Test
  void passwordsInUrls_areNeverShown() throws IOException {
    try (RedisServer server = RedisServer.builder().password("s3cret-w0rd").start()) {
      CliProcess.Result result =
          command(server.uri() + CliProcess.LONG_CONNECT_TIMEOUT, "env", "--verbose")
              .run()
              .expect(0);
      assertThat(result.out())
          .contains("HOLDFAST_STORE=redis://127.0.0.1:" + server.port())
          .doesNotContain("s3cret-w0rd");
      assertThat(result.err()).doesNotContain("s3cret-w0rd");
    }
    assertThat(command("redis://:s3cret-w0rd@host:port", "true").run().expect(64).err())
        .doesNotContain("s3cret-w0rd");
    assertThat(command("bogus://:s3cret-w0rd@host", "true").run().expect(64).err())
        .doesNotContain("s3cret-w0rd");
  }

  @ParameterizedTest
  @CsvSource({"0,15s", "16s,16s"})
  @Tag("full")
  void unresponsiveStore_waitOptionLimitsConnecting(String wait, String reportedTimeout)
      throws IOException {
    try (ServerSocket silent = new ServerSocket(0, 50, InetAddress.getLoopbackAddress())) {
      String url = "redis://127.0.0.1:" + silent.getLocalPort() + "?connectTimeout=5m";
      assertThat(command(url, "true", "--wait", wait).run().expect(69).err())
          .startsWith("holdfast: Redis at 127.0.0.1:" + silent.getLocalPort())
          .contains("can't be reached: no answer in " + reportedTimeout + ";");
    }
  }

  @Test
  void ls_connectionBreaksDuringHandshake_reconnects() throws IOException {
    try (RedisServer server = RedisServer.start();
        TcpProxy proxy = TcpProxy.to(server.host(), server.port())) {
      FaultTrap fault = proxy.dropReply(MessageMatcher.next(), AfterDrop.CUT);
      String url = "redis://127.0.0.1:" + proxy.port();
      // Exit code 1 means that the listing succeeded and was empty.
      assertThat(CliProcess.command(folder, "ls", "--url", url).run().expect(1).err()).isEmpty();
      assertThat(fault.isTriggered()).isTrue();
    }
  }

  @Test
  @Tag("full")
  void storeRestartsEmpty_commandKeepsItsLock() throws IOException {
    try (RedisServer server = RedisServer.start()) {
      String url = server.uri() + CliProcess.LONG_CONNECT_TIMEOUT;
      Path finish = folder.resolve("finish");
      String script = "echo ready; until [ -e '" + finish + "' ]; do sleep 0.05; done";
      CliProcess run = command(url, script).start();
      run.awaitOut("ready");
      server.restartWithoutData();
      run.awaitErr("was reclaimed");
      Files.createFile(finish);
      run.awaitExit().expect(0);
    }
  }

  @Test
  void storeLosesItsData_withoutReclaiming_commandIsKilled() throws IOException {
    try (RedisServer server = RedisServer.builder().start()) {
      String url = server.uri() + CliProcess.LONG_CONNECT_TIMEOUT + "&longestTtl=0s";
      CliProcess run = command(url, PRINT_TERM_SCRIPT, "--json").start();
      run.awaitOut("ready");
      server.restartWithoutData();
      CliProcess.Result result = run.awaitExit().expect(79);
      assertThat(result.events())
          .filteredOn(event -> "command-ended".equals(event.get("event")))
          .extracting(event -> event.get("exitCode"))
          .containsExactly(137L);
    }
  }

  @Test
  void partition_commandReceivesTermThenKill_beforeTheNextHolderAcquires() throws IOException {
    try (RedisServer server = RedisServer.builder().start();
        TcpProxy proxy = TcpProxy.to("127.0.0.1", server.port())) {
      String url = "redis://127.0.0.1:" + proxy.port();
      CliProcess run =
          command(url, PRINT_TERM_SCRIPT, "--ttl", "6s", "--kill-after", "2s", "--json").start();
      run.awaitOut("ready");
      String pid = run.out().strip().substring("ready ".length());
      proxy.blackHole();
      run.awaitOut("got-TERM");
      // The next holder must find the first command dead.
      CliProcess next =
          command(
                  server.uri() + CliProcess.LONG_CONNECT_TIMEOUT,
                  "if kill -0 " + pid + "; then echo overlap; else echo in; fi")
              .start();
      CliProcess.Result result = run.awaitExit().expect(79);
      assertThat(result.out()).isEqualTo("ready " + pid + "\ngot-TERM\n");
      Map<String, Object> end =
          result.events().stream()
              .filter(event -> "command-ended".equals(event.get("event")))
              .findFirst()
              .orElseThrow();
      assertThat(end).containsEntry("exitCode", 137L);
      assertThat(next.awaitExit().expect(0).out()).isEqualTo("in\n");
    }
  }

  @Test
  void connectionReset_commandIsUnaffected() throws IOException {
    try (RedisServer server = RedisServer.builder().start();
        TcpProxy proxy = TcpProxy.to("127.0.0.1", server.port())) {
      String url = "redis://127.0.0.1:" + proxy.port();
      CliProcess run =
          command(url, "trap 'exit 3' TERM; echo ready; for i in $(seq 60); do sleep 0.1; done")
              .start();
      run.awaitOut("ready");
      proxy.reset();
      assertThat(run.awaitExit().expect(0).out()).isEqualTo("ready\n");
    }
  }

  @Test
  void storePausedAtRelease_keepsTheExitCode_andReportsTheUnconfirmedRelease() throws IOException {
    try (RedisServer server = RedisServer.builder().start()) {
      CliProcess run =
          command(
                  server.uri() + CliProcess.LONG_CONNECT_TIMEOUT,
                  "echo ready; while [ ! -e stop ]; do sleep 0.05; done; exit 4")
              .start();
      run.awaitOut("ready");
      server.pause();
      java.nio.file.Files.createFile(folder.resolve("stop"));
      CliProcess.Result result = run.awaitExit().expect(4);
      assertThat(result.err()).contains("demo");
      server.resume();
    }
  }

  @Test
  void embeddedServerKilled_restartsWithTheLock() throws IOException {
    CliProcess run =
        CliProcess.command(
                folder,
                "run",
                "demo",
                "--",
                "sh",
                "-c",
                "echo ready; while [ ! -e stop ]; do sleep 0.05; done")
            .start();
    run.awaitOut("ready");
    ProcessHandle.allProcesses()
        .filter(process -> process.info().command().orElse("").matches(".*/(redis|valkey)-[^/]+"))
        .filter(process -> belongsToThisTest(process.pid()))
        .forEach(ProcessHandle::destroyForcibly);
    CliProcess.command(folder, "run", "demo", "-n", "--", "true").run().expect(75);
    java.nio.file.Files.createFile(folder.resolve("stop"));
    run.awaitExit().expect(0);
  }

  private boolean belongsToThisTest(long pid) {
    try {
      return java.nio.file.Files.readSymbolicLink(Path.of("/proc/" + pid + "/cwd"))
          .startsWith(folder.toRealPath());
    } catch (IOException e) {
      return false;
    }
  }
}
