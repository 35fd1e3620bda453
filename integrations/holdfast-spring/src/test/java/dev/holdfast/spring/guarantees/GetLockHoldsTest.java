package dev.holdfast.spring.guarantees;

import static java.util.concurrent.TimeUnit.HOURS;
import static java.util.concurrent.TimeUnit.MICROSECONDS;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.holdfast.Lease;
import dev.holdfast.LockLostException;
import dev.holdfast.NotHeldException;
import dev.holdfast.ReentrantWaitException;
import dev.holdfast.spring.HoldfastLock;
import dev.holdfast.spring.HoldfastReadWriteLock;
import dev.holdfast.spring.Locks;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.locks.Lock;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The holds of {@code getLock} belong to a thread and a name, and may end in any order. */
@SuppressWarnings("LockNotBeforeTry") // The order of locks and unlocks is under test.
class GetLockHoldsTest extends GetLockFixture {

  @Test
  void lastUnlock_releasesAtOnce_throughAnyObjectOfTheName() {
    get("a").lock();
    assertThat(holdfast.getFairLock("a").tryLock()).isTrue();
    get("b").lock();

    get("a").unlock();
    assertThat(get("a").isHeldByCurrentThread() && isLocked("a")).isTrue();
    holdfast.getReadWriteLock("a").writeLock().unlock();

    assertThat(get("a").isHeldByCurrentThread() || get("a").isLocked()).isFalse();
    steps(free("a"), locked("b"), get("b")::unlock, free("b")).run();
  }

  @Test
  void unlockWithoutAHold_throws_andChangesNothing() throws Exception {
    Runnable refused =
        () -> assertThatThrownBy(get("a")::unlock).isInstanceOf(NotHeldException.class);
    refused.run();
    call("annotation", "a", steps(refused, locked("a")));
    transaction(get("a")::lock, get("a")::unlock, refused, locked("a"), this::deposit).run();
    assertThat(committed()).isOne();

    get("a").lock();
    assertThat(onOtherThread(() -> catchThrowable(get("a")::unlock)))
        .isInstanceOf(NotHeldException.class);
    assertThatThrownBy(multi(List.of("a", "b"))::unlock).hasMessageContaining("'b'");
    assertThatThrownBy(holdfast.getReadWriteLock("a").readLock()::unlock)
        .hasMessageContaining("for reading");
    steps(locked("a"), get("a")::unlock, free("a")).run();
  }

  @Test
  void otherThread_findsTheLockBusy() throws Exception {
    HoldfastLock lock = get("a");
    lock.lock();
    Callable<List<Boolean>> attempts =
        () ->
            List.of(
                lock.tryLock(),
                lock.tryLock(-1, SECONDS),
                lock.tryLock(10, 30_000, MILLISECONDS),
                lock.isHeldByCurrentThread(),
                !lock.isLocked());

    assertThat(onOtherThread(attempts)).containsOnly(false);
    lock.unlock();
  }

  @ParameterizedTest
  @ValueSource(strings = {"annotation", "template", "transaction"})
  void lockAndCall_reenterEachOther(String kind) {
    HoldfastLock a = get("a");
    call(kind, "a", steps(() -> assertThat(a.tryLock()).isTrue(), a::unlock, locked("a")));
    free("a").run();

    a.lock();
    call(kind, "a", () -> assertThat(a.isHeldByCurrentThread()).isTrue());
    steps(locked("a"), a::unlock, free("a")).run();
  }

  @ParameterizedTest
  @ValueSource(strings = {"annotation", "template", "transaction"})
  void lockAndCallThatOverlap_releaseAfterTheLaterOne(String kind) {
    HoldfastLock a = get("a");
    call(kind, "a", a::lock);
    assertThat(a.isHeldByCurrentThread() && isLocked("a")).isTrue();

    call(kind, "a", steps(a::unlock, locked("a")));
    free("a").run();
  }

  @Test
  void multiLock_releasesEachMemberAfterItsLastHold() {
    HoldfastLock both = multi(List.of("b", "a", "b"));
    steps(both::lock, get("a")::unlock, free("a"), locked("b")).run();
    assertThat(get("a").tryLock()).isTrue();
    steps(get("b")::lock, both::unlock, free("a"), locked("b"), get("b")::unlock).run();

    lock("a", "b").run(get("b")::lock);
    steps(free("a"), locked("b"), get("b")::unlock).run();
  }

