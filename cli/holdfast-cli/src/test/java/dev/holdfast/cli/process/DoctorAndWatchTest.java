package dev.holdfast.cli.process;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.testing.server.RawRedis;
import dev.holdfast.testing.server.RedisServer;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code doctor}, {@code ls --watch} and minimum hold times, as an operator sees them. */
@Tag("slow")
class DoctorAndWatchTest {

  @TempDir Path folder;
  private final RedisServer server = RedisServer.builder().password("s3cret").start();

  @AfterEach
  void tearDown() {
    CliProcess.killAllIn(folder);
    server.close();
  }

  private CliProcess.Builder command(String... arguments) {
    return CliProcess.command(folder, arguments)
        .environment("HOLDFAST_URL", server.uri() + CliProcess.LONG_CONNECT_TIMEOUT);
  }

  @Test
  void doctor_exitCodeReflectsTheWorstFinding() throws IOException {
    try (RawRedis raw = server.raw()) {
      raw.command("CONFIG", "SET", "appendonly", "no");
      command("doctor", "--strict").run().expect(0);
      String withoutPause = server.uri() + CliProcess.LONG_CONNECT_TIMEOUT + "&longestTtl=0s";
      assertThat(command("doctor", "--url", withoutPause).run().expect(0).out())
          .contains("WARNING  persistence", "consequence:", "remedy:")
          .doesNotContain("s3cret");
      command("doctor", "--strict", "--url", withoutPause).run().expect(78);
      raw.command("CONFIG", "SET", "maxmemory", "1gb");
      raw.command("CONFIG", "SET", "maxmemory-policy", "allkeys-lru");
    }
    assertThat(command("doctor").run().out()).contains("allkeys-lru", "eviction=ignore");
    String ignoring = server.uri() + CliProcess.LONG_CONNECT_TIMEOUT + "&eviction=ignore";
    CliProcess.Result unsafe = command("doctor", "--json", "--url", ignoring).run().expect(78);
    assertThat(unsafe.out())
        .hasLineCount(1)
        .contains("\"status\":\"unsafe\",\"findings\"", "allkeys-lru");
    assertThat(unsafe.err()).doesNotContain("s3cret", "allkeys-lru");

    server.kill();
    assertThat(command("doctor", "--json").run().expect(69).out())
        .contains("\"check\":\"connection\"")
        .doesNotContain("s3cret");
  }

  @Test
  void watch_reportsAnOutage_andRecovers() throws Exception {
    CliProcess watch =
        command(
                "ls",
                "--watch",
                "--json",
                "--interval",
                "500ms",
                "--url",
                server.uri() + "?connectTimeout=30s")
            .start();
    try {
      watch.awaitOut("\"locks\":[]");
      server.kill();
      watch.awaitOut("\"error\":");
      server.restartWithoutData();
      try (LockClient client = LockClient.connect(server.uri() + CliProcess.LONG_CONNECT_TIMEOUT);
          Lease lease = client.lock("job").acquire()) {
        watch.awaitOut("\"token\":\"" + lease.fencingToken());
      }
    } finally {
      watch.kill();
    }
  }

  @Test
  void pipedWatch_hasNoEscapeSequences_andEndsWithItsReader() throws IOException {
    CliProcess.Result result =
        command("ls", "--watch", "--interval", "500ms")
            .environment("TERM", "xterm")
            .inScript("\"$@\" | head -n 2")
            .run();

    assertThat(result.expect(0).out()).contains("0 in use", "WAITING").doesNotContain("\033");
  }

  @Test
  void minimumHold_isDisplayed_andReleased() throws Exception {
    try (LockClient client = LockClient.connect(server.uri() + CliProcess.LONG_CONNECT_TIMEOUT)) {
      client.lock("job").atLeast(Duration.ofHours(1)).acquire().close();
    }

    assertThat(command("ls").run().expect(0).out()).contains("MIN-HOLD", "(holder gone)");
    assertThat(command("show", "job").run().expect(0).out()).contains("of its minimum hold time");
    assertThat(command("show", "job", "--json").run().expect(0).out())
        .contains("\"minimumHoldUntil\":", "\"minimumHoldOnly\":true");
    command("release", "job", "--any-holder").run().expect(0);
    command("ls").run().expect(1);
  }

  @Test
  void cachedLock_isMarked() throws Exception {
    try (LockClient client = LockClient.connect(server.uri() + CliProcess.LONG_CONNECT_TIMEOUT)) {
      client.lock("partition").cached(Duration.ofSeconds(630)).acquire().close();

      assertThat(command("ls").run().expect(0).out()).contains("CACHE", "630s");
      assertThat(command("show", "partition", "--json").run().expect(0).out())
          .contains("\"cacheMillis\":630000");
    }
  }

  @Test
  void lineBreakInAName_doesNotSplitAnError() throws Exception {
    String plainFormatUrl =
        server.uri().replace("redis:", "redis-plain:") + CliProcess.LONG_CONNECT_TIMEOUT;

    try (LockClient client = LockClient.connect(plainFormatUrl)) {
      String token = Long.toString(client.lock("a\nb").acquire().fencingToken());
      assertThat(
              command("release", "a\nb", "--token", token, "--force", "--url", plainFormatUrl)
                  .run()
                  .expect(69)
                  .err())
          .hasLineCount(1)
          .contains("a\\u{a}b");
    }
  }
}
