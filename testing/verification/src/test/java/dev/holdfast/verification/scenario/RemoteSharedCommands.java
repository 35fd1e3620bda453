package dev.holdfast.verification.scenario;

import dev.holdfast.DistributedReadWriteLock;
import dev.holdfast.DistributedSemaphore;
import dev.holdfast.LockClient;
import dev.holdfast.Permits;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.LockSupport;

/**
 * The commands of {@link RemoteMain} for read-write locks and semaphores. {@code read} and {@code
 * unread} lock and unlock the read lock. The {@code cycle} commands acquire and release repeatedly.
 */
final class RemoteSharedCommands {

  private static final Duration ACQUIRE_TIMEOUT = Duration.ofMinutes(2);
  private static final long MAX_HOLD_NANOS = Duration.ofMillis(4).toNanos();

  private final LockClient client;
  private final Map<String, Permits> permits = new ConcurrentHashMap<>();

  RemoteSharedCommands(LockClient client) {
    this.client = client;
  }

  String run(String command, List<String> fields) throws InterruptedException {
    String name = fields.get(0);
    return switch (command) {
      case "read" -> {
        lock(name).readLock().lock();
        yield now();
      }
      case "unread" -> {
        lock(name).readLock().unlock();
        yield now();
      }
      case "downgrade" -> {
        // The thread must hold the write lock.
        lock(name).readLock().lock();
        lock(name).writeLock().unlock();
        yield now();
      }
      case "isReading" -> lock(name).readLock().isHeldByCurrentThread() + " " + now();
      case "permits" -> {
        Permits acquired = client.semaphore(name).acquire(count(fields), ACQUIRE_TIMEOUT);
        permits.put(name, acquired);
        yield acquired.count() + " " + now();
      }
      case "hasPermits" -> permits.get(name).isHeld() + " " + now();
      case "releasePermits" -> {
        permits.get(name).release();
        yield now();
      }
      case "cycleLock" ->
          acquireRepeatedly(
              fields.get(1).equals("read") ? lock(name).readLock() : lock(name).writeLock(),
              Integer.parseInt(fields.get(2)));
      case "cyclePermits" ->
          acquireRepeatedly(client.semaphore(name), count(fields), Integer.parseInt(fields.get(2)));
      default -> throw new IllegalArgumentException("Unknown command " + command);
    };
  }

  private DistributedReadWriteLock lock(String name) {
    return client.readWriteLock(name);
  }

  private static int count(List<String> fields) {
    return Integer.parseInt(fields.get(1));
  }

  /**
   * Locks and unlocks repeatedly. Returns each interval during which the lock was held as {@code
   * FROM-TO}, in {@code System.nanoTime()} values.
   */
  private static String acquireRepeatedly(Lock lock, int rounds) {
    StringBuilder intervals = new StringBuilder();
    for (int i = 0; i < rounds; i++) {
      lock.lock();
      try {
        intervals.append(holdBriefly());
      } finally {
        lock.unlock();
      }
    }
    return intervals.toString().trim();
  }

  private static String acquireRepeatedly(DistributedSemaphore semaphore, int rounds, int permits)
      throws InterruptedException {
    StringBuilder intervals = new StringBuilder();
    for (int i = 0; i < rounds; i++) {
      try (Permits acquired = semaphore.acquire(permits, ACQUIRE_TIMEOUT)) {
        intervals.append(acquired.isHeld() ? holdBriefly() : "");
      }
    }
    return intervals.toString().trim();
  }

  private static String holdBriefly() {
    long from = System.nanoTime();
    LockSupport.parkNanos(ThreadLocalRandom.current().nextLong(MAX_HOLD_NANOS));
    return from + "-" + System.nanoTime() + " ";
  }

  private static String now() {
    return Long.toString(System.nanoTime());
  }
}
