package dev.holdfast.engine.queue;

import dev.holdfast.engine.flow.SlicedRunner;
import dev.holdfast.spi.Scheduler;
import dev.holdfast.spi.Scheduler.Timer;
import dev.holdfast.spi.TimeSource;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.locks.ReentrantLock;

/**
 * Starts the extensions of a client's kept leases in rounds, so that a store can send those of one
 * round in a batch. An extension joins a round that is a little earlier than it needs, or else
 * begins a new one. Leases that were extended together therefore stay together.
 *
 * <p>Thread-safe. Its mutex may be acquired under a queue's mutex, so keepers run without it.
 */
public final class ExtensionTimer {

  private final TimeSource time;
  private final Scheduler scheduler;
  private final long originNanos;
  private final ReentrantLock mutex = new ReentrantLock();

  // Guarded by mutex. The keys count from the origin, because the clock's own values may overflow.
  private final NavigableMap<Long, Round> rounds = new TreeMap<>();

  public ExtensionTimer(TimeSource time, Scheduler scheduler) {
    this.time = time;
    this.scheduler = scheduler;
    originNanos = time.nanos();
  }

  /** Calls a keeper on the timer thread, after a delay within these bounds. */
  Timer schedule(LeaseKeeper keeper, long delayNanosMin, long delayNanosMax) {
    mutex.lock();
    try {
      long nowNanos = time.nanos() - originNanos;
      Map.Entry<Long, Round> before = rounds.floorEntry(nowNanos + delayNanosMax);
      Round round =
          before != null && before.getKey() >= nowNanos + delayNanosMin
              ? before.getValue()
              : begin(nowNanos + delayNanosMax, delayNanosMax);
      round.keepers.add(keeper);
      return () -> cancel(round, keeper);
    } finally {
      mutex.unlock();
    }
  }

  private Round begin(long atNanos, long delayNanos) {
    Round round = new Round(atNanos);
    rounds.put(atNanos, round);
    round.timer = scheduler.schedule(() -> run(round), delayNanos);
    return round;
  }

  private void cancel(Round round, LeaseKeeper keeper) {
    mutex.lock();
    try {
      if (round.keepers.remove(keeper) && round.keepers.isEmpty()) {
        rounds.remove(round.atNanos, round);
        round.timer.cancel();
      }
    } finally {
      mutex.unlock();
    }
  }

  private void run(Round round) {
    ExtensionBatches batches = new ExtensionBatches();
    List<Runnable> tasks;
    mutex.lock();
    try {
      rounds.remove(round.atNanos, round);
      tasks = round.keepers.stream().<Runnable>map(it -> () -> it.onTimer(batches)).toList();
      round.keepers.clear();
    } finally {
      mutex.unlock();
    }
    SlicedRunner.run(tasks, scheduler);
  }

  /** Guarded by the mutex. */
  private static final class Round {
    final long atNanos;
    final Set<LeaseKeeper> keepers = new LinkedHashSet<>();
    Timer timer = () -> {};

    Round(long atNanos) {
      this.atNanos = atNanos;
    }
  }
}
