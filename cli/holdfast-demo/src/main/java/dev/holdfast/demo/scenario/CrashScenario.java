package dev.holdfast.demo.scenario;

import static dev.holdfast.demo.event.EventType.DONE;
import static dev.holdfast.demo.event.EventType.READ;
import static dev.holdfast.demo.event.EventType.READY;
import static dev.holdfast.demo.event.EventType.REQUESTED;

import dev.holdfast.demo.environment.DemoEnvironment;
import dev.holdfast.demo.environment.WorkerProcess;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/**
 * A worker is killed while it holds the lock, and restarted. The naive worker then deletes the
 * lock, assuming that it is left over from the crash, although another worker holds it by then.
 *
 * <p>The "restarted" process is started in advance, so that the picture does not depend on JVM
 * startup time. The worker command {@code round N} increments the counter under the lock, working
 * for N ms; with {@code wait}, the write is delayed until {@code go}.
 */
final class CrashScenario implements FailureScenario {

  private static final String RESTARTED_A = "A again";

  @Override
  public String name() {
    return "crash";
  }

  @Override
  public String title() {
    return "a worker is killed while it holds the lock";
  }

  @Override
  public Duration ttl() {
    return Duration.ofMillis(1_500);
  }

  @Override
  public List<String> lanes() {
    return List.of("A", RESTARTED_A, "B", "store");
  }

  @Override
  public void run(DemoEnvironment env, Runnable onStart) throws IOException, InterruptedException {
    WorkerProcess a = env.startWorker("A");
    WorkerProcess b = env.startWorker("B");
    WorkerProcess restarted = env.startWorker(RESTARTED_A);
    a.await(READY);
    b.await(READY);
    restarted.await(READY);
    env.pollHolder("store", env.store());
    onStart.run();

    a.send("round 60000");
    a.await(READ);
    b.send("round 1000 wait");
    env.sleep(Duration.ofMillis(400));
    a.kill();

    b.await(READ);
    env.sleep(Duration.ofMillis(200));
    env.recordStart(RESTARTED_A);
    restarted.send("clear");
    restarted.send("round 300");
    // Even on a slow machine, B writes only after the restarted A has read (naive) or requested the
    // lock.
    restarted.await(env.variant().isNaive() ? READ : REQUESTED);
    b.send("go");
    b.await(DONE);
    restarted.await(DONE);
  }
}
