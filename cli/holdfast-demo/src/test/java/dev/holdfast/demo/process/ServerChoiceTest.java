package dev.holdfast.demo.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.embedded.RedisBinary;
import dev.holdfast.testing.Prerequisites;
import dev.holdfast.testing.server.RedisServer;
import dev.holdfast.testing.server.RedisVersion;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The demos choose their server as {@code holdfast run} does. */
@Tag("slow")
class ServerChoiceTest {

  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  @TempDir Path folder;

  /** The demo's whole {@code PATH}. */
  private Path bin;

  @BeforeEach
  void linkUtilities() throws IOException {
    bin = Files.createDirectory(folder.resolve("bin"));
    Files.createSymbolicLink(bin.resolve("setsid"), Path.of("/usr/bin/setsid"));
    Files.createSymbolicLink(bin.resolve("sh"), Path.of("/bin/sh"));
  }

  /** JUnit would warn about each link that leads out of the folder. */
  @AfterEach
  void removeLinks() throws IOException {
    try (Stream<Path> files = Files.list(bin)) {
      for (Path file : files.toList()) {
        Files.delete(file);
      }
    }
  }

  @Test
  void installedServer_runsWithoutANotice_evenAfterABrokenOne() throws Exception {
    Path installed = RedisVersion.DISTRIBUTION.assumeAvailable().executable().orElseThrow();
    installBrokenServer("exit 1");
    Files.createSymbolicLink(bin.resolve("valkey-server"), installed);

    try (DemoProcess demo = start("overrun")) {
      assertThat(servers(demo)).containsExactly(installed.toRealPath());
      assertThat(demo.output()).doesNotContain("bundled");
      interrupt(demo);
    }
  }

  @Test
  void noWorkingServer_bundledOneRuns_andTheHeadingNamesTheRemedy() throws Exception {
    installBrokenServer("exit 1");

    try (DemoProcess demo = start("overrun")) {
      assertThat(servers(demo)).containsExactly(RedisBinary.locate().toRealPath());
      assertThat(demo.process().lines().get(0))
          .startsWith("overrun: ")
          .contains("bundled Redis", "security fixes", "install redis-server");
      assertThat(demo.output()).containsOnlyOnce("bundled");
      interrupt(demo);
    }
  }

  @Test
  void usersRedis_startsNoServer_andHasNoNotice() throws Exception {
    try (RedisServer redis = RedisServer.builder().start();
        DemoProcess demo = start("overrun", "--url", redis.uri())) {
      assertThat(servers(demo)).isEmpty();
      assertThat(demo.output()).doesNotContain("bundled");
      interrupt(demo);
    }
  }

  @Test
  void usersRedis_refusingAPasswordWithASpace_namesTheFile() throws Exception {
    Path file = Files.writeString(folder.resolve("pw"), "s3cret \n");
    try (RedisServer redis = RedisServer.builder().password("s3cret").start();
        DemoProcess demo =
            start(
                "overrun",
                "--url",
                "redis://127.0.0.1:" + redis.port(),
                "--password-file",
                file.toString())) {
      assertThat(demo.awaitExit()).isEqualTo(69);
      assertThat(demo.errors())
          .contains(file + "' has leading or trailing spaces")
          .doesNotContain("s3cret");
    }
  }

  @Test
  void ctrlC_duringATrialRun_leavesNothing() throws Exception {
    Path started = folder.resolve("started");
    installBrokenServer(": >'" + started + "'; exec sleep 600");

    try (DemoProcess demo = start("overrun")) {
      await().atMost(TIMEOUT).until(() -> Files.exists(started));
      interrupt(demo);
    }
  }

  /** Failover needs the most of a server. {@link FailureDemosTest} runs it on the system's. */
  @ParameterizedTest
  @Tag("full")
  @ValueSource(strings = {"bundled", "HOLDFAST_TEST_VALKEY", "HOLDFAST_TEST_REDIS8"})
  void failover_passesOnOtherServers(String source) throws Exception {
    Path server = RedisBinary.locate();
    if (!source.equals("bundled")) {
      String program = System.getenv().getOrDefault(source, "");
      Prerequisites.assume(!program.isEmpty(), source + " is not set: run dev/test --full");
      server = Path.of(program).toAbsolutePath();
      Files.createSymbolicLink(bin.resolve(server.getFileName()), server);
    }

    try (DemoProcess demo = start("failover", "--out", "pictures")) {
      assertThat(servers(demo)).containsOnly(server.toRealPath());
      assertThat(demo.awaitExit()).as(demo.output() + demo.errors()).isZero();
    }
  }

  private DemoProcess start(String... arguments) throws IOException {
    return DemoProcess.startWithPath(bin.toString(), folder, arguments);
  }

  private void installBrokenServer(String script) throws IOException {
    Path file = Files.writeString(bin.resolve("redis-server"), "#!/bin/sh\n" + script + "\n");
    Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwx------"));
  }

  /** The executables of the demo's servers, as the kernel reports them, once a worker has begun. */
  private static List<Path> servers(DemoProcess demo) {
    demo.process().await(line -> line.contains("reads 0"), TIMEOUT);
    return demo.children().stream()
        .flatMap(child -> child.info().command().stream())
        .map(Path::of)
        .filter(program -> program.getFileName().toString().matches("(redis|valkey)-.*"))
        .toList();
  }

  private static void interrupt(DemoProcess demo) throws IOException, InterruptedException {
    List<ProcessHandle> children = demo.children();
    demo.pressCtrlC();
    assertThat(demo.awaitExit()).isEqualTo(130);
    await().atMost(TIMEOUT).until(() -> children.stream().noneMatch(ProcessHandle::isAlive));
    assertThat(demo.errors()).isEmpty();
    assertThat(demo.leftoverFiles()).isEmpty();
  }
}
