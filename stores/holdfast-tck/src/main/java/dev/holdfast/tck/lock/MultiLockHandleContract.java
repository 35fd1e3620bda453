package dev.holdfast.tck.lock;

import static dev.holdfast.tck.fixture.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockLostException;
import dev.holdfast.LockNotAcquiredException;
import dev.holdfast.LossReason;
import dev.holdfast.ReentrantWaitException;
import dev.holdfast.tck.Capability;
import dev.holdfast.tck.Needs;
import dev.holdfast.tck.fault.FaultyNetwork;
import dev.holdfast.tck.fixture.ContractExtension;
import dev.holdfast.tck.fixture.ContractFixture;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Tests multi-locks that are acquired with {@code acquire}. That method returns one {@code Lease}
 * handle, which is not owned by any thread. The multi-lock's members are the individual locks that
 * it combines. The loss reason {@code STORE_SAID} means that the store reported the loss.
 */
@ExtendWith(ContractExtension.class)
final class MultiLockHandleContract {

  private static final Duration LONG_WAIT = Duration.ofSeconds(20);
  private static final Duration SHORT_WAIT = Duration.ofMillis(150);

  private final ContractFixture fixture;
  private final LockClient client;
  private final DistributedLock otherClientLockB;
  private final String nameA;
  private final String nameB;
  private final DistributedLock multiLock;

  MultiLockHandleContract(ContractFixture fixture) {
    this.fixture = fixture;
    this.nameA = fixture.name() + "-a";
    this.nameB = fixture.name() + "-b";
    this.client = fixture.client();
    this.otherClientLockB = fixture.client().lock(nameB);
    this.multiLock = client.multiLock(client.lock(nameB), client.lock(nameA));
  }

  private void awaitQueue(int count) {
    fixture.awaitQueue(otherClientLockB, count);
  }

  @Test
  void lease_hasATokenForEachMember_andTheShortestValidity() throws Exception {
    Lease lease = multiLock.acquire(LONG_WAIT);
    assertThat(lease.isHeld()).isTrue();
    assertThat(lease.name()).isEqualTo(multiLock.name());
    assertThatThrownBy(lease::fencingToken)
        .isInstanceOf(UnsupportedOperationException.class)
        .hasMessageContaining(nameA);
    List<Lease> members = lease.members();
    assertThat(members).extracting(Lease::name).containsExactly(nameA, nameB);
    assertThat(lease.fencingToken(nameA)).isEqualTo(members.get(0).fencingToken()).isPositive();
    assertThat(lease.fencingToken(nameB)).isEqualTo(members.get(1).fencingToken()).isPositive();
    assertThatThrownBy(() -> lease.fencingToken(fixture.name()))
        .isInstanceOf(IllegalArgumentException.class);
    assertThat(lease.remaining()).isPositive().isLessThanOrEqualTo(ContractFixture.DEFAULT_TTL);
    lease.requireRemaining(Duration.ofMillis(1));
    assertThatThrownBy(() -> lease.requireRemaining(LONG_WAIT))
        .isInstanceOf(LockLostException.class)
        .hasMessageContaining(fixture.name());
    assertThatThrownBy(members.get(0)::close).isInstanceOf(UnsupportedOperationException.class);
    assertThat(otherClientLockB.tryLock()).isFalse();
    long firstToken = lease.fencingToken(nameB);
    lease.close();
    lease.close();
    assertThat(lease.isHeld()).isFalse();
    assertThat(lease.remaining()).isZero();
    assertThat(lease.lossReason()).isEmpty();
    try (Lease later = otherClientLockB.acquire(Duration.ZERO)) {
      assertThat(later.fencingToken(nameB))
          .isEqualTo(later.fencingToken())
          .isGreaterThan(firstToken);
      assertThat(later.members()).containsExactly(later);
      assertThatThrownBy(() -> later.fencingToken(nameA))
          .isInstanceOf(IllegalArgumentException.class);
    }
  }

  @Test
  void busyMember_isNamedInTheException_andTheOthersAreReleased() throws Exception {
    try (Lease otherLease = otherClientLockB.acquire(LONG_WAIT)) {
      assertThatThrownBy(() -> multiLock.acquire(SHORT_WAIT))
          .isInstanceOfSatisfying(
              LockNotAcquiredException.class,
              failure -> {
                assertThat(failure.lockName()).isEqualTo(nameB);
                assertThat(failure.view()).isPresent();
              })
          .hasMessageContaining("together");
      assertThat(multiLock.tryAcquire(Duration.ZERO)).isEmpty();
      assertThat(multiLock.tryAcquire(SHORT_WAIT)).isEmpty();
      try (Lease free = client.lock(nameA).acquire(LONG_WAIT)) {
        assertThat(free.isHeld()).isTrue();
      }
      assertThat(otherLease.isHeld()).isTrue();
    }
  }

