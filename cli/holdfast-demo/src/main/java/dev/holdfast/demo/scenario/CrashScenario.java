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
 * startup time.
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

    a.increment(60_000);
    a.await(READ);
    b.incrementWithBlockedWrite(1_000);
    env.sleep(Duration.ofMillis(400));
    a.kill();

    b.await(READ);
    env.sleep(Duration.ofMillis(200));
    env.recordStart(RESTARTED_A);
    restarted.cleanUpAfterRestart();
    restarted.increment(300);
    // Fixes the order even on a slow machine. Before B writes, the restarted A must have read the
    // counter (naive lock) or requested the lock (Holdfast).
    restarted.await(env.variant().isNaive() ? READ : REQUESTED);
    b.allowWrite();
    b.await(DONE);
    restarted.await(DONE);
  }
}
