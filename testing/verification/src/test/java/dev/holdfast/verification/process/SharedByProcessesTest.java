package dev.holdfast.verification.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.DistributedReadWriteLock;
import dev.holdfast.DistributedSemaphore;
import dev.holdfast.Permits;
import dev.holdfast.verification.scenario.RedisFixture;
import dev.holdfast.verification.scenario.RemoteClient;
import dev.holdfast.verification.scenario.TestTimeouts;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Readers, writers and permit holders in several processes, which may be killed under load. */
// Closing the client releases whatever a failed test still holds.
@Tag("slow")
@SuppressWarnings("LockNotBeforeTry")
class SharedByProcessesTest {

  /** The TTL of the processes that are killed. */
  private static final Duration TTL = Duration.ofSeconds(3);

  private static final int PROCESSES = 3;
  private static final int ROUNDS = 40;
  private static final int ENDLESS_ROUNDS = 1_000_000;

  /**
   * The weight of a writer when the weights of simultaneous holders are summed; a reader weighs 1.
   * It exceeds that of all readers together, so any overlap with a writer is detected.
   */
  private static final int WRITER_WEIGHT = 1_000;

  private static final int PERMITS = 4;

  @Test
  void readersOverlap_andWritersAreExclusive() throws Exception {
    try (RedisFixture fixture = RedisFixture.create()) {
      List<RemoteClient> processes = fixture.processes(PROCESSES, TestTimeouts.LONG);
      for (RemoteClient process : processes) {
        process.send("r1 cycleLock k read " + ROUNDS);
        process.send("r2 cycleLock k read " + ROUNDS);
        process.send("w cycleLock k write " + ROUNDS);
      }
      HoldIntervals reads = new HoldIntervals();
      HoldIntervals all = new HoldIntervals();
      for (RemoteClient process : processes) {
        process
            .results("cycleLock", 3, TestTimeouts.LONG)
            .forEach((thread, intervals) -> {
              if (thread.startsWith("r")) {
                reads.add(intervals, 1);
              }
              all.add(intervals, thread.startsWith("r") ? 1 : WRITER_WEIGHT);
            });
      }
      assertThat(all.count()).isEqualTo(3 * PROCESSES * ROUNDS);
      assertThat(all.maxConcurrentUnits()).isEqualTo(WRITER_WEIGHT);
      assertThat(reads.maxConcurrentUnits()).isBetween(2L, 2L * PROCESSES);
      assertThat(fixture.lockKeys()).isEmpty();
    }
  }

  @Test
  void heldPermits_neverExceedTheCapacity() throws Exception {
    try (RedisFixture fixture = RedisFixture.create()) {
      List<RemoteClient> processes = fixture.processes(PROCESSES, TestTimeouts.LONG);
      DistributedSemaphore semaphore = fixture.client(TestTimeouts.LONG).semaphore("s");
      semaphore.trySetPermits(PERMITS);
      for (RemoteClient process : processes) {
        for (int permits = 1; permits <= PERMITS; permits++) {
          process.send("t" + permits + " cyclePermits s " + ROUNDS + " " + permits);
        }
      }
      HoldIntervals intervals = new HoldIntervals();
      for (RemoteClient process : processes) {
        process
            .results("cyclePermits", PERMITS, TestTimeouts.LONG)
            .forEach(
                (thread, times) -> intervals.add(times, Integer.parseInt(thread.substring(1))));
      }
      assertThat(intervals.count()).isEqualTo(PERMITS * PROCESSES * ROUNDS);
      assertThat(intervals.maxConcurrentUnits()).isEqualTo(PERMITS);
      assertThat(semaphore.availablePermits()).isEqualTo(PERMITS);
      assertThat(fixture.lockKeys()).isEmpty();
    }
  }

  @Test
  void killedProcess_leavesNothing_whateverItWasDoing() throws Exception {
    try (RedisFixture fixture = RedisFixture.create()) {
      List<RemoteClient> processes = fixture.processes(PROCESSES, TTL);
      DistributedReadWriteLock lock = fixture.client(TestTimeouts.LONG).readWriteLock("k");
      DistributedSemaphore semaphore = fixture.client(TestTimeouts.LONG).semaphore("s");
      semaphore.trySetPermits(PERMITS);
      for (RemoteClient process : processes) {
        process.send("r cycleLock k read " + ENDLESS_ROUNDS);
        process.send("w cycleLock k write " + ENDLESS_ROUNDS);
        process.send("u1 cyclePermits s " + ENDLESS_ROUNDS + " 1");
        process.send("u4 cyclePermits s " + ENDLESS_ROUNDS + " " + PERMITS);
      }
      for (RemoteClient process : processes) {
        // Kill the process only after the workload has run for a while.
        for (int i = 0; i < 20; i++) {
          assertThat(lock.writeLock().tryLock(TestTimeouts.LONG)).isTrue();
          lock.writeLock().unlock();
          semaphore.acquire(PERMITS, TestTimeouts.LONG).close();
        }
        process.process().kill();
      }
      assertThat(lock.writeLock().tryLock(TestTimeouts.LONG)).isTrue();
      lock.writeLock().unlock();
      try (Permits all = semaphore.acquire(PERMITS, TestTimeouts.LONG)) {
        assertThat(all.isHeld()).isTrue();
      }
      await("all permits and locks to be released")
          .atMost(TestTimeouts.LONG)
          .until(() -> semaphore.availablePermits() == PERMITS && fixture.lockKeys().isEmpty());
    }
  }
}
