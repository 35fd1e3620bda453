package dev.holdfast.benchmarks.driver;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

/** A client that holds locks until it is closed or killed. Not thread-safe. */
final class HoldingClient {

  private static final int IN_FLIGHT_MAX = 256;

  private final LockClient client;

  /** Retained as an application would, so that the handles count towards the heap. */
  private final List<Lease> leases = new ArrayList<>();

  HoldingClient(String uri) {
    client = LockClient.builder(uri).shutdownHook(false).connect();
  }

  /** Acquires the locks PREFIX0, PREFIX1 and so on, and returns the live heap's growth in bytes. */
  long hold(String prefix, int count) {
    long before = liveHeap();
    for (int first = 0; first < count; first += IN_FLIGHT_MAX) {
      IntStream.range(first, Math.min(count, first + IN_FLIGHT_MAX))
          .mapToObj(index -> client.lock(prefix + index).acquireAsync())
          .toList()
          .forEach(pending -> leases.add(pending.join()));
    }
    long growth = liveHeap() - before;
    if (!leases.stream().allMatch(Lease::isHeld)) {
      throw new IllegalStateException("Locks were lost before the measurement");
    }
    return growth;
  }

  /** Closes the leases and the client, and returns how many nanoseconds that took. */
  long close() {
    long start = System.nanoTime();
    for (int first = 0; first < leases.size(); first += IN_FLIGHT_MAX) {
      leases.subList(first, Math.min(leases.size(), first + IN_FLIGHT_MAX)).stream()
          .map(Lease::closeAsync)
          .toList()
          .forEach(CompletableFuture::join);
    }
    client.close();
    return System.nanoTime() - start;
  }

  private static long liveHeap() {
    System.gc();
    return ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
  }
}
