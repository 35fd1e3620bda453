package dev.holdfast.tck.readwrite;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.DistributedLock;
import dev.holdfast.DistributedReadWriteLock;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.tck.Capability;
import dev.holdfast.tck.Needs;
import dev.holdfast.tck.fixture.ContractExtension;
import dev.holdfast.tck.fixture.ContractFixture;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** The order in which readers and writers acquire, and freedom from starvation. */
@ExtendWith(ContractExtension.class)
@Needs({Capability.UNITS, Capability.QUEUE})
final class ReadWriteOrderContract {

  private static final Duration LONG_WAIT = Duration.ofSeconds(20);

  private final ContractFixture fixture;
  private final DistributedReadWriteLock lock;
  private final DistributedReadWriteLock otherClientLock;

  ReadWriteOrderContract(ContractFixture fixture) {
    this.fixture = fixture;
    this.lock = fixture.client().readWriteLock(fixture.name());
    this.otherClientLock = fixture.client().readWriteLock(fixture.name());
  }

  @Test
  void readerBehindAWaitingWriter_waits_evenIfItsClientIsReading() throws Exception {
    Lease reading = lock.readLock().acquire(LONG_WAIT);
    CompletableFuture<Lease> writer =
        fixture.track(otherClientLock.writeLock().acquireAsync(LONG_WAIT));
    fixture.awaitQueue(1);
    assertThat(lock.readLock().tryLock()).isFalse();
    assertThat(otherClientLock.readLock().tryLock()).isFalse();
    CompletableFuture<Lease> lateReader = fixture.track(lock.readLock().acquireAsync(LONG_WAIT));
    fixture.awaitQueue(2);
    assertThat(lateReader.isDone()).isFalse();
    reading.close();
    writer.get(10, TimeUnit.SECONDS).close();
    lateReader.get(10, TimeUnit.SECONDS).close();
  }

  @Test
  void cancelledWriter_unblocksTheReadersBehindIt() throws Exception {
    Lease reading = lock.readLock().fair().acquire(LONG_WAIT);
    CompletableFuture<Lease> writer =
        fixture.track(otherClientLock.writeLock().acquireAsync(LONG_WAIT));
    fixture.awaitQueue(1);
    CompletableFuture<Lease> lateReader = fixture.track(lock.readLock().acquireAsync(LONG_WAIT));
    fixture.awaitQueue(2);
    writer.cancel(false);
    lateReader.get(10, TimeUnit.SECONDS).close();
    reading.close();
  }

  @Test
  void busyReaders_doNotStarveAWriter_ofAnyClient() throws Exception {
    for (DistributedReadWriteLock contender : List.of(otherClientLock, lock)) {
      assertNotStarved(lock.readLock(), contender.writeLock());
    }
  }

  @Test
  void busyWriters_doNotStarveAReader_ofAnyClient() throws Exception {
    for (DistributedReadWriteLock contender : List.of(otherClientLock, lock)) {
      assertNotStarved(lock.writeLock(), contender.readLock());
    }
  }

  /** Asserts that a contender acquires repeatedly while other threads lock and unlock in a loop. */
  private void assertNotStarved(DistributedLock busy, DistributedLock contender) throws Exception {
    AtomicBoolean stop = new AtomicBoolean();
    List<CompletableFuture<Boolean>> loops = new ArrayList<>();
    for (int i = 0; i < 3; i++) {
      loops.add(
          fixture
              .thread()
              .start(() -> {
                while (!stop.get()) {
                  busy.lock();
                  busy.unlock();
                }
              }));
    }
    try {
      for (int round = 0; round < 5; round++) {
        assertThat(contender.tryLock(LONG_WAIT)).isTrue();
        contender.unlock();
      }
    } finally {
      stop.set(true);
    }
    for (CompletableFuture<Boolean> loop : loops) {
      loop.get(10, TimeUnit.SECONDS);
    }
  }

  @Test
  void queuedReadersOfSeveralClients_acquireTogether() throws Exception {
    List<LockClient> clients = IntStream.range(0, 5).mapToObj(client -> fixture.client()).toList();
    assertAllHoldConcurrently(
        clients.stream().map(client -> client.readWriteLock(fixture.name()).readLock()).toList());
  }

  @Test
  void queuedReadersOfOneClient_acquireTogether() throws Exception {
    DistributedLock reading = fixture.client().readWriteLock(fixture.name()).readLock();
    assertAllHoldConcurrently(IntStream.range(0, 5).mapToObj(thread -> reading).toList());
  }

  /** Queues the readers behind a writer. Each releases only once all have acquired. */
  private void assertAllHoldConcurrently(List<DistributedLock> readers) throws Exception {
    CyclicBarrier allAcquired = new CyclicBarrier(readers.size());
    List<CompletableFuture<Boolean>> reading = new ArrayList<>();
    try (Lease writer = lock.writeLock().acquire(LONG_WAIT)) {
      for (DistributedLock reader : readers) {
        reading.add(
            fixture
                .thread()
                .start(() -> {
                  reader.lock();
                  try {
                    allAcquired.await(10, TimeUnit.SECONDS);
                  } finally {
                    reader.unlock();
                  }
                }));
      }
      fixture.awaitQueue(readers.size());
      assertThat(writer.isHeld()).isTrue();
    }
    for (CompletableFuture<Boolean> result : reading) {
      assertThat(result.get(10, TimeUnit.SECONDS)).isTrue();
    }
  }
}
