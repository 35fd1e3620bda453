package dev.holdfast.cli.process;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.testing.server.RedisServer;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What the administrative commands print besides their results. */
@Tag("slow")
class NoticesTest {
  private static final String ON_TERMINAL = "SHELL=$BASH script -qec \"exec ${*@Q}\" /dev/null";

  @AutoClose
  private static final RedisServer REDIS = RedisServer.builder().password("s3cret").start();

  @TempDir Path folder;

  @AfterEach
  void tearDown() {
    CliProcess.killAllIn(folder);
  }

  private CliProcess.Builder holdfast(String... arguments) {
    return CliProcess.command(folder, arguments)
        .environment(
            "HOLDFAST_URL", REDIS.uri() + "/3" + CliProcess.LONG_CONNECT_TIMEOUT + "&prefix=shop");
  }

  @Test
  void emptyList_saysWhereItLooked_onlyOnATerminal() throws IOException {

    assertThat(holdfast("list", "order:*").inScript(ON_TERMINAL).run().expect(1).out())
        .contains("no lock matching 'order:*'", "/3?prefix=shop")
        .doesNotContain("s3cret");
    assertThat(holdfast("ls", "order:*").run().expect(1).err()).isEmpty();
  }

  @Test
  void listOfAStoreWithoutAQueue_saysThatItCountsNoWaiters() throws IOException {
    String url = REDIS.uri().replace("redis:", "redis-plain:") + CliProcess.LONG_CONNECT_TIMEOUT;
    holdfast("run", "--url", url, "a", "--", "sh", "-c", "echo ready; exec sleep 600")
        .start()
        .awaitOut("ready");

    assertThat(holdfast("ls", "--url", url).inScript(ON_TERMINAL).run().expect(0).out())
        .contains("WAITING counts nobody");
  }

  @Test
  void release_printsNoWarning_andTheHolderLearnsWhoRevoked() throws IOException {
    CliProcess holder =
        holdfast("run", "a", "--", "sh", "-c", "echo ready; exec sleep 600").start();
    holder.awaitOut("ready");

    assertThat(
            holdfast("release", "a", "--any-holder")
                .environment("SUDO_USER", "ann")
                .run()
                .expect(0)
                .err())
        .isEmpty();
    assertThat(holder.awaitExit().expect(79).err()).containsOnlyOnce("holdfast-cli/ann (");
  }
}
