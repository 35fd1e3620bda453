package dev.holdfast.tck.readwrite;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.DistributedLock;
import dev.holdfast.DistributedReadWriteLock;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockNotAcquiredException;
import dev.holdfast.LockView;
import dev.holdfast.tck.Capability;
import dev.holdfast.tck.Needs;
import dev.holdfast.tck.fixture.ContractExtension;
import dev.holdfast.tck.fixture.ContractFixture;
import dev.holdfast.tck.fixture.TestThread;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Readers share a read-write lock, and writers are exclusive. Covers locks owned by a thread
 * ({@code lock}) and by a lease handle ({@code acquire}).
 */
@ExtendWith(ContractExtension.class)
@Needs({Capability.UNITS, Capability.QUEUE})
final class ReadWriteContract {

  private static final Duration LONG_WAIT = Duration.ofSeconds(20);

  private final ContractFixture fixture;
  private final LockClient client;
  private final DistributedReadWriteLock lock;
  private final DistributedReadWriteLock otherClientLock;

  ReadWriteContract(ContractFixture fixture) {
    this.fixture = fixture;
    this.client = fixture.client();
    this.lock = client.readWriteLock(fixture.name());
    this.otherClientLock = fixture.client().readWriteLock(fixture.name());
  }

  @Test
  void readersOfAllClientsAndThreads_shareTheLock() throws Exception {
    TestThread otherThread = fixture.thread();
    lock.readLock().lock();
    assertThat(otherThread.call(() -> lock.readLock().tryLock())).isTrue();
    assertThat(otherClientLock.readLock().tryLock()).isTrue();
    try (Lease handle = otherThread.call(() -> otherClientLock.readLock().acquire(LONG_WAIT))) {
      assertThat(handle.isHeld()).isTrue();
      assertThat(lock.readLock().isHeldByCurrentThread()).isTrue();
      assertThat(otherClientLock.readLock().isHeldByCurrentThread()).isTrue();
      assertThat(lock.readLock().inspect().holders())
          .hasSize(4)
          .allSatisfy(holder -> assertThat(holder.units()).isEqualTo(1));
    }
    lock.readLock().unlock();
    otherThread.run(lock.readLock()::unlock);
    otherClientLock.readLock().unlock();
  }

  @Test
  void writer_excludesReadersAndWriters_andReadersExcludeWriters() throws Exception {
    TestThread otherThread = fixture.thread();
    lock.writeLock().lock();
    assertThat(otherThread.call(() -> lock.readLock().tryLock())).isFalse();
    assertThat(otherClientLock.readLock().tryLock()).isFalse();
    assertThat(otherClientLock.writeLock().tryLock()).isFalse();
    lock.writeLock().unlock();

    otherClientLock.readLock().lock();
    assertThat(lock.writeLock().tryLock()).isFalse();
    assertThat(otherThread.call(() -> otherClientLock.writeLock().tryLock())).isFalse();
    assertThat(lock.writeLock().tryLock(Duration.ofMillis(50))).isFalse();
    otherClientLock.readLock().unlock();

    assertThat(lock.writeLock().tryLock()).isTrue();
    lock.writeLock().unlock();
  }

  @Test
  void writeLock_isTheExclusiveLockWithTheSameName() {
    DistributedLock exclusiveLock = client.lock(fixture.name());
    exclusiveLock.lock();
    assertThat(lock.writeLock().isHeldByCurrentThread()).isTrue();
    assertThat(otherClientLock.readLock().tryLock()).isFalse();
    lock.writeLock().lock();
    exclusiveLock.unlock();
    assertThat(exclusiveLock.getHoldCount()).isEqualTo(1);
    lock.writeLock().unlock();
    assertThat(lock.name()).isEqualTo(exclusiveLock.name());
  }

  @Test
  void release_grantsTheQueuedWriter_thenTheReadersBehindIt() throws Exception {
    Lease readLease = lock.readLock().fair().acquire(LONG_WAIT);
    Lease secondReadLease = otherClientLock.readLock().acquire(LONG_WAIT);
    CompletableFuture<Lease> writer =
        fixture.track(otherClientLock.writeLock().acquireAsync(LONG_WAIT));
    fixture.awaitQueue(1);
    CompletableFuture<Lease> queuedReader = fixture.track(lock.readLock().acquireAsync(LONG_WAIT));
    fixture.awaitQueue(2);
    readLease.close();
    assertThat(writer.isDone()).isFalse();
    secondReadLease.close();
    Lease writeLease = writer.get(10, TimeUnit.SECONDS);
    assertThat(queuedReader.isDone()).isFalse();
    writeLease.close();
    queuedReader.get(10, TimeUnit.SECONDS).close();
  }

