package dev.holdfast.guard.process;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.guard.jdbc.CounterWriter;
import dev.holdfast.guard.jdbc.EachDatabase;
import dev.holdfast.guard.jdbc.GuardDatabase;
import dev.holdfast.guard.jdbc.JdbcGuard;
import dev.holdfast.testing.CiCases;
import dev.holdfast.testing.Depth;
import dev.holdfast.testing.process.ChildJvm;
import dev.holdfast.testing.process.LineProcess;
import dev.holdfast.testing.server.RedisServer;
import java.sql.Connection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;

/**
 * Several processes increment a database counter under one lock, and log each write with its
 * fencing token in a history table. They are randomly killed or paused beyond their leases, and
 * deliberately write with stale tokens. The history table must then contain no stale write.
 *
 * <p>Use {@code -Dcrowd.seconds=120 -Dcrowd.processes=8} for a longer run than the default few
 * seconds, and {@code -Dseed=…} to repeat the random choices.
 */
@Tag("slow")
@Timeout(900)
class ContendingWritersTest {

  private static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(90);
  private static final int SECONDS = Integer.getInteger("crowd.seconds", 5);
  private static final int PROCESSES = Integer.getInteger("crowd.processes", 3);

  private final String resource = GuardDatabase.uniqueName("crowd");
  private final CounterWriter writer = new CounterWriter(JdbcGuard.create(), resource);
  private final long seed = Depth.seed();
  private final Random random = new Random(seed);
  private final List<LineProcess> allProcesses = new ArrayList<>();
  private int pauses;
  private int kills;

  @ParameterizedTest
  @EachDatabase
  @CiCases("POSTGRESQL")
  void pausedAndKilledWriters_commitNoStaleWrite(GuardDatabase database) throws Exception {
    BooleanSupplier hasEnoughWrites =
        () -> countLines("refused") > 0 && countLines("committed") > PROCESSES;
    run(database, "guarded", Duration.ofSeconds(SECONDS), true, hasEnoughWrites);

    List<CounterWriter.Entry> history = writer.history(database);
    System.out.printf(
        "%s, seed %d: %d writes, %d refused, %d leases lost, %d pauses, %d kills%n",
        database, seed, history.size(), countLines("refused"), countLines("lost"), pauses, kills);
    assertThat(violations(database, history)).as("seed %d", seed).isEmpty();
    assertThat(history.size()).isGreaterThan(PROCESSES);
    assertThat(countLines("refused")).isPositive();
  }

  /** Control test: without the fencing-token check, the same workload loses updates. */
  @Test
  void withoutTheGuard_updatesAreLost() throws Exception {
    run(
        GuardDatabase.H2,
        "naive",
        Duration.ofSeconds(2),
        false,
        () -> countLines("committed") > 100);

    assertThat(violations(GuardDatabase.H2, writer.history(GuardDatabase.H2))).isNotEmpty();
  }

  private long countLines(String line) {
    return allProcesses.stream()
        .flatMap(process -> process.lines().stream())
        .filter(line::equals)
        .count();
  }

  private List<String> violations(GuardDatabase database, List<CounterWriter.Entry> history)
      throws Exception {
    try (Connection connection = database.connect()) {
      return CounterWriter.violations(history, writer.readUnguarded(connection));
    }
  }

  /**
   * Runs for at least {@code duration}, and then until {@code hasEnoughWrites} is true, which can
   * take longer on a busy machine.
   */
  private void run(
      GuardDatabase database,
      String mode,
      Duration duration,
      boolean injectFaults,
      BooleanSupplier hasEnoughWrites)
      throws Exception {
    CounterWriter.create(database, resource);
    List<LineProcess> processes = new ArrayList<>();
    try (RedisServer redis = RedisServer.start()) {
      for (int i = 0; i < PROCESSES; i++) {
        processes.add(start(database, redis, mode));
      }
      for (LineProcess process : processes) {
        process.await("ready", RESPONSE_TIMEOUT);
      }
      long end = System.nanoTime() + duration.toNanos();
      while (System.nanoTime() < end || !hasEnoughWrites.getAsBoolean()) {
        sleep(Duration.ofMillis(50 + random.nextInt(300)));
        if (injectFaults) {
          int victim = random.nextInt(PROCESSES);
          if (random.nextInt(4) == 0) {
            kill(processes, victim);
            processes.set(victim, start(database, redis, mode));
          } else {
            pause(processes.get(victim));
          }
        }
      }
      for (LineProcess process : processes) {
        process.send("end");
      }
      for (LineProcess process : processes) {
        assertThat(process.awaitExit(RESPONSE_TIMEOUT)).as("%s", process.errorLines()).isZero();
      }
    } finally {
      processes.forEach(LineProcess::close);
    }
  }

  private LineProcess start(GuardDatabase database, RedisServer redis, String mode) {
    String processSeed = Long.toString(seed + allProcesses.size());
    LineProcess process =
        ChildJvm.of(
                ContendingWriterMain.class,
                database.url(),
                redis.uri(),
                resource,
                processSeed,
                mode)
            .options("-Xmx64m")
            .withClassArchive()
            .start();
    allProcesses.add(process);
    return process;
  }

  /** Pauses the process, usually for longer than its lease. */
  private void pause(LineProcess victim) {
    pauses++;
    victim.pause();
    sleep(SteppedWriterMain.TTL.plusMillis(random.nextInt(800) - 300));
    victim.resume();
  }

  private void kill(List<LineProcess> processes, int victim) {
    kills++;
    processes.get(victim).kill();
  }

  /** Sleeps for a fixed time: the duration is the test input, so there is no condition to await. */
  private static void sleep(Duration duration) {
    long end = System.nanoTime() + duration.toNanos();
    while (System.nanoTime() < end) {
      LockSupport.parkNanos(end - System.nanoTime());
    }
  }
}
