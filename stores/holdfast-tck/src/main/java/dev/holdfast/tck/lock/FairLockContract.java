package dev.holdfast.tck.lock;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockView;
import dev.holdfast.tck.Capability;
import dev.holdfast.tck.Needs;
import dev.holdfast.tck.fixture.ContractExtension;
import dev.holdfast.tck.fixture.ContractFixture;
import dev.holdfast.tck.fixture.TestThread;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * A fair lock and a non-fair lock with the same name are the same lock, but each fair waiter has
 * its own queue entry.
 */
@ExtendWith(ContractExtension.class)
@Needs(Capability.QUEUE)
final class FairLockContract {

  private static final Duration LONG_WAIT = Duration.ofSeconds(20);

  private final ContractFixture fixture;
  private final LockClient client;
  private final DistributedLock fair;
  private final DistributedLock otherClientLock;

  /** Labels of the waiters, in the order in which they acquired. */
  private final List<String> acquisitionOrder = Collections.synchronizedList(new ArrayList<>());

  FairLockContract(ContractFixture fixture) {
    this.fixture = fixture;
    this.client = fixture.client();
    this.fair = client.fairLock(fixture.name());
    this.otherClientLock = fixture.client().fairLock(fixture.name());
  }

  private CompletableFuture<Boolean> enqueue(TestThread thread, DistributedLock lock, String label)
      throws Exception {
    int before = fixture.queueSize();
    CompletableFuture<Boolean> done =
        thread.start(() -> {
          lock.lock();
          acquisitionOrder.add(label);
          lock.unlock();
        });
    fixture.awaitQueue(before + 1);
    return done;
  }

  @Test
  void fairAndNonFairLockWithTheSameName_areOneLock() throws Exception {
    DistributedLock nonFair = client.lock(fixture.name());
    assertThat(fair.name()).isEqualTo(nonFair.name());
    fair.lock();
    nonFair.lock();
    assertThat(fair.getHoldCount()).isEqualTo(2);
    assertThat(fixture.thread().call(() -> nonFair.tryLock())).isFalse();
    nonFair.unlock();
    fair.unlock();
    assertThat(nonFair.isHeldByCurrentThread()).isFalse();
  }

  @Test
  @Needs(Capability.PLACES) // PLACES: each request has its own entry in the store's queue.
  void eachFairWaiter_hasItsOwnQueueEntry_evenWithinOneClient() throws Exception {
    try (Lease held = otherClientLock.acquire()) {
      List<CompletableFuture<Boolean>> waiting = new ArrayList<>();
      for (String label : List.of("first", "second", "third")) {
        waiting.add(enqueue(fixture.thread(), fair.note(label), label));
      }
      // A Party describes a waiter: its client, thread and note.
      assertThat(fair.inspect().queue())
          .extracting(LockView.Waiter::party)
          .extracting(LockView.Party::note)
          .containsExactly("first", "second", "third");
      held.close();
      for (CompletableFuture<Boolean> future : waiting) {
        future.get(10, TimeUnit.SECONDS);
      }
    }
    assertThat(acquisitionOrder).containsExactly("first", "second", "third");
  }

  @Test
  @Needs(Capability.PLACES)
  void cancelledWaiters_leaveTheQueue_andTheOthersKeepTheirOrder() throws Exception {
    TestThread interrupted = fixture.thread();
    TestThread timedOut = fixture.thread();
    CompletableFuture<Boolean> first;
    CompletableFuture<Boolean> last;
    try (Lease held = otherClientLock.acquire()) {
      first = enqueue(fixture.thread(), fair, "first");
      CompletableFuture<Boolean> interruptedAttempt = interrupted.start(fair::lockInterruptibly);
      CompletableFuture<Lease> cancelled = fixture.track(fair.acquireAsync(LONG_WAIT));
      fixture.awaitQueue(3);
      last = enqueue(fixture.thread(), otherClientLock, "last");
      // Started last, because it could time out before the others are queued.
      CompletableFuture<Boolean> timedAttempt =
          timedOut.submit(() -> fair.tryLock(Duration.ofMillis(300)));

      interrupted.interrupt();
      cancelled.cancel(true);
      assertThat(timedAttempt.get(10, TimeUnit.SECONDS)).isFalse();
      assertThatThrownBy(() -> interruptedAttempt.get(10, TimeUnit.SECONDS))
          .hasCauseInstanceOf(InterruptedException.class);
      fixture.awaitQueue(2);
      held.close();
    }
    first.get(10, TimeUnit.SECONDS);
    last.get(10, TimeUnit.SECONDS);
    assertThat(acquisitionOrder).containsExactly("first", "last");
  }

  @Test
  @Needs(Capability.PLACES)
  void acquireAsyncAndLock_shareOneQueue() throws Exception {
    CompletableFuture<Boolean> handle;
    CompletableFuture<Boolean> thread;
    try (Lease held = otherClientLock.acquire()) {
      handle =
          fixture.track(
              fair.acquireAsync(LONG_WAIT)
                  .thenApply(lease -> {
                    acquisitionOrder.add("handle");
                    lease.close();
                    return true;
                  }));
      fixture.awaitQueue(1);
      thread = enqueue(fixture.thread(), otherClientLock, "thread");
      held.close();
    }
    handle.get(10, TimeUnit.SECONDS);
    thread.get(10, TimeUnit.SECONDS);
    assertThat(acquisitionOrder).containsExactly("handle", "thread");
  }

  @Test
  void tryLock_withoutWait_doesNotOvertakeWaiters() throws Exception {
    CompletableFuture<Boolean> waiting;
    try (Lease held = otherClientLock.acquire()) {
      waiting = enqueue(fixture.thread(), fair, "waiting");
      assertThat(client.fairLock(fixture.name()).tryLock()).isFalse();
      held.close();
    }
    waiting.get(10, TimeUnit.SECONDS);
  }

  @Test
  void timedOutWaitersWithLongLeaseTimes_doNotDelayALaterWaiter() throws Exception {
    List<CompletableFuture<Boolean>> runs = new ArrayList<>();
    for (int i = 0; i < 3; i++) {
      runs.add(fixture.thread().start(this::tryRepeatedlyWithShortWaits));
    }
    for (CompletableFuture<Boolean> run : runs) {
      run.get(20, TimeUnit.SECONDS);
    }

    fixture.awaitQueue(0);
    otherClientLock.acquire(LONG_WAIT.dividedBy(2)).close();
  }

  private void tryRepeatedlyWithShortWaits() throws InterruptedException {
    for (int i = 0; i < 40; i++) {
      if (fair.tryLock(Duration.ofMillis(10), Duration.ofSeconds(30))) {
        LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(8));
        fair.unlock();
      }
    }
  }
}
