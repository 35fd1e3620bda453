package dev.holdfast.demo.scenario;

import static dev.holdfast.demo.event.EventType.DONE;
import static dev.holdfast.demo.event.EventType.READ;
import static dev.holdfast.demo.event.EventType.READY;

import dev.holdfast.demo.environment.DemoEnvironment;
import dev.holdfast.demo.environment.WorkerProcess;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/**
 * The work takes three times the TTL, so a lock without renewal expires while its holder is still
 * working.
 */
final class OverrunScenario implements FailureScenario {

  @Override
  public String name() {
    return "overrun";
  }

  @Override
  public String title() {
    return "the work takes three times the TTL";
  }

  @Override
  public Duration ttl() {
    return Duration.ofMillis(1_500);
  }

  @Override
  public List<String> lanes() {
    return List.of("A", "B", "C", "store");
  }

  @Override
  public void run(DemoEnvironment env, Runnable onStart) throws IOException, InterruptedException {
    WorkerProcess a = env.startWorker("A");
    WorkerProcess b = env.startWorker("B");
    WorkerProcess c = env.startWorker("C");
    a.await(READY);
    b.await(READY);
    c.await(READY);
    env.pollHolder("store", env.store());
    onStart.run();

    a.increment(ttl().multipliedBy(3).toMillis());
    a.await(READ);
    b.increment(800);
    env.sleep(Duration.ofMillis(300));
    c.increment(800);
    a.await(DONE);
    b.await(DONE);
    c.await(DONE);
  }
}
