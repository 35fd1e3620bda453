package dev.holdfast.spring.test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockLostException;
import dev.holdfast.LockSummary;
import dev.holdfast.LossReason;
import dev.holdfast.Permits;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class TestLocksTest {

  private final LockClient locks = LockClient.connect("memory://" + UUID.randomUUID());

  @AfterEach
  void close() {
    locks.close();
  }

  @Test
  void revoke_returnsAfterTheCallbacksAndTheRelease() throws InterruptedException {
    Lease lease = locks.lock("a").acquire();
    AtomicBoolean notified = new AtomicBoolean();
    lease.onLost(() -> notified.set(true));

    TestLocks.revoke(locks, "a");

    assertThat(lease.lossReason()).contains(LossReason.REVOKED);
    assertThat(notified).isTrue();
    assertThat(locks.lock("a").isLocked()).isFalse();
  }

  @Test
  void revoke_onTheHoldersThread_failsItsReentry() {
    assertThat(locks.lock("a").tryLock()).isTrue();

    TestLocks.revoke(locks, "a");

    assertThatThrownBy(() -> locks.lock("a").tryLock()).isInstanceOf(LockLostException.class);
  }

  @Test
  void revoke_inAPartitionsWorker_returnsBeforeTheRelease() {
    CompletableFuture<List<Boolean>> activeAndLocked = new CompletableFuture<>();
    locks
        .partitions("outbox", 1)
        .start(partition -> {
          TestLocks.revoke(locks, "outbox/0");
          activeAndLocked.complete(
              List.of(partition.isActive(), locks.lock("outbox/0").isLocked()));
        });

    assertThat(activeAndLocked)
        .succeedsWithin(Duration.ofMinutes(1))
        .isEqualTo(List.of(false, true));
  }

  @Test
  void revoke_reachesEveryReaderAndPermit() throws InterruptedException {
    List<Lease> readers =
        List.of(
            locks.readWriteLock("a").readLock().acquire(),
            locks.readWriteLock("a").readLock().acquire());
    locks.semaphore("b").trySetPermits(2);
    List<Permits> permits = List.of(locks.semaphore("b").acquire(), locks.semaphore("b").acquire());

    TestLocks.revoke(locks, "a");
    TestLocks.revoke(locks, "b");

    assertThat(readers).noneMatch(Lease::isHeld);
    assertThat(permits).noneMatch(Permits::isHeld);
  }

  @Test
  void endMinimumHolds_freesReleasedLocks_andSparesLeasesInUse() throws InterruptedException {
    Duration hour = Duration.ofHours(1);
    locks.lock("job").atLeast(hour).acquire().close();
    locks.readWriteLock("read").readLock().atLeast(hour).acquire().close();
    try (Lease reader = locks.readWriteLock("read").readLock().acquire();
        Lease running = locks.lock("running").atLeast(hour).acquire()) {
      TestLocks.endMinimumHolds(locks);

      assertThat(List.of(reader, running)).allMatch(Lease::isHeld);
    }
    assertThat(locks.list("*").map(LockSummary::name)).containsExactly("running");
  }

  @Test
  void revoke_ofOneMember_losesAMultiLock() throws InterruptedException {
    Lease lease = locks.multiLock(locks.lock("a"), locks.lock("b")).acquire();

    TestLocks.revoke(locks, "b");

    assertThat(lease.isHeld()).isFalse();
  }

  @Test
  void revoke_ofAFreeLock_failsAndListsTheNamesInUse() throws InterruptedException {
    try (Lease lease = locks.lock("shop:a").acquire()) {
      assertThatThrownBy(() -> TestLocks.revoke(locks, "a"))
          .isInstanceOf(AssertionError.class)
          .hasMessage("Cannot revoke 'a': nobody holds it. In use: [shop:a]");
      assertThat(lease.isHeld()).isTrue();
    }
  }
}
