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
  public void acquire() throws Exception {
    current = next.get();
    current.acquire();
  }

  @Override
  public void release() throws Exception {
    current().release();
  }

  /**
   * Awaiting the last release is enough, because these cases run on Redis, which executes a
   * client's commands in order.
   */
  @Override
  public boolean awaitRelease() {
    return current().awaitRelease();
  }

  private BenchLock current() {
    return Objects.requireNonNull(current, "not acquired");
  }
}
