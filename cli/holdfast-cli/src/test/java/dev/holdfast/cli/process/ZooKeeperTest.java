package dev.holdfast.cli.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.testing.server.ZooKeeperNode;
import java.io.IOException;
import java.net.URL;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The CLI as real processes on a real ZooKeeper. */
@Tag("slow")
class ZooKeeperTest {

  @AutoClose
  private static final ZooKeeperNode SERVER = ZooKeeperNode.start("maxSessionTimeout=60000");

  private static final String URL = SERVER.uri() + CliProcess.LONG_CONNECT_TIMEOUT;

  @TempDir Path folder;

  @AfterEach
  void tearDown() {
    CliProcess.killAllIn(folder);
  }

  private CliProcess.Builder command(String args, String... rest) {
    return CliProcess.command(
        folder,
        Stream.concat(Stream.of((args + " --url " + URL).split(" ")), Stream.of(rest))
            .toArray(String[]::new));
  }

  private CliProcess startHolder(String args) throws IOException {
    CliProcess holder =
        command("run " + args, "--", "sh", "-c", "echo ready; exec sleep 600").start();
    holder.awaitOut("ready");
    return holder;
  }

  @Test
  void lock_isHeldListedAndRevoked_withoutDriverLogs() throws IOException {
    CliProcess holder = startHolder("demo");

    command("run demo --wait 0", "--", "true").run().expect(75);
    assertThat(command("ls").run().expect(0).out()).contains("demo");
    assertThat(command("show demo").run().expect(0).out()).contains("pid " + holder.pid());
    command("release demo --any-holder").run().expect(0);

    holder.awaitExit().expect(79);
    assertThat(command("run demo --wait 0", "--", "true").run().expect(0).err())
        .doesNotContain("SLF4J", "org.apache");
  }

  @Test
  void killedHolder_releasesItsLock_butNotItsMinimumHold() throws Exception {
    CliProcess cron = startHolder("cron --ttl 4s --at-least 10m");
    CliProcess withoutMinimumHold = startHolder("plain --ttl 4s");

    for (CliProcess holder : List.of(cron, withoutMinimumHold)) {
      ProcessHandle.of(holder.pid()).orElseThrow().destroyForcibly();
    }
    await()
        .atMost(Duration.ofSeconds(60))
        .until(() -> SERVER.command("mntr").contains("zk_global_sessions\t0"));

    command("run plain --wait 0", "--", "true").run().expect(0);
    command("run cron --wait 0", "--", "true").run().expect(75);
  }

  @Test
  void optionsThatCannotBeHonoured_areReported() throws IOException {
    assertThat(command("run long --ttl 1h", "--", "true").run().expect(0).err())
        .contains("shortened the session TTL from 1h to");

    String curator = SERVER.uri() + "?layout=curator";
    assertThat(
            CliProcess.command(
                    folder, "run", "job", "-q", "--at-least", "5m", "--url", curator, "--", "true")
                .run()
                .expect(64)
                .err())
        .contains("not supported with layout=curator");
  }

  @Test
  void doctor_reportsTheServerAndAHandoff() throws IOException {
    assertThat(command("doctor").run().out())
        .contains("standalone", "voting members: 1", "handoff")
        .doesNotContainIgnoringCase("failed");
  }
}
