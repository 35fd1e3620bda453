package dev.holdfast.store.moving;

import static java.util.concurrent.TimeUnit.SECONDS;

import dev.holdfast.spi.LockStore;
import dev.holdfast.spi.Scheduler;
import dev.holdfast.store.support.Futures;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Periodically raises each store's floor above the other's sequences. A name that is not locked
 * during the move would otherwise get a lower token after it. Runs on the timer and store threads.
 */
final class FloorSync {

  private static final Logger LOGGER = System.getLogger(FloorSync.class.getName());
  private static final long INTERVAL_NANOS = SECONDS.toNanos(30);

  private final Both<LockStore> stores;
  private final Scheduler scheduler;
  private final AtomicBoolean repeating = new AtomicBoolean();
  private volatile boolean stopped;
  private volatile Scheduler.@Nullable Timer timer;

  FloorSync(Both<LockStore> stores, Scheduler scheduler) {
    this.stores = stores;
    this.scheduler = scheduler;
  }

  /** Raises the floors now. After the first success, that repeats until {@link #stop}. */
  CompletionStage<Void> start() {
    return raise()
        .thenRun(() -> {
          if (repeating.compareAndSet(false, true)) {
            scheduleNext();
          }
        });
  }

  void stop() {
    stopped = true;
    Scheduler.Timer pending = timer;
    if (pending != null) {
      pending.cancel();
    }
  }

  private CompletionStage<Void> raise() {
    return new Both<>(stores, new Both<>(stores.next(), stores.previous()))
        .run(pair -> pair.previous().highestSequence().thenCompose(pair.next()::raiseSequences));
  }

  private void scheduleNext() {
    if (!stopped) {
      timer = scheduler.schedule(this::repeat, INTERVAL_NANOS);
    }
  }

  private void repeat() {
    if (stopped) {
      return;
    }
    raise()
        .whenComplete((done, failure) -> {
          if (failure != null && !stopped) {
            LOGGER.log(
                Level.WARNING,
                "Cannot keep the tokens of both stores in step: {0}",
                Futures.cause(failure).getMessage());
          }
          scheduleNext();
        });
  }
}