  @Test
  void acquireAsync_completesWhenAllAreHeld() throws Exception {
    Lease otherLease = otherClientLockB.acquire(LONG_WAIT);
    CompletableFuture<Lease> pending = fixture.track(multiLock.acquireAsync(LONG_WAIT));
    awaitQueue(1);
    assertThat(pending).isNotDone();
    otherLease.close();
    try (Lease lease = pending.get(5, TimeUnit.SECONDS)) {
      assertThat(lease.isHeld()).isTrue();
    }
  }

  @Test
  void acquireAsync_onTimeout_failsWithLockNotAcquiredException() throws Exception {
    try (Lease otherLease = otherClientLockB.acquire(LONG_WAIT)) {
      CompletableFuture<Lease> timedAttempt = fixture.track(multiLock.acquireAsync(SHORT_WAIT));
      assertThatThrownBy(() -> timedAttempt.get(5, TimeUnit.SECONDS))
          .isInstanceOf(ExecutionException.class)
          .hasCauseInstanceOf(LockNotAcquiredException.class);
      assertThat(otherLease.isHeld()).isTrue();
    }
  }

  @Test
  void acquireAsync_cancelled_leavesNothing() throws Exception {
    try (Lease otherLease = otherClientLockB.acquire(LONG_WAIT)) {
      CompletableFuture<Lease> pending = fixture.track(multiLock.acquireAsync(LONG_WAIT));
      awaitQueue(1);
      assertThat(pending.cancel(false)).isTrue();
      awaitQueue(0);
      client.lock(nameA).acquire(LONG_WAIT).close();
      assertThat(otherLease.isHeld()).isTrue();
    }
  }

  @Test
  void acquire_byAThreadThatOwnsAMember_throwsReentrantWaitException() throws Exception {
    client.lock(nameB).lock();
    assertThatThrownBy(() -> multiLock.acquire(LONG_WAIT))
        .isInstanceOf(ReentrantWaitException.class)
        .hasMessageContaining(nameB);
    assertThatThrownBy(multiLock.acquireAsync(LONG_WAIT)::get)
        .hasCauseInstanceOf(ReentrantWaitException.class);
    assertThat(multiLock.tryAcquire(Duration.ZERO)).isEmpty();
    client.lock(nameB).unlock();
  }

  @Test
  void run_holdsAllMembers() throws Exception {
    multiLock.run(LONG_WAIT, lease -> assertThat(otherClientLockB.tryLock()).isFalse());
    assertThat(multiLock.<Integer, RuntimeException>call(LONG_WAIT, lease -> 42)).isEqualTo(42);
    assertThat(otherClientLockB.tryLock()).isTrue();
    otherClientLockB.unlock();
  }

  @Test
  @Needs(Capability.END_SESSION)
  void lostMember_isReportedOnce_andCloseReleasesTheOthers() throws Exception {
    FaultyNetwork network = fixture.network();
    LockClient faultyClient = fixture.client(network);
    DistributedLock both = client.multiLock(faultyClient.lock(nameB), client.lock(nameA));
    AtomicInteger notifications = new AtomicInteger();
    Lease lease = both.acquire(LONG_WAIT);
    lease.onLost(notifications::incrementAndGet);
    fixture.endSessions(network);
    await("the loss").until(() -> notifications.get() == 1);
    assertThat(lease.isHeld()).isFalse();
    assertThat(lease.remaining()).isZero();
    assertThat(lease.lossReason()).contains(LossReason.STORE_SAID);
    assertThat(lease.members())
        .filteredOn(Lease::isHeld)
        .extracting(Lease::name)
        .containsOnly(nameA);
    assertThatThrownBy(lease::close)
        .isInstanceOfSatisfying(
            LockLostException.class, lost -> assertThat(lost.lockName()).isEqualTo(nameB));
    assertThat(client.lock(nameA).tryLock()).isTrue();
    client.lock(nameA).unlock();
    assertThat(notifications).hasValue(1);
  }
}
