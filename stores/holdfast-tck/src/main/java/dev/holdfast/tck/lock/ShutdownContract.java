package dev.holdfast.tck.lock;

import static dev.holdfast.tck.fixture.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.ClientClosedException;
import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockLostException;
import dev.holdfast.LossReason;
import dev.holdfast.Permits;
import dev.holdfast.tck.Capability;
import dev.holdfast.tck.Needs;
import dev.holdfast.tck.fault.FaultyNetwork;
import dev.holdfast.tck.fixture.ContractExtension;
import dev.holdfast.tck.fixture.ContractFixture;
import dev.holdfast.tck.fixture.TestThread;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** A graceful shutdown never releases a lease whose holder may be working. */
@ExtendWith(ContractExtension.class)
final class ShutdownContract {

  private static final Duration LONG = Duration.ofSeconds(20);

  private static final Duration GRACE = Duration.ofHours(1);

  private final ContractFixture fixture;
  private final LockClient other;
  private final LockClient client;
  private final String name;

  ShutdownContract(ContractFixture fixture) {
    this.fixture = fixture;
    this.other = fixture.client();
    this.client = fixture.client();
    this.name = fixture.name();
  }

  private CompletableFuture<Boolean> beginShutdown(LockClient stopping) {
    TestThread stopper = fixture.thread();
    CompletableFuture<Boolean> shutdown = stopper.start(() -> stopping.shutdown(GRACE));
    await("the shutdown to wait")
        .until(
            () ->
                shutdown.isDone() || stopper.javaThread().getState() == Thread.State.TIMED_WAITING);
    return shutdown;
  }

  private void assertHeldUntilClosed(AutoCloseable releaser, String lockName) throws Exception {
    assertThat(other.lock(lockName).tryLock()).as(lockName).isFalse();
    releaser.close();
    other.lock(lockName).acquire(LONG).close();
  }

  @Test
  void eachLease_isKeptUntilItsHolderFinishes() throws Exception {
    client.lock(name).lock();
    Lease timed = client.lock(name + "-timed").acquire(LONG);
    assertThat(timed.closeAfter(GRACE)).isTrue();
    Lease both = client.multiLock(client.lock(name + "-a"), client.lock(name + "-b")).acquire(LONG);
    Lease term = client.election(name + "-leader").campaign();
    CompletableFuture<Boolean> shutdown = beginShutdown(client);

    assertHeldUntilClosed(client.lock(name)::unlock, name);
    assertHeldUntilClosed(term, name + "-leader");
    assertHeldUntilClosed(both, name + "-b");
    assertHeldUntilClosed(timed, name + "-timed");
    assertThat(shutdown).succeedsWithin(LONG);
  }

  @Test
  @Needs(Capability.UNITS)
  void readersAndPermits_areKeptUntilTheyFinish() throws Exception {
    DistributedLock readLock = client.readWriteLock(name).readLock();
    readLock.lock();
    assertThat(other.semaphore(name).trySetPermits(1)).isTrue();
    Permits permit = client.semaphore(name).acquire(1, LONG);
    CompletableFuture<Boolean> shutdown = beginShutdown(client);

    assertHeldUntilClosed(readLock::unlock, name);
    assertThat(other.semaphore(name).tryAcquire()).isEmpty();
    permit.close();
    assertThat(shutdown).succeedsWithin(LONG);
    other.semaphore(name).acquire(1, LONG).close();
  }

  @Test
  void holder_canAcquireNestedLocks_butOtherThreadsAreRejected() throws Exception {
    client.lock(name).lock();
    TestThread newcomer = fixture.thread();
    CompletableFuture<Boolean> waiting = newcomer.start(client.lock(name)::lock);
    newcomer.awaitBlocked();
    CompletableFuture<Boolean> shutdown = beginShutdown(client);

    assertThat(waiting)
        .failsWithin(LONG)
        .withThrowableThat()
        .withCauseInstanceOf(ClientClosedException.class);
    DistributedLock nested = client.lock(name + "-nested");
    assertThatThrownBy(() -> newcomer.run(nested::lock)).isInstanceOf(ClientClosedException.class);
    nested.acquire(LONG).close();
    client.lock(name).unlock();
    assertThat(shutdown).succeedsWithin(LONG);
  }

  @Test
  void threadThatReceivesAHandle_canAcquireNestedLocks() throws Exception {
    Lease outer = client.lock(name).acquire(LONG);
    CompletableFuture<Boolean> shutdown = beginShutdown(client);

    fixture.thread().run(() -> client.lock(name + "-nested").acquire(LONG).close());
    outer.close();
    assertThat(shutdown).succeedsWithin(LONG);
  }

  @Test
  void longLivedHandle_stopsAdmittingOtherThreadsBeforeTheDeadline() throws Exception {
    Lease term = client.lock(name).acquire(LONG);
    try (Lease busy = other.lock(name + "-busy").acquire(LONG)) {
      CompletableFuture<Boolean> waiting = fixture.thread().start(client.lock(busy.name())::lock);
      CompletableFuture<Boolean> shutdown =
          fixture.thread().start(() -> client.shutdown(Duration.ofSeconds(8)));

      assertThat(waiting)
          .failsWithin(LONG)
          .withThrowableThat()
          .withCauseInstanceOf(ClientClosedException.class);
      assertThat(term.isHeld()).isTrue();
      term.close();
      assertThat(shutdown).succeedsWithin(LONG);
    }
  }

  @Test
  void incompleteMultiLock_isReleasedWithoutWaiting() throws Exception {
    DistributedLock busy = other.lock(name + "-b");
    busy.lock();
    CompletableFuture<Lease> both =
        client.multiLock(client.lock(name + "-a"), client.lock(busy.name())).acquireAsync(GRACE);
    fixture.awaitQueue(busy, 1);

    assertThat(beginShutdown(client)).succeedsWithin(LONG);
    assertThat(both)
        .failsWithin(LONG)
        .withThrowableThat()
        .withCauseInstanceOf(ClientClosedException.class);
    assertThat(other.lock(name + "-a").isLocked()).isFalse();
    busy.unlock();
  }

  @Test
  void leaseInUseAfterTheGracePeriod_isReportedLost_andLeftToExpire() throws Exception {
    FaultyNetwork network = fixture.network();
    LockClient stopping = fixture.client(network);
    Lease lease = stopping.lock(name).acquire(LONG);
    CompletableFuture<Boolean> notified = new CompletableFuture<>();
    lease.onLost(() -> notified.complete(true));
    long validUntilNanos = System.nanoTime() + lease.remaining().toNanos();

    stopping.shutdown(Duration.ZERO);

    assertThat(lease.lossReason()).contains(LossReason.EXPIRED);
    assertThat(notified).succeedsWithin(LONG);
    assertThatThrownBy(lease::close)
        .isInstanceOf(LockLostException.class)
        .hasMessageContaining("shut down");
    stopping.close();
    other.lock(name).acquire(LONG).close();
    assertThat(System.nanoTime() - validUntilNanos).isPositive();
  }

  @Test
  void close_endsAShutdown_andReleasesImmediately() throws Exception {
    client.lock(name).lock();
    CompletableFuture<Boolean> shutdown = beginShutdown(client);
    assertHeldUntilClosed(client, name);
    assertThat(shutdown).succeedsWithin(LONG);
  }
}
