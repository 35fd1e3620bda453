package dev.holdfast.cli.process;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.testing.server.RedisServer;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Cron jobs that are due while a fresh Redis pauses its grants. */
@Tag("slow")
class PausedCronTest {

  @TempDir Path folder;
  private final RedisServer redis = RedisServer.builder().firstStart().start();

  @AfterEach
  void tearDown() {
    CliProcess.killAllIn(folder);
    redis.close();
  }

  private CliProcess start(String flag, String options) throws IOException {
    return CliProcess.command(
            folder, "run", "job", flag, "-E", "0", "--at-least", "1h", "--", "echo", "ran")
        .environment("HOLDFAST_URL", redis.uri() + options + "&local=false")
        .start();
  }

  @Test
  void twoServers_runTheJobOnce() throws IOException {
    CliProcess first = start("-qn", "?ttl=5s&longestTtl=5s");
    CliProcess second = start("-qn", "?ttl=5s&longestTtl=5s");
    assertThat(List.of(first.awaitExit(), second.awaitExit()))
        .extracting(result -> result.expect(0).out())
        .containsExactlyInAnyOrder("ran\n", "");
  }

  @Test
  @Tag("full")
  void term_endsTheWait_andAWaitTimeKeepsItsLimit() throws IOException {
    CliProcess job = start("-n", "?longestTtl=10m");
    assertThat(start("--wait=1", "?longestTtl=10m").awaitExit().expect(69).err())
        .doesNotContain("postponed");
    job.awaitErr("The job is postponed");
    job.signal("TERM");
    assertThat(job.awaitExit().expect(143).out()).isEmpty();
  }
}
