package dev.holdfast.demo.scenario;

import static dev.holdfast.demo.event.EventType.ABOUT_TO_WRITE;
import static dev.holdfast.demo.event.EventType.DONE;
import static dev.holdfast.demo.event.EventType.READY;

import dev.holdfast.demo.environment.DemoEnvironment;
import dev.holdfast.demo.environment.WorkerProcess;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/**
 * The holder is paused between checking the lock and writing. It resumes after its lease has
 * expired, and writes without noticing the pause.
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
    WorkerProcess a = env.startWorker("A");
    WorkerProcess b = env.startWorker("B");
    a.await(READY);
    b.await(READY);
    env.pollHolder("store", env.store());
    onStart.run();

    a.incrementWithBlockedWrite(400);
    a.await(ABOUT_TO_WRITE);
    a.pause();
    b.increment(600);
    b.await(DONE);
    env.sleep(Duration.ofMillis(300));
    a.allowWrite();
    a.resume();
    a.await(DONE);
  }
}
