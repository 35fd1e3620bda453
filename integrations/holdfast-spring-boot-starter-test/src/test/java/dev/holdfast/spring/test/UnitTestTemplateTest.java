package dev.holdfast.spring.test;

import static java.util.concurrent.TimeUnit.DAYS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.LockNotAcquiredException;
import dev.holdfast.spring.HoldfastLock;
import dev.holdfast.spring.HoldfastTemplate;
import java.time.Duration;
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
}
