package dev.holdfast.benchmarks.driver;

import dev.holdfast.benchmarks.contestant.BenchLock;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Looks up a lock by name for each acquisition, like an application that locks individual records.
 * The lookup counts towards the acquire time. Used by one thread at a time.
 */
final class LookupPerCycleLock implements BenchLock {

  private final Supplier<BenchLock> next;
  private @Nullable BenchLock current;

  LookupPerCycleLock(Supplier<BenchLock> next) {
    this.next = next;
  }

  @Override
  public void hold(Runnable work) throws Exception {
    current = next.get();
    current.hold(work);
  }

  /**
   * Awaiting the last release is enough, because these cases run on Redis, which executes a
   * client's commands in order.
   */
  @Override
  public boolean awaitRelease() {
    return Objects.requireNonNull(current, "not acquired").awaitRelease();
  }
}
