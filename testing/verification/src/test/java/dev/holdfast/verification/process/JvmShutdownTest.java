package dev.holdfast.verification.process;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.DistributedLock;
import dev.holdfast.LockClient;
import dev.holdfast.testing.process.ChildJvm;
import dev.holdfast.testing.process.LineProcess;
import dev.holdfast.verification.scenario.RedisFixture;
import dev.holdfast.verification.scenario.TestTimeouts;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * JVM shutdown releases a lease as soon as its holder has finished, and never before. The child
 * process, {@link ExitingMain}, holds the lock {@code owned} through {@code lock()} and the lock
 * {@code handle} through a {@code Lease}.
 */
@Tag("slow")
class JvmShutdownTest {

  /** Used as a TTL or shutdown timeout that is too long for a test to wait out. */
  private static final Duration HOUR = Duration.ofHours(1);

  private final RedisFixture fixture = RedisFixture.create();
  private final LockClient other = fixture.client(HOUR);

  @AfterEach
  void close() {
    fixture.close();
  }

  private LineProcess start(ExitingMain.Scenario scenario, Duration ttl, Duration grace) {
    LineProcess process =
        fixture.add(
            ChildJvm.of(
                    ExitingMain.class,
                    fixture.server().uri(),
                    ttl.toString(),
                    grace.toString(),
                    scenario.name())
                .withClassArchive()
                .start());
    process.await("ready", TestTimeouts.LONG);
    return process;
  }

  @Test
  void sigterm_renewsUntilTheHolderFinishes_althoughAnotherHookClosesTheClient() throws Exception {
    Duration ttl = Duration.ofSeconds(4);
    LineProcess holder = start(ExitingMain.Scenario.KEEPS_WORKING, ttl, HOUR);
    holder.child().signal("TERM");
    holder.await("exiting", TestTimeouts.LONG);

    assertThat(other.lock("handle").tryLock(ttl.plusSeconds(1))).isFalse();
    assertThat(other.lock("owned").isLocked()).isTrue();
    holder.send("finish");
    holder.await("nested", TestTimeouts.LONG);
    holder.awaitExit(TestTimeouts.LONG);
    assertThat(other.list("*")).isEmpty();
  }

  @Test
  void sigterm_afterTheGracePeriod_reportsTheLoss_andReleasesNothing() {
    LineProcess holder = start(ExitingMain.Scenario.KEEPS_WORKING, HOUR, Duration.ofMillis(100));
    holder.child().signal("TERM");

    holder.await("lost", TestTimeouts.LONG);
    holder.awaitError(line -> line.endsWith("they expire within 1h"), TestTimeouts.LONG);
    holder.awaitExit(TestTimeouts.LONG);
    assertThat(other.list("*")).hasSize(2);
  }

  @Test
  void sigterm_withoutHolders_exitsImmediately_andLeavesNothing() {
    DistributedLock busy = other.lock("owned");
    busy.lock();
    LineProcess waiter = start(ExitingMain.Scenario.WAITS_FOR_LOCK, HOUR, HOUR);
    RedisFixture.awaitQueue(busy, 1);
    waiter.terminate();

    waiter.awaitExit(TestTimeouts.LONG);
    assertThat(busy.inspect().queue()).isEmpty();
    assertThat(other.lock("handle").isLocked()).isFalse();
  }

  @ParameterizedTest
  @EnumSource(names = {"CALLS_EXIT", "RETURNS"})
  void exitInsideACriticalSection_doesNotHang(ExitingMain.Scenario scenario) {
    assertThat(start(scenario, HOUR, HOUR).awaitExit(TestTimeouts.LONG)).isZero();

    assertThat(other.lock("owned").isLocked())
        .as("stays locked after System.exit, because other threads may still be working")
        .isEqualTo(scenario == ExitingMain.Scenario.CALLS_EXIT);
    assertThat(other.lock("handle").isLocked())
        .as("stays locked, because another thread may be using the handle")
        .isTrue();
  }

  @Test
  void exit_keepsAHandleThatAnotherHookUses() throws Exception {
    LineProcess holder = start(ExitingMain.Scenario.PASSES_HANDLE_AND_EXITS, HOUR, HOUR);
    holder.await("exiting", TestTimeouts.LONG);

    assertThat(other.lock("handle").tryLock(Duration.ofMillis(300))).isFalse();
    holder.send("finish");
    holder.await("nested", TestTimeouts.LONG);
    holder.awaitExit(TestTimeouts.LONG);
    assertThat(other.lock("handle").isLocked()).isFalse();
  }
}