  @Test
  void readHandle_onTimeout_reportsNotAcquired() throws Exception {
    try (Lease writer = otherClientLock.writeLock().acquire(LONG_WAIT)) {
      assertThat(lock.readLock().tryAcquire(Duration.ZERO)).isEmpty();
      assertThatThrownBy(() -> lock.readLock().acquire(Duration.ofMillis(50)))
          .isInstanceOf(LockNotAcquiredException.class)
          .hasMessageContaining(fixture.name())
          .hasMessageContaining("client-2");
      assertThat(writer.isHeld()).isTrue();
    }
    assertThat(lock.readLock().<Integer, RuntimeException>call(LONG_WAIT, lease -> 42))
        .isEqualTo(42);
  }

  @Test
  void cancelledReader_leavesTheQueue() throws Exception {
    TestThread interrupted = fixture.thread();
    try (Lease writer = otherClientLock.writeLock().acquire(LONG_WAIT)) {
      CompletableFuture<Boolean> interruptedAttempt =
          interrupted.start(lock.readLock()::lockInterruptibly);
      CompletableFuture<Lease> cancelled = fixture.track(lock.readLock().acquireAsync(LONG_WAIT));
      fixture.awaitQueue(2);
      interrupted.interrupt();
      cancelled.cancel(false);
      assertThatThrownBy(() -> interruptedAttempt.get(5, TimeUnit.SECONDS))
          .hasCauseInstanceOf(InterruptedException.class);
      assertThat(lock.readLock().tryLock(Duration.ofMillis(100))).isFalse();
      fixture.awaitQueue(0);
      assertThat(writer.isHeld()).isTrue();
    }
  }

  @Test
  void isLockedAndInspect_distinguishReadersFromWriters() throws Exception {
    try (Lease readLease = lock.readLock().note("reads").acquire(LONG_WAIT)) {
      assertThat(otherClientLock.readLock().isLocked()).isTrue();
      assertThat(otherClientLock.readLock().remaining()).isPositive();
      assertThat(otherClientLock.writeLock().isLocked()).isFalse();
      assertThat(otherClientLock.writeLock().remaining()).isZero();
      // party() describes the holder: its client, thread and note.
      assertThat(otherClientLock.readLock().inspect().holders())
          .singleElement()
          .satisfies(holder -> assertThat(holder.party().note()).isEqualTo("reads"));
      assertThat(readLease.isHeld()).isTrue();
    }
    try (Lease writer = lock.writeLock().acquire(LONG_WAIT)) {
      assertThat(otherClientLock.writeLock().isLocked()).isTrue();
      assertThat(otherClientLock.readLock().isLocked()).isTrue();
      assertThat(otherClientLock.writeLock().inspect().holders())
          .singleElement()
          .satisfies(holder -> assertThat(holder.units()).isEqualTo(LockView.ALL_UNITS));
      assertThat(writer.isHeld()).isTrue();
    }
  }

  @Test
  void readLock_canBeAMemberOfAMultiLock() {
    DistributedLock single = client.lock(fixture.name() + "-single");
    DistributedLock both = client.multiLock(single, lock.readLock());
    both.lock();
    assertThat(otherClientLock.readLock().tryLock()).isTrue();
    otherClientLock.readLock().unlock();
    assertThat(otherClientLock.writeLock().tryLock()).isFalse();
    assertThat(lock.readLock().isHeldByCurrentThread()).isTrue();
    both.unlock();
    assertThat(lock.readLock().isHeldByCurrentThread()).isFalse();
    assertThatThrownBy(() -> client.multiLock(lock.readLock(), lock.writeLock()))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining(fixture.name());
  }

  @Test
  void closedClient_releasesItsThreadsReadLock_andKeepsAHandleUntilItIsClosed() throws Exception {
    // The TTL is longer than the test waits, so expiry cannot free the lock.
    LockClient closingClient = fixture.client(options -> options.sessionTtl(Duration.ofMinutes(1)));
    Lease handle =
        closingClient.readWriteLock(fixture.name()).readLock().acquireAsync(LONG_WAIT).get();
    closingClient.readWriteLock(fixture.name()).readLock().lock();
    CompletableFuture<Lease> writer =
        fixture.track(otherClientLock.writeLock().acquireAsync(LONG_WAIT));
    fixture.awaitQueue(1);
    closingClient.close();
    assertThat(handle.isHeld()).isTrue();
    assertThat(writer).isNotDone();
    handle.close();
    writer.get(10, TimeUnit.SECONDS).close();
  }
}
