package dev.holdfast.tck.lock;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.DistributedLock;
import dev.holdfast.LockClient;
import dev.holdfast.tck.fixture.ContractExtension;
import dev.holdfast.tck.fixture.ContractFixture;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Locks owned by virtual threads. */
@ExtendWith(ContractExtension.class)
final class VirtualThreadsContract {

  private static final int THREADS = 500;
  private static final int NAMES = 10;

  private final ContractFixture fixture;

  VirtualThreadsContract(ContractFixture fixture) {
    this.fixture = fixture;
  }

  @Test
  void manyVirtualThreads_excludeEachOther_andUnlockWhatTheyLocked() throws Exception {
    LockClient client = fixture.client();
    ThreadFactory factory = Thread.ofVirtual().factory();
    AtomicInteger[] holders = new AtomicInteger[NAMES];
    List<CompletableFuture<Integer>> runs = new ArrayList<>();
    for (int i = 0; i < NAMES; i++) {
      holders[i] = new AtomicInteger();
    }
    for (int i = 0; i < THREADS; i++) {
      int nameIndex = i % NAMES;
      DistributedLock lock = client.lock(fixture.name() + nameIndex);
      CompletableFuture<Integer> done = fixture.track(new CompletableFuture<>());
      runs.add(done);
      factory.newThread(() -> lockOnce(lock, holders[nameIndex], done)).start();
    }
    for (CompletableFuture<Integer> run : runs) {
      assertThat(run.get(30, TimeUnit.SECONDS)).isEqualTo(1);
    }
  }

  private static void lockOnce(
      DistributedLock lock, AtomicInteger holders, CompletableFuture<Integer> done) {
    lock.lock();
    try {
      done.complete(holders.incrementAndGet());
      holders.decrementAndGet();
    } finally {
      lock.unlock();
    }
  }

  @Test
  void lockOfATerminatedThread_isNotInheritedByNewThreads() throws Exception {
    LockClient client = fixture.client();
    DistributedLock lock = client.lock(fixture.name()).leaseTime(Duration.ofSeconds(3));
    ThreadFactory factory = Thread.ofVirtual().factory();
    Thread terminatedOwner = factory.newThread(lock::lock);
    terminatedOwner.start();
    terminatedOwner.join();
    AtomicInteger inherited = new AtomicInteger();
    for (int i = 0; i < 200; i++) {
      Thread next =
          factory.newThread(() -> {
            if (lock.isHeldByCurrentThread() || lock.getHoldCount() > 0) {
              inherited.incrementAndGet();
            }
          });
      next.start();
      next.join();
    }
    assertThat(inherited).hasValue(0);
  }
}
