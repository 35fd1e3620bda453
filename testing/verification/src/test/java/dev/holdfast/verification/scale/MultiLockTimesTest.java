package dev.holdfast.verification.scale;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.verification.load.Deployment;
import dev.holdfast.verification.load.LoadStore;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.ToLongFunction;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Prints the rows of the table in {@code docs/primitives/multi-lock.md}. It asserts no time. */
@Tag("full")
class MultiLockTimesTest {

  private record Times(long acquireNanos, long releaseNanos) {}

  private static final int NAMES = 1_000;
  private static final int WARM_UP_ROUNDS = 3;
  private static final int ROUNDS = 5;

  @Test
  void memory() throws InterruptedException {
    print("memory", "memory:");
  }

  @ParameterizedTest
  @EnumSource(
      mode = EnumSource.Mode.EXCLUDE,
      names = {"SENTINEL", "PGBOUNCER"})
  void server(LoadStore store) throws InterruptedException {
    try (Deployment servers = store.start()) {
      print(store.toString(), store.address(servers.uri()));
    }
  }

  private static void print(String store, String address) throws InterruptedException {
    try (LockClient client = LockClient.connect(address)) {
      List<Times> small = new ArrayList<>();
      List<Times> large = new ArrayList<>();
      for (int round = -WARM_UP_ROUNDS; round < ROUNDS; round++) {
        Times ofHundred = measure(client, 100);
        Times ofThousand = measure(client, NAMES);
        if (round >= 0) {
          small.add(ofHundred);
          large.add(ofThousand);
        }
      }
      System.out.printf(
          "multi-lock ms | %s | %.1f | %.1f | %.1f | %.1f |%n",
          store,
          medianMillis(small, Times::acquireNanos),
          medianMillis(large, Times::acquireNanos),
          medianMillis(small, Times::releaseNanos),
          medianMillis(large, Times::releaseNanos));
    }
  }

  /** Locks all names in parts of this size, so that each size does the same work. */
  private static Times measure(LockClient client, int size) throws InterruptedException {
    long acquireNanos = 0;
    long totalNanos = 0;
    for (int from = 0; from < NAMES; from += size) {
      DistributedLock lock = LargeMultiLockTest.members(client, from, size);
      long start = System.nanoTime();
      try (Lease lease = lock.acquire(Duration.ofMinutes(1))) {
        acquireNanos += System.nanoTime() - start;
        assertThat(lease.isHeld()).isTrue();
      }
      totalNanos += System.nanoTime() - start;
    }
    int parts = NAMES / size;
    return new Times(acquireNanos / parts, (totalNanos - acquireNanos) / parts);
  }

  private static double medianMillis(List<Times> rounds, ToLongFunction<Times> part) {
    return rounds.stream().mapToLong(part).sorted().toArray()[ROUNDS / 2] / 1e6;
  }
}
