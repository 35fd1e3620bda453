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
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * A graceful shutdown never releases a lease whose holder may be working. During the shutdown
 * timeout, holders may still acquire further (nested) locks. A lease handle, as returned by {@code
 * acquire}, has no owning thread, so any thread may be its holder.
 */
@ExtendWith(ContractExtension.class)
final class ShutdownContract {

  private static final Duration LONG_WAIT = Duration.ofSeconds(20);

  private static final Duration SHUTDOWN_TIMEOUT = Duration.ofHours(1);

  private final ContractFixture fixture;
  private final LockClient otherClient;
  private final LockClient client;
  private final String name;

  ShutdownContract(ContractFixture fixture) {
    this.fixture = fixture;
    this.otherClient = fixture.client();
    this.client = fixture.client();
    this.name = fixture.name();
  }

  private CompletableFuture<Boolean> beginShutdown(LockClient stoppingClient) {
    TestThread shutdownThread = fixture.thread();
    CompletableFuture<Boolean> shutdown =
        shutdownThread.start(() -> stoppingClient.shutdown(SHUTDOWN_TIMEOUT));
    await("the shutdown to wait")
        .until(() ->
            shutdown.isDone()
                || shutdownThread.javaThread().getState() == Thread.State.TIMED_WAITING);
    return shutdown;
  }

  private void assertHeldUntilClosed(AutoCloseable releaser, String lockName) throws Exception {
    assertThat(otherClient.lock(lockName).tryLock()).as(lockName).isFalse();
    releaser.close();
    otherClient.lock(lockName).acquire(LONG_WAIT).close();
  }

  @Test
  void eachLease_isKeptUntilItsHolderFinishes() throws Exception {
    client.lock(name).lock();
    Lease timed = client.lock(name + "-timed").acquire(LONG_WAIT);
    assertThat(timed.closeAfter(SHUTDOWN_TIMEOUT)).isTrue();
    Lease both =
        client.multiLock(client.lock(name + "-a"), client.lock(name + "-b")).acquire(LONG_WAIT);
    Lease term = client.election(name + "-leader").campaign();
    CompletableFuture<Boolean> shutdown = beginShutdown(client);

    assertHeldUntilClosed(client.lock(name)::unlock, name);
    assertHeldUntilClosed(term, name + "-leader");
    assertHeldUntilClosed(both, name + "-b");
    assertHeldUntilClosed(timed, name + "-timed");
    assertThat(shutdown).succeedsWithin(LONG_WAIT);
  }

  @Test
  @Needs(Capability.UNITS)
  @Tag("single-store")
  void readersAndPermits_areKeptUntilTheyFinish() throws Exception {
    DistributedLock readLock = client.readWriteLock(name).readLock();
    readLock.lock();
    assertThat(otherClient.semaphore(name).trySetPermits(1)).isTrue();
    Permits permit = client.semaphore(name).acquire(1, LONG_WAIT);
    CompletableFuture<Boolean> shutdown = beginShutdown(client);

    assertHeldUntilClosed(readLock::unlock, name);
    assertThat(otherClient.semaphore(name).tryAcquire()).isEmpty();
    permit.close();
    assertThat(shutdown).succeedsWithin(LONG_WAIT);
    otherClient.semaphore(name).acquire(1, LONG_WAIT).close();
  }

  @Test
  void holder_canAcquireNestedLocks_butOtherThreadsAreRejected() throws Exception {
    client.lock(name).lock();
    TestThread newcomer = fixture.thread();
    CompletableFuture<Boolean> waiting = newcomer.start(client.lock(name)::lock);
    newcomer.awaitBlocked();
    CompletableFuture<Boolean> shutdown = beginShutdown(client);

    assertThat(waiting)
        .failsWithin(LONG_WAIT)
        .withThrowableThat()
        .withCauseInstanceOf(ClientClosedException.class);
    DistributedLock nested = client.lock(name + "-nested");
    assertThatThrownBy(() -> newcomer.run(nested::lock)).isInstanceOf(ClientClosedException.class);
    nested.acquire(LONG_WAIT).close();
    client.lock(name).unlock();
    assertThat(shutdown).succeedsWithin(LONG_WAIT);
  }

  @Test
  void whileALeaseHandleIsOpen_anyThreadCanAcquireNestedLocks() throws Exception {
    Lease outer = client.lock(name).acquire(LONG_WAIT);
    CompletableFuture<Boolean> shutdown = beginShutdown(client);

    fixture.thread().run(() -> client.lock(name + "-nested").acquire(LONG_WAIT).close());
    outer.close();
    assertThat(shutdown).succeedsWithin(LONG_WAIT);
  }

  @Test
  void leaseHandleStaysOpen_waitersAreRejectedBeforeTheGracePeriodEnds() throws Exception {
    Lease handle = client.lock(name).acquire(LONG_WAIT);
    try (Lease busy = otherClient.lock(name + "-busy").acquire(LONG_WAIT)) {
      CompletableFuture<Boolean> waiting = fixture.thread().start(client.lock(busy.name())::lock);
      CompletableFuture<Boolean> shutdown =
          fixture.thread().start(() -> client.shutdown(Duration.ofSeconds(8)));

      assertThat(waiting)
          .failsWithin(LONG_WAIT)
          .withThrowableThat()
          .withCauseInstanceOf(ClientClosedException.class);
      assertThat(handle.isHeld()).isTrue();
      handle.close();
      assertThat(shutdown).succeedsWithin(LONG_WAIT);
    }
  }

  @Test
  void incompleteMultiLock_isReleasedWithoutWaiting() throws Exception {
    DistributedLock busy = otherClient.lock(name + "-b");
    busy.lock();
    CompletableFuture<Lease> both =
        client
            .multiLock(client.lock(name + "-a"), client.lock(busy.name()))
            .acquireAsync(SHUTDOWN_TIMEOUT);
    fixture.awaitQueue(busy, 1);

    assertThat(beginShutdown(client)).succeedsWithin(LONG_WAIT);
    assertThat(both)
        .failsWithin(LONG_WAIT)
        .withThrowableThat()
        .withCauseInstanceOf(ClientClosedException.class);
    assertThat(otherClient.lock(name + "-a").isLocked()).isFalse();
    busy.unlock();
  }

  @Test
  void leaseInUseAfterTheGracePeriod_isReportedLost_andLeftToExpire() throws Exception {
    FaultyNetwork network = fixture.network();
    LockClient stoppingClient = fixture.client(network);
    Lease lease = stoppingClient.lock(name).acquire(LONG_WAIT);
    CompletableFuture<Boolean> notified = new CompletableFuture<>();
    lease.onLost(() -> notified.complete(true));
    long validUntilNanos = System.nanoTime() + lease.remaining().toNanos();

    stoppingClient.shutdown(Duration.ZERO);

    assertThat(lease.lossReason()).contains(LossReason.EXPIRED);
    assertThat(notified).succeedsWithin(LONG_WAIT);
    assertThatThrownBy(lease::close)
        .isInstanceOf(LockLostException.class)
        .hasMessageContaining("shut down");
    stoppingClient.close();
    otherClient.lock(name).acquire(LONG_WAIT).close();
    assertThat(System.nanoTime() - validUntilNanos).isPositive();
  }

  @Test
  void close_byTheLastHolder_endsAShutdown() throws Exception {
    client.lock(name).lock();
    CompletableFuture<Boolean> shutdown = beginShutdown(client);
    assertHeldUntilClosed(client, name);
    assertThat(shutdown).succeedsWithin(LONG_WAIT);
  }
}
