package dev.holdfast.verification.cases;

import dev.holdfast.DistributedLock;
import dev.holdfast.LockClient;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;

/**
 * The child process of {@code VirtualThreadsTest}: locks from many virtual threads and prints the
 * number of failed checks.
 */
// Closing the client releases whatever a failed test still holds.
@SuppressWarnings("LockNotBeforeTry")
final class VirtualThreadsMain {

  private static final int NAMES = 20;
  private static final int THREADS = 1_000;
  private static final int LATER_THREADS = 10_000;

  private final LockClient client;
  private final AtomicInteger failures = new AtomicInteger();
  private final int[] holders = new int[NAMES];

  private VirtualThreadsMain(LockClient client) {
    this.client = client;
  }

  public static void main(String[] arguments) throws Exception {
    try (LockClient client = LockClient.connect(arguments[0])) {
      VirtualThreadsMain main = new VirtualThreadsMain(client);
      main.lockAndUnlock();
      main.checkOwnershipIsNotInherited();
      System.out.println("failures " + main.failures.get());
    }
  }

  private void lockAndUnlock() throws Exception {
    List<Thread> threads = new ArrayList<>();
    for (int i = 0; i < THREADS; i++) {
      int name = i % NAMES;
      threads.add(Thread.startVirtualThread(() -> work(name)));
    }
    for (Thread thread : threads) {
      thread.join();
    }
  }

  private void work(int name) {
    DistributedLock lock = client.lock("k" + name).leaseTime(Duration.ofSeconds(60));
    try {
      lock.lock();
      // Guarded by the lock under test.
      holders[name]++;
      LockSupport.parkNanos(5_000_000);
      if (holders[name] != 1 || !lock.isHeldByCurrentThread()) {
        failures.incrementAndGet();
      }
      holders[name]--;
      lock.unlock();
    } catch (RuntimeException e) {
      System.err.println(e);
      failures.incrementAndGet();
    }
  }

  /**
   * Checks that no later thread becomes the owner of a lock whose thread ended without unlocking.
   */
  private void checkOwnershipIsNotInherited() throws Exception {
    Thread.startVirtualThread(() -> client.lock("left").lock()).join();
    List<Thread> threads = new ArrayList<>();
    for (int i = 0; i < LATER_THREADS; i++) {
      threads.add(
          Thread.startVirtualThread(() -> {
            DistributedLock lock = client.lock("left");
            if (lock.isHeldByCurrentThread() || lock.tryLock()) {
              failures.incrementAndGet();
            }
          }));
    }
    for (Thread thread : threads) {
      thread.join();
    }
  }
}
