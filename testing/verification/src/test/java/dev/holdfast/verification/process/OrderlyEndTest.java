package dev.holdfast.verification.process;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.DistributedLock;
import dev.holdfast.LockClient;
import dev.holdfast.testing.process.ChildJvm;
import dev.holdfast.testing.process.LineProcess;
import dev.holdfast.verification.scenario.Scene;
import dev.holdfast.verification.scenario.Slack;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** JVM shutdown releases a lease as soon as its holder has finished, and never before. */
@Tag("slow")
class OrderlyEndTest {

  /** As a TTL or a grace period: a test that waited for it would time out. */
  private static final Duration HOUR = Duration.ofHours(1);

  private final Scene scene = Scene.set();
  private final LockClient other = scene.client(HOUR);

  @AfterEach
  void close() {
    scene.close();
  }

  private LineProcess start(ExitingMain.Program program, Duration ttl, Duration grace) {
    LineProcess process =
        scene.add(
            ChildJvm.of(
                    ExitingMain.class,
                    scene.server().uri(),
                    ttl.toString(),
                    grace.toString(),
                    program.name())
                .withClassArchive()
                .start());
    process.await("ready", Slack.LONG);
    return process;
  }

  @Test
  void sigterm_renewsUntilTheHolderFinishes_althoughAnotherHookClosesTheClient() throws Exception {
    Duration ttl = Duration.ofSeconds(4);
    LineProcess holder = start(ExitingMain.Program.WORKS, ttl, HOUR);
    holder.child().signal("TERM");
    holder.await("exiting", Slack.LONG);

    assertThat(other.lock("handle").tryLock(ttl.plusSeconds(1))).isFalse();
    assertThat(other.lock("owned").isLocked()).isTrue();
    holder.send("finish");
    holder.await("nested", Slack.LONG);
    holder.awaitExit(Slack.LONG);
    assertThat(other.list("*")).isEmpty();
  }

  @Test
  void sigterm_afterTheGracePeriod_reportsTheLoss_andReleasesNothing() {
    LineProcess holder = start(ExitingMain.Program.WORKS, HOUR, Duration.ofMillis(100));
    holder.child().signal("TERM");

    holder.await("lost", Slack.LONG);
    holder.awaitError(line -> line.endsWith("they expire within 1h"), Slack.LONG);
    holder.awaitExit(Slack.LONG);
    assertThat(other.list("*")).hasSize(2);
  }

  @Test
  void sigterm_withoutHolders_exitsAtOnce_andLeavesNothing() {
    DistributedLock busy = other.lock("owned");
    busy.lock();
    LineProcess waiter = start(ExitingMain.Program.WAITS, HOUR, HOUR);
    Scene.awaitQueue(busy, 1);
    waiter.terminate();

    waiter.awaitExit(Slack.LONG);
    assertThat(busy.inspect().queue()).isEmpty();
    assertThat(other.lock("handle").isLocked()).isFalse();
  }

  @ParameterizedTest
  @EnumSource(names = {"CALLS_EXIT", "RETURNS"})
  void exitInsideACriticalSection_doesNotHang(ExitingMain.Program program) {
    assertThat(start(program, HOUR, HOUR).awaitExit(Slack.LONG)).isZero();

    assertThat(other.lock("owned").isLocked())
        .as("the caller of exit may have workers")
        .isEqualTo(program == ExitingMain.Program.CALLS_EXIT);
    assertThat(other.lock("handle").isLocked()).as("may be in use by another thread").isTrue();
  }

  @Test
  void exit_keepsAHandleThatAnotherHookWorksUnder() throws Exception {
    LineProcess holder = start(ExitingMain.Program.PASSES_HANDLE_AND_EXITS, HOUR, HOUR);
    holder.await("exiting", Slack.LONG);

    assertThat(other.lock("handle").tryLock(Duration.ofMillis(300))).isFalse();
    holder.send("finish");
    holder.await("nested", Slack.LONG);
    holder.awaitExit(Slack.LONG);
    assertThat(other.lock("handle").isLocked()).isFalse();
  }
}
