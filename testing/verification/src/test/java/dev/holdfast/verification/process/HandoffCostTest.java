package dev.holdfast.verification.process;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.DistributedLock;
import dev.holdfast.testing.CiCases;
import dev.holdfast.testing.server.RawRedis;
import dev.holdfast.verification.scenario.RedisFixture;
import dev.holdfast.verification.scenario.RemoteClient;
import dev.holdfast.verification.scenario.TestTimeouts;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * With forty waiters in four processes, passing the lock from one holder to the next costs at most
 * two Redis commands on average. The child processes' {@code serve} command locks, waits briefly
 * and unlocks.
 */
// Closing the client releases whatever a failed test still holds.
@Tag("slow")
@SuppressWarnings("LockNotBeforeTry")
class HandoffCostTest {

  private static final int PROCESSES = 4;
  private static final int THREADS_PER_PROCESS = 10;

  /** Long enough that no renewal or poll occurs during the test. */
  private static final Duration TTL = Duration.ofMinutes(3);

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @CiCases("false")
  void fortyWaiters_costTwoCommandsEach(boolean fair) throws Exception {
    try (RedisFixture fixture = RedisFixture.create()) {
      DistributedLock lock = fixture.client(TTL).lock("k");
      lock.lock();
      List<RemoteClient> processes = fixture.processes(PROCESSES, TTL);
      for (RemoteClient process : processes) {
        for (int i = 0; i < THREADS_PER_PROCESS; i++) {
          process.send("t" + i + " serve " + (fair ? "k!fair" : "k") + " 1");
        }
      }
      RedisFixture.awaitQueue(lock, fair ? PROCESSES * THREADS_PER_PROCESS : PROCESSES);
      RawRedis raw = fixture.raw();
      raw.resetStats();

      lock.unlock();
      for (RemoteClient process : processes) {
        process.awaitAll("serve", THREADS_PER_PROCESS, TestTimeouts.LONG);
      }

      int handoffs = PROCESSES * THREADS_PER_PROCESS;
      long commands = RedisFixture.scriptCalls(raw);
      System.out.printf(
          "%s: %d commands for %d handoffs%n", fair ? "fair" : "not fair", commands, handoffs);
      assertThat(commands).isLessThanOrEqualTo(2L * handoffs);
    }
  }
}
