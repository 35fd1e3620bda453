package dev.holdfast.verification.failover;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockFailure;
import dev.holdfast.testing.process.Polling;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;

/**
 * Clients that acquire and release locks until closed. Each has one thread that holds locks for
 * milliseconds and one that holds them for seconds, so that every failover happens while locks have
 * holders and waiters.
 */
final class ContendingClients implements AutoCloseable {

  private static final Duration WAIT = Duration.ofSeconds(2);
  private static final int SHORT_HOLD_MILLIS = 10;
  private static final int LONG_HOLD_MILLIS = 3_000;
  private static final int BACKOFF_MILLIS = 20;

  private final List<LockClient> clients;
  private final List<String> names;
  private final Map<String, ExclusionChecker> checkers = new ConcurrentHashMap<>();
  private final Map<LockClient, AtomicLong> lastSuccessNanos = new ConcurrentHashMap<>();
  private final Collection<String> unexpectedErrors = new ConcurrentLinkedQueue<>();
  private final AtomicInteger failures = new AtomicInteger();
  private final ExecutorService threads = Executors.newCachedThreadPool();
  private volatile boolean stopped;

  /**
   * Connects the clients and starts their threads.
   *
   * @param names the locks that are held only briefly
   */
  ContendingClients(String uri, int count, List<String> names) {
    this.names = names;
    this.clients =
        IntStream.range(0, count)
            .mapToObj(i -> LockClient.builder(uri).clientName("client-" + i).connect())
            .toList();
    for (LockClient client : clients) {
      lastSuccessNanos.put(client, new AtomicLong(System.nanoTime()));
    }
    for (int i = 0; i < clients.size(); i++) {
      LockClient client = clients.get(i);
      int seed = i;
      threads.execute(() -> work(client, new Random(seed), names, SHORT_HOLD_MILLIS, true));
      List<String> longHoldNames = List.of("long-" + i % 2, "long-" + (i + 1) % 2);
      threads.execute(() -> work(client, new Random(seed), longHoldNames, LONG_HOLD_MILLIS, false));
    }
  }

  private void work(
      LockClient client,
      Random random,
      List<String> lockNames,
      int holdMillis,
      boolean tracksProgress) {
    while (!stopped) {
      String name = lockNames.get(random.nextInt(lockNames.size()));
      try {
        Optional<Lease> acquired = client.lock(name).tryAcquire(WAIT);
        if (acquired.isPresent()) {
          try (Lease lease = acquired.get()) {
            checkers.computeIfAbsent(name, ExclusionChecker::new).recordGrant(lease);
            pause(random.nextInt(holdMillis) + 1);
          }
          if (tracksProgress) {
            lastSuccessNanos.get(client).set(System.nanoTime());
          }
        }
      } catch (RuntimeException failure) {
        if (failure instanceof LockFailure) {
          failures.incrementAndGet();
        } else {
          unexpectedErrors.add(failure.toString());
        }
        pause(BACKOFF_MILLIS);
      } catch (InterruptedException interrupted) {
        return;
      }
    }
  }

  private static void pause(int millis) {
    LockSupport.parkNanos(Duration.ofMillis(millis).toNanos());
  }

  /**
   * Waits until every client has acquired and released a lock after this call.
   *
   * @return the time that it took
   */
  Duration awaitProgress(Duration timeout) {
    long start = System.nanoTime();
    Polling.until(
        timeout,
        () ->
            lastSuccessNanos.values().stream()
                .allMatch(lastSuccess -> lastSuccess.get() - start > 0),
        () -> "all clients to make progress; failures so far: " + failures);
    return Duration.ofNanos(System.nanoTime() - start);
  }

  /** Unexpected exceptions, and violations of exclusion or token order. */
  List<String> violations() {
    List<String> all = new ArrayList<>(unexpectedErrors);
    checkers.values().forEach(checker -> all.addAll(checker.violations()));
    return all;
  }

  /** The number of leases acquired. */
  int leases() {
    return checkers.values().stream().mapToInt(ExclusionChecker::grants).sum();
  }

  @Override
  public String toString() {
    return "%d leases, %d failed calls, of %d clients and %d names"
        .formatted(leases(), failures.get(), clients.size(), names.size() + 2);
  }

  /** Stops the threads and closes the clients. */
  @Override
  public void close() {
    stopped = true;
    threads.shutdown();
    clients.forEach(LockClient::close);
    threads.shutdownNow();
  }
}
