package dev.holdfast.tck.lock;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.ClientClosedException;
import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.tck.Capability;
import dev.holdfast.tck.Needs;
import dev.holdfast.tck.fault.FaultyNetwork;
import dev.holdfast.tck.fixture.ContractExtension;
import dev.holdfast.tck.fixture.ContractFixture;
import dev.holdfast.tck.fixture.TestThread;
import dev.holdfast.tck.fixture.Waits;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Closing a client. */
@ExtendWith(ContractExtension.class)
final class CloseContract {

  private static final Duration LONG_WAIT = Duration.ofSeconds(20);

  private final ContractFixture fixture;

  CloseContract(ContractFixture fixture) {
    this.fixture = fixture;
  }

  @Test
  void close_releasesTheLocksOfItsThread_andWaitersAcquire() throws Exception {
    DistributedLock waiterLock = fixture.client().lock(fixture.name());
    LockClient closing = fixture.client();
    List<DistributedLock> locks = new ArrayList<>(List.of(closing.lock(fixture.name())));
    for (int i = 0; i < 20; i++) {
      locks.add(closing.lock(fixture.name() + "-" + i));
    }
    locks.forEach(DistributedLock::lock);
    List<Lease> leases = locks.stream().map(lock -> lock.currentLease().orElseThrow()).toList();
    AtomicInteger lossNotifications = new AtomicInteger();
    leases.forEach(lease -> lease.onLost(lossNotifications::incrementAndGet));
    TestThread waiter = fixture.thread();
    CompletableFuture<Boolean> acquired = waiter.submit(() -> waiterLock.tryLock(LONG_WAIT));
    fixture.awaitQueue(1);
    closing.close();
    assertThat(acquired.get(5, TimeUnit.SECONDS)).isTrue();
    assertThat(leases).noneMatch(Lease::isHeld);
    locks.forEach(DistributedLock::unlock);
    assertThat(lossNotifications).hasValue(0);
    waiter.run(waiterLock::unlock);
    fixture.awaitEmptyStore();
  }

  @Test
  void close_leavesTheLockOfAWorkingThreadToExpire() throws Exception {
    LockClient closing =
        fixture.client(
            options -> options.sessionTtl(ContractFixture.SHORT_TTL).shutdownGrace(Duration.ZERO));
    DistributedLock lock = closing.lock(fixture.name());
    TestThread worker = fixture.thread();
    worker.run(lock::lock);
    Lease lease = worker.submit(() -> lock.currentLease().orElseThrow()).get(20, TimeUnit.SECONDS);
    DistributedLock rival = fixture.client().lock(fixture.name());
    long validUntilNanos = System.nanoTime() + lease.remaining().toNanos();

    closing.close();

    rival.acquire(LONG_WAIT).close();
    assertThat(System.nanoTime() - validUntilNanos).isPositive();
  }

  @Test
  @Needs(Capability.QUEUE)
  void close_failsWaitingCalls_withClientClosedException() throws Exception {
    DistributedLock held = fixture.client().lock(fixture.name());
    held.lock();
    LockClient closing = fixture.client();
    DistributedLock contender = closing.lock(fixture.name());
    TestThread first = fixture.thread();
    TestThread second = fixture.thread();
    CompletableFuture<Boolean> locking = first.start(contender::lock);
    CompletableFuture<Lease> acquiring = second.submit(() -> contender.acquire(LONG_WAIT));
    CompletableFuture<Lease> async = fixture.track(contender.fair().acquireAsync(LONG_WAIT));
    first.awaitBlocked();
    second.awaitBlocked();
    closing.close();
    for (CompletableFuture<?> call : List.of(locking, acquiring, async)) {
      assertThatThrownBy(() -> call.get(5, TimeUnit.SECONDS))
          .isInstanceOf(ExecutionException.class)
          .hasCauseInstanceOf(ClientClosedException.class);
    }
    fixture.awaitQueue(0);
    held.unlock();
  }

  @Test
  void closedClient_throwsClientClosedException() {
    LockClient client = fixture.client();
    DistributedLock lock = client.lock(fixture.name());
    client.close();
    client.close();
    assertThatThrownBy(lock::lock).isInstanceOf(ClientClosedException.class);
    assertThatThrownBy(lock::tryLock).isInstanceOf(ClientClosedException.class);
    assertThatThrownBy(() -> lock.tryLock(LONG_WAIT)).isInstanceOf(ClientClosedException.class);
    assertThatThrownBy(() -> lock.acquire(LONG_WAIT)).isInstanceOf(ClientClosedException.class);
    assertThatThrownBy(() -> lock.tryAcquire(LONG_WAIT)).isInstanceOf(ClientClosedException.class);
    assertThatThrownBy(lock::isLocked).isInstanceOf(ClientClosedException.class);
    assertThatThrownBy(lock::inspect).isInstanceOf(ClientClosedException.class);
    assertThat(lock.isHeldByCurrentThread()).isFalse();
  }

  @Test
  void close_whileTheStoreIsUnreachable_returnsInBoundedTime() throws Exception {
    FaultyNetwork network = fixture.network();
    LockClient client = fixture.client(network);
    TestThread closing = fixture.thread();
    closing.run(client.lock(fixture.name())::lock);
    network.store().disconnect();
    CompletableFuture<Boolean> closed = closing.start(client::close);
    assertThat(closed.get(Waits.TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)).isTrue();
  }

  @Test
  void close_whileThreadsLockAndUnlock_endsEveryCall() throws Exception {
    LockClient client = fixture.client();
    DistributedLock lock = client.lock(fixture.name());
    List<CompletableFuture<Boolean>> loops = new ArrayList<>();
    for (int i = 0; i < 4; i++) {
      loops.add(
          fixture
              .thread()
              .start(() -> {
                while (true) {
                  lock.lock();
                  lock.unlock();
                }
              }));
    }
    Waits.await("a thread to hold the lock").until(lock::isLocked);
    client.close();
    for (CompletableFuture<Boolean> loop : loops) {
      assertThatThrownBy(() -> loop.get(5, TimeUnit.SECONDS))
          .isInstanceOf(ExecutionException.class);
    }
  }
}
