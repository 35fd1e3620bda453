package dev.holdfast.spring.guarantees;

import dev.holdfast.spi.Scheduler;
import dev.holdfast.spi.TimeSource;
import dev.holdfast.tck.time.VirtualTime;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import org.springframework.scheduling.concurrent.CustomizableThreadFactory;

/** Runs the tasks of a virtual time on their own thread, so that blocking calls get responses. */
final class VirtualTimeThread implements TimeSource, Scheduler {

  private final VirtualTime time = new VirtualTime();
  private final Executor thread;

  VirtualTimeThread() {
    CustomizableThreadFactory daemons = new CustomizableThreadFactory("virtual-time-");
    daemons.setDaemon(true);
    thread = Executors.newSingleThreadExecutor(daemons);
  }

  @Override
  public long nanos() {
    return time.nanos();
  }

  @Override
  public long wallMillis() {
    return time.wallMillis();
  }

  @Override
  public Timer schedule(Runnable task, long delayNanos) {
    Timer timer = time.schedule(task, delayNanos);
    thread.execute(time::runDueTasks);
    return timer;
  }

  /** Returns when the tasks that become due have run, in order. */
  void advance(Duration duration) {
    CompletableFuture.runAsync(() -> time.advance(duration), thread).join();
  }
}
