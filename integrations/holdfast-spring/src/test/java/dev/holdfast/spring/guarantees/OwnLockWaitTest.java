package dev.holdfast.spring.guarantees;

import static java.util.concurrent.TimeUnit.HOURS;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.ReentrantWaitException;
import dev.holdfast.spring.Locked;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A client's {@code lock()} refuses to wait for its own call, but only if that is forever. */
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@SuppressWarnings("LockNotBeforeTry") // Most of these locks are refused.
class OwnLockWaitTest extends GetLockFixture {

  private static final Duration SHORT = Duration.ofMillis(100);

  private static Runnable refused(DistributedLock lock) {
    return () -> {
      for (ThrowingCallable wait :
          List.<ThrowingCallable>of(
              lock::lock, lock::lockInterruptibly, () -> lock.lock(1, HOURS))) {
        assertThatThrownBy(wait)
            .isInstanceOf(ReentrantWaitException.class)
            .hasMessageContainingAll("'a'", "getLock");
      }
    };
  }

  private Runnable lockAndUnlock(DistributedLock lock) {
    return steps(lock::lock, lock::unlock);
  }

  @ParameterizedTest
  @ValueSource(strings = {"annotation", "template", "transaction"})
  void lockInsideACall_throws_andTheCallKeepsItsLock(String kind) {
    DistributedLock read = client.readWriteLock("a").readLock();
    DistributedLock both = client.multiLock(List.of(client.lock("a"), client.lock("b")));

    call(kind, "a", steps(refused(client.lock("a")), refused(read), refused(both), locked("a")));

    lockAndUnlock(client.lock("a")).run();
  }

  @Test
  void lockInsideOtherForms_throws() {
    Runnable refused = refused(client.lock("a"));
    lock("a", "b").run(refused);
    lock("a").mode(Locked.Mode.READ).run(refused);
    transaction(get("a")::lock, refused, get("a")::unlock, refused).run();
  }

  @Test
  void oppositeNesting_namesGetLockToo() {
    client.lock("a").lock();
    assertThatThrownBy(() -> lock("a").waitFor(TIMEOUT).run(LockFixture::mustNotRun))
        .isInstanceOf(ReentrantWaitException.class)
        .hasMessageContaining("getLock");
    client.lock("a").unlock();
  }

  @Test
  void tryLock_stillFindsTheLockBusy() throws Exception {
    DistributedLock a = client.lock("a");

    assertThat(lock("a").callChecked(() -> a.tryLock() || a.tryLock(10, MILLISECONDS))).isFalse();
  }

  @Test
  void callWithALeaseTime_isAwaited() {
    assertAcquires(
        client.lock("a"),
        attempt -> lock("a").atMost(SHORT).onLost(Locked.OnLost.LOG).run(attempt));
  }

  @Test
  void callWithAScheduledClose_isAwaited() {
    assertAcquires(
        client.lock("a"),
        attempt -> lock("a").run(steps(() -> lease().closeAfter(SHORT), attempt)));
  }

  @Test
  void callThatHasClosedItsLease_isNoObstacle() {
    assertAcquires(
        client.lock("a"), attempt -> lock("a").run(steps(() -> lease().close(), attempt)));
  }

  @Test
  void readingCall_isNoObstacleToAReader() {
    assertAcquires(
        client.readWriteLock("a").readLock(),
        attempt -> lock("a").mode(Locked.Mode.READ).run(attempt));
  }

  @Test
  void callWithAPermitOfTheSameName_isNoObstacle() {
    assertAcquires(client.lock("a"), attempt -> lock("a").permits(1).run(attempt));
  }

  @Test
  void minimumHoldOfAFinishedCall_isAwaited() {
    lock("a").atLeast(SHORT).run(() -> {});

    assertAcquires(client.lock("a"), Runnable::run);
  }

  @Test
  void handleThatAnotherThreadCloses_isAwaited() throws Exception {
    Lease handle = client.lock("a").acquire();

    assertAcquires(client.lock("a"), attempt -> closeDuring(handle, attempt));
  }

  @Test
  void callWhoseLeaseAnotherThreadCloses_isAwaited() {
    assertAcquires(client.lock("a"), attempt -> lock("a").run(() -> closeDuring(lease(), attempt)));
  }

  @Test
  void multiLockCallWhoseLeaseAnotherThreadCloses_isAwaited() {
    assertAcquires(
        client.lock("a"), attempt -> lock("a", "b").run(() -> closeDuring(lease(), attempt)));
  }

  @Test
  void methodWhoseLeaseParameterAnotherThreadCloses_isAwaited() {
    Service service = context.getBean(Service.class);

    assertAcquires(
        client.lock("a"),
        attempt -> service.runWithLease(null, lease -> closeDuring(lease, attempt)));
  }

  /** Gives a scenario an attempt to lock and unlock, which it must run with success. */
  private void assertAcquires(DistributedLock lock, Consumer<Runnable> scenario) {
    AtomicInteger acquisitions = new AtomicInteger();
    scenario.accept(steps(lockAndUnlock(lock), acquisitions::incrementAndGet));
    assertThat(acquisitions).hasValue(1);
  }

  /** Runs the attempt, and closes the lease on another thread once the attempt waits. */
  private static void closeDuring(Lease lease, Runnable attempt) {
    Thread waiter = Thread.currentThread();
    Runnable awaitWaiter = () -> until(() -> waiter.getState() == Thread.State.TIMED_WAITING);
    new Thread(steps(awaitWaiter, lease::close)).start();
    attempt.run();
  }
}