  @Test
  void multiLockWithABusyMember_addsNoHold() throws Exception {
    get("a").lock();
    try (Lease _ = other.lock("b").acquire()) {
      assertThat(multi(List.of("a", "b")).tryLock()).isFalse();
    }
    steps(get("a")::unlock, free("a")).run();
  }

  @Test
  void readLock_isShared_andCannotBeUpgraded() throws Exception {
    HoldfastReadWriteLock a = holdfast.getReadWriteLock("a");
    a.readLock().lock();
    other.readWriteLock("a").readLock().acquire(Duration.ZERO).close();
    assertThat(other.lock("a").tryLock()).isFalse();
    assertThat(a.readLock().isLocked()).isTrue();
    assertThat(a.writeLock().isLocked() || a.writeLock().isHeldByCurrentThread()).isFalse();
    assertThatThrownBy(a.writeLock()::lock).isInstanceOf(ReentrantWaitException.class);
    a.readLock().unlock();

    steps(a.writeLock()::lock, a.readLock()::lock, a.writeLock()::unlock, locked("a")).run();
    steps(a.readLock()::unlock, free("a")).run();
  }

  @Test
  void fairLock_isServedInOrder_withAnEntryForEachThread() throws Exception {
    List<Integer> served = Collections.synchronizedList(new ArrayList<>());
    List<Future<Boolean>> waiters = new ArrayList<>();
    try (Lease _ = other.lock("a").acquire()) {
      for (int turn : List.of(1, 2, 3)) {
        Lock fair = holdfast.getFairLock("a");
        Runnable work = steps(fair::lock, () -> served.add(turn), fair::unlock);
        waiters.add(startThread(Executors.callable(work, true)));
        until(() -> other.lock("a").inspect().queue().size() == turn);
      }
    }
    until(() -> waiters.stream().allMatch(Future::isDone));
    assertThat(served).containsExactly(1, 2, 3);
  }

  @Test
  void interrupt_endsOnlyAnInterruptibleWait() throws Exception {
    HoldfastLock a = get("a");
    Thread.currentThread().interrupt();
    assertThat(a.tryLock()).isTrue();
    assertThatThrownBy(a::lockInterruptibly).isInstanceOf(InterruptedException.class);

    var keptInterrupt =
        new FutureTask<>(() -> {
          steps(a::lock, a::unlock).run();
          return Thread.interrupted();
        });
    Thread waiter = new Thread(keptInterrupt);
    waiter.start();
    until(() -> waiter.getState() == Thread.State.TIMED_WAITING);
    waiter.interrupt();
    until(() -> !waiter.isInterrupted());
    assertThat(keptInterrupt).isNotDone();
    a.unlock();

    assertThat(keptInterrupt.get(TIMEOUT.toSeconds(), SECONDS)).isTrue();
  }

  @Test
  void reentry_extendsALeaseTime_butNeverShortensIt() {
    HoldfastLock a = get("a");
    a.lock(10, SECONDS);
    assertThat(client.lock("a").remaining()).isLessThanOrEqualTo(Duration.ofSeconds(10));

    a.lock(1, HOURS);
    a.lock(1, MILLISECONDS);

    assertThat(client.lock("a").remaining()).isGreaterThan(Duration.ofSeconds(10));
    steps(a::unlock, a::unlock, a::unlock).run();
  }

  @Test
  void lockThatIsNeverUnlocked_failsOneLaterTransaction() {
    transaction(get("a")::lock).run();
    lock("b").run(steps(get("c")::lock, () -> assertThat(lease().name()).isEqualTo("b")));
    lose("a");

    assertThatThrownBy(transaction(this::deposit)::run).isInstanceOf(LockLostException.class);
    transaction(get("b")::lock, this::deposit, get("b")::unlock).run();
    lock("b").fenced().run(transaction(this::deposit));

    assertThat(committed()).isEqualTo(2);
    assertThat(Locks.currentLease()).isEmpty();
    steps(free("b"), get("c")::unlock).run();
    assertThatThrownBy(get("a")::unlock).isInstanceOf(LockLostException.class);
  }

  @Test
  void invalidArguments_areRefused() {
    HoldfastLock read = holdfast.getReadWriteLock("b").readLock();
    for (Runnable call :
        List.<Runnable>of(
            () -> get(" "),
            () -> get(null),
            () -> get("a").lock(-2, SECONDS),
            () -> get("a").lock(999, MICROSECONDS),
            () -> holdfast.getMultiLock(),
            () -> holdfast.getMultiLock(get("a"), null),
            () -> holdfast.getMultiLock(get("a"), read))) {
      assertThatIllegalArgumentException().isThrownBy(call::run);
    }
  }
}
