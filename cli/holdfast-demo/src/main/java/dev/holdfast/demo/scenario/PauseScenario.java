package dev.holdfast.demo.scenario;

import static dev.holdfast.demo.event.EventType.CHECKED;
import static dev.holdfast.demo.event.EventType.DONE;
import static dev.holdfast.demo.event.EventType.READY;

import dev.holdfast.demo.environment.DemoEnvironment;
import dev.holdfast.demo.environment.WorkerProcess;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/**
 * The holder is stopped between its last look at the lock and its write, past the end of its lease,
 * and goes on as if nothing had been.
 */
final class PauseScenario implements FailureScenario {

  @Override
  public String name() {
    return "pause";
  }

  @Override
  public String title() {
    return "the holder is stopped in the middle of its write";
  }

  @Override
  public Duration ttl() {
    return Duration.ofMillis(1_500);
  }

  @Override
  public List<String> lanes() {
    return List.of("A", "B", "store");
  }

  @Override
  public void run(DemoEnvironment env, Runnable onStart) throws IOException, InterruptedException {
    WorkerProcess a = env.worker("A");
    WorkerProcess b = env.worker("B");
    a.await(READY);
    b.await(READY);
    env.pollHolder("store", env.store());
    onStart.run();

    a.send("round 400 wait");
    a.await(CHECKED);
    a.pause();
    b.send("round 600");
    b.await(DONE);
    env.sleep(Duration.ofMillis(300));
    a.send("go");
    a.resume();
    a.await(DONE);
  }
}
