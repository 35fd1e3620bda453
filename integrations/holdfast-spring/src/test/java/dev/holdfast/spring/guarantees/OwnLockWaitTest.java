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
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A client's {@code lock()} refuses to wait for its own call, but only if that is forever. */
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@SuppressWarnings("LockNotBeforeTry") // Most of these locks are refused.
class OwnLockWaitTest extends GetLockFixture {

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
  void waitThatCanEnd_stillAcquires() throws Exception {
    AtomicInteger acquired = new AtomicInteger();
    Runnable exclusive = steps(lockAndUnlock(client.lock("a")), acquired::incrementAndGet);
    Runnable shared =
        steps(lockAndUnlock(client.readWriteLock("a").readLock()), acquired::incrementAndGet);

    lock("a").atMost(Duration.ofMillis(100)).onLost(Locked.OnLost.LOG).run(exclusive);
    lock("a").run(steps(() -> lease().closeAfter(Duration.ofMillis(100)), exclusive));
    lock("a").run(steps(() -> lease().close(), exclusive));
    lock("a").mode(Locked.Mode.READ).run(shared);
    lock("a").permits(1).run(exclusive);
    lock("a").atLeast(Duration.ofMillis(100)).run(() -> {});
    exclusive.run();

    Lease handle = client.lock("a").acquire();
    steps(() -> closeOnceThisThreadWaits(handle), exclusive).run();
    lock("a").run(steps(() -> closeOnceThisThreadWaits(lease()), exclusive));
    lock("a", "b").run(steps(() -> closeOnceThisThreadWaits(lease()), exclusive));
    context
        .getBean(Service.class)
        .runWithLease(null, it -> steps(() -> closeOnceThisThreadWaits(it), exclusive).run());

    assertThat(acquired).hasValue(10);
  }

  private static void closeOnceThisThreadWaits(Lease lease) {
    Thread waiter = Thread.currentThread();
    Runnable awaitWaiter = () -> until(() -> waiter.getState() == Thread.State.TIMED_WAITING);
    new Thread(steps(awaitWaiter, lease::close)).start();
  }
}
