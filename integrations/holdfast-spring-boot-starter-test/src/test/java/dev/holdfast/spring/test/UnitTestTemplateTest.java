package dev.holdfast.spring.test;

import static java.util.concurrent.TimeUnit.DAYS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.Lease;
import dev.holdfast.LockNotAcquiredException;
import dev.holdfast.PartitionStatus;
import dev.holdfast.Partitions;
import dev.holdfast.spring.HoldfastLock;
import dev.holdfast.spring.HoldfastTemplate;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** The template of {@link TestLocks#template}, without an application context. */
@SuppressWarnings("LockNotBeforeTry") // The holds are under test.
class UnitTestTemplateTest {
  private final HoldfastTemplate holdfast = TestLocks.template("busy");

  @Test
  void work_runs_withAnyOption() {
    HoldfastTemplate.Call call = holdfast.lock("a", "b").atMost(Duration.ofMinutes(1)).fenced();

    assertThat(call.call(() -> "done")).isEqualTo("done");
    assertThat(call.<String>callOrElse(() -> null, () -> "busy")).isNull();
    assertThat(holdfast.lock("a").permits(2).tryRun(() -> {})).isTrue();
  }

  @Test
  void partitions_areAccepted_butNeverJoined() {
    try (Partitions member = holdfast.partitions("outbox", 4).fenced().start(partition -> {})) {
      assertThat(member.status())
          .isEqualTo(new PartitionStatus("outbox", 4, 0, List.of(), List.of()));
      assertThat(member.closeAsync()).isCompleted();
    }
  }

  @Test
  void busyLock_endsEachFormAtOnce_andTheWorkDoesNotRun() throws Exception {
    AtomicInteger runs = new AtomicInteger();
    HoldfastTemplate.Call call = holdfast.lock("a", "busy").waitFor(Duration.ofDays(1)).fenced();
    HoldfastLock lock = holdfast.getLock("busy");

    assertThat(call.tryRun(runs::incrementAndGet)).isFalse();
    assertThat(call.callOrElse(runs::incrementAndGet, () -> -1)).isEqualTo(-1);
    assertThatThrownBy(() -> call.run(runs::incrementAndGet))
        .isInstanceOfSatisfying(
            LockNotAcquiredException.class, it -> assertThat(it.lockName()).isEqualTo("busy"));
    assertThat(runs).hasValue(0);

    assertThat(lock.tryLock(1, DAYS) || lock.isHeldByCurrentThread()).isFalse();
    assertThat(lock.isLocked()).isTrue();
    assertThatThrownBy(lock::lock).isInstanceOf(LockNotAcquiredException.class);
    assertThatThrownBy(lock::unlock).isInstanceOf(IllegalMonitorStateException.class);
  }

  @Test
  void lock_countsItsHolds_inItsOwnTemplate() {
    HoldfastLock a = holdfast.getLock("a");
    a.lock();
    holdfast.getMultiLock(a, holdfast.getLock("b")).lock();
    assertThat(TestLocks.template().getLock("a").isLocked()).isFalse();

    a.unlock();
    assertThat(a.isLocked() && a.isHeldByCurrentThread()).isTrue();
    holdfast.getLock("a").unlock();

    assertThat(a.isLocked()).isFalse();
    assertThatThrownBy(a::unlock).isInstanceOf(IllegalMonitorStateException.class);
  }

  @Test
  void fencedLock_sharesItsHoldsWithThePlainOne() {
    HoldfastLock lock = holdfast.getLock("a").fenced();
    assertThat(lock.getName()).isEqualTo("a");
    assertThat(lock.getHoldCount()).isZero();
    assertThat(lock.remainTimeToLive()).isEqualTo(-2);

    lock.lock();
    holdfast.getLock("a").lock();
    assertThat(lock.getHoldCount()).isEqualTo(2);
    assertThat(lock.remainTimeToLive()).isEqualTo(-1);

    lock.unlock();
    assertThat(lock.getHoldCount()).isOne();
    assertThat(holdfast.getLock("busy").fenced().tryLock()).isFalse();
    assertThat(holdfast.getMultiLock(lock, holdfast.getLock("b")).getName()).isEqualTo("a, b");
  }

  @Test
  void currentLease_lastsAsLongAsTheHold_andTheNextHasAHigherToken() {
    HoldfastLock lock = holdfast.getLock("a").fenced();
    assertThat(lock.currentLease()).isEmpty();

    lock.lock();
    Lease first = lock.currentLease().orElseThrow();
    assertThat(first.name()).isEqualTo("a");
    assertThat(first.isHeld()).isTrue();
    assertThatThrownBy(first::close).isInstanceOf(UnsupportedOperationException.class);
    lock.lock();
    assertThat(lock.currentLease().orElseThrow().fencingToken()).isEqualTo(first.fencingToken());
    lock.unlock();
    lock.unlock();
    assertThat(lock.currentLease()).isEmpty();

    lock.lock();
    assertThat(lock.currentLease().orElseThrow().fencingToken())
        .isGreaterThan(first.fencingToken());
  }

  @Test
  void forceUnlock_endsAllHolds_andFreesABusyLock() {
    HoldfastLock own = holdfast.getLock("a");
    own.lock();
    own.lock();
    assertThat(own.forceUnlock()).isTrue();
    assertThat(own.getHoldCount()).isZero();
    assertThat(own.forceUnlock()).isFalse();

    HoldfastLock busy = holdfast.getLock("busy");
    assertThat(busy.remainTimeToLive()).isEqualTo(-1);
    assertThat(busy.forceUnlock()).isTrue();
    assertThat(busy.tryLock()).isTrue();
  }
}
