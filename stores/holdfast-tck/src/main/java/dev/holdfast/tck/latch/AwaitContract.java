package dev.holdfast.tck.latch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.ClientClosedException;
import dev.holdfast.DistributedCountDownLatch;
import dev.holdfast.LockClient;
import dev.holdfast.tck.Capability;
import dev.holdfast.tck.Needs;
import dev.holdfast.tck.fixture.ContractExtension;
import dev.holdfast.tck.fixture.ContractFixture;
import dev.holdfast.tck.fixture.TestThread;
import dev.holdfast.tck.fixture.Waits;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Awaiting a latch, with timeouts, interrupts and cancellation. */
@ExtendWith(ContractExtension.class)
@Needs(Capability.LATCHES)
final class AwaitContract {

  private static final Duration LONG_WAIT = Duration.ofSeconds(20);
  private static final Duration SHORT_WAIT = Duration.ofMillis(50);

  private final ContractFixture fixture;
  private final DistributedCountDownLatch latch;
  private final DistributedCountDownLatch otherClientLatch;

  AwaitContract(ContractFixture fixture) {
    this.fixture = fixture;
    this.latch = connectLatch(fixture);
    this.otherClientLatch = connectLatch(fixture);
    otherClientLatch.trySetCount(1);
  }

  /**
   * Connects with a long session TTL. Waiters poll every third of the TTL, so the test times out
   * unless the store notifies them.
   */
  private static DistributedCountDownLatch connectLatch(ContractFixture fixture) {
    return fixture
        .client(options -> options.sessionTtl(ContractFixture.LONG_TTL))
        .countDownLatch(fixture.name());
  }

  private List<Callable<Object>> blockingAwaits() {
    return List.of(
        () -> {
          latch.await();
          return true;
        },
        () -> latch.await(LONG_WAIT),
        () -> latch.await(20, TimeUnit.SECONDS));
  }

  @Test
  void countReachingZero_wakesAllWaitersOfAllClients() throws Exception {
    List<CompletableFuture<?>> all = new ArrayList<>();
    for (Callable<Object> call : blockingAwaits()) {
      all.add(fixture.thread().submit(call));
    }
    all.add(fixture.track(latch.awaitAsync()));
    all.add(fixture.track(latch.awaitAsync(LONG_WAIT)));
    all.add(fixture.track(otherClientLatch.awaitAsync(LONG_WAIT)));
    all.add(fixture.track(otherClientLatch.awaitAsync()));
    all.add(fixture.thread().submit(() -> otherClientLatch.await(LONG_WAIT)));
    fixture.awaitLatchWaiters(2);
    assertThat(all).noneMatch(CompletableFuture::isDone);
    latch.countDown();
    for (CompletableFuture<?> each : all) {
      assertThat(each.get(5, TimeUnit.SECONDS)).isIn(true, null);
    }
    assertThat(fixture.store().awaiting(fixture.latch())).isZero();
  }

  @Test
  void timeout_returnsFalse_andUnregistersTheWaiter() throws Exception {
    assertThat(latch.await(Duration.ZERO)).isFalse();
    assertThat(latch.await(0, TimeUnit.SECONDS)).isFalse();
    assertThat(latch.await(-1, TimeUnit.SECONDS)).isFalse();
    assertThat(latch.await(SHORT_WAIT)).isFalse();
    assertThat(latch.await(1, TimeUnit.NANOSECONDS)).isFalse();
    assertThat(latch.awaitAsync(SHORT_WAIT).get(5, TimeUnit.SECONDS)).isFalse();
    assertThat(latch.awaitAsync(Duration.ZERO).get(5, TimeUnit.SECONDS)).isFalse();
    fixture.awaitLatchWaiters(0);
    otherClientLatch.countDown();
    assertThat(latch.await(Duration.ZERO)).isTrue();
    assertThat(latch.await(1, TimeUnit.NANOSECONDS)).isTrue();
  }

  @Test
  void timeout_doesNotAffectOtherWaiters() throws Exception {
    CompletableFuture<Boolean> longWait = fixture.track(latch.awaitAsync(LONG_WAIT));
    assertThat(latch.await(SHORT_WAIT)).isFalse();
    assertThat(fixture.store().awaiting(fixture.latch())).isEqualTo(1);
    otherClientLatch.countDown();
    assertThat(longWait.get(5, TimeUnit.SECONDS)).isTrue();
  }

  @Test
  void interruptedBefore_throwsInterruptedException_evenIfTheCountIsZero() {
    TestThread thread = fixture.thread();
    for (int count = 1; count >= 0; count--) {
      for (Callable<Object> call : blockingAwaits()) {
        assertThatThrownBy(() ->
                thread.call(() -> {
                  Thread.currentThread().interrupt();
                  return call.call();
                }))
            .isInstanceOf(InterruptedException.class);
      }
      otherClientLatch.countDown();
    }
  }

  @Test
  void interruptedWhileWaiting_throwsInterruptedException_andUnregistersTheWaiter() {
    TestThread thread = fixture.thread();
    for (Callable<Object> call : blockingAwaits()) {
      CompletableFuture<Object> waiting = thread.submit(call);
      fixture.awaitLatchWaiters(1);
      thread.awaitBlocked();
      thread.interrupt();
      assertThatThrownBy(() -> waiting.get(5, TimeUnit.SECONDS))
          .hasCauseInstanceOf(InterruptedException.class);
      fixture.awaitLatchWaiters(0);
    }
    otherClientLatch.countDown();
  }

  @Test
  void nonWaitingMethods_ignoreAnInterrupt_andKeepItPending() throws Exception {
    TestThread thread = fixture.thread();
    boolean pending =
        thread.call(() -> {
          Thread.currentThread().interrupt();
          latch.countDown();
          boolean set = latch.trySetCount(1);
          latch.countDown();
          return set && latch.getCount() == 0 && Thread.interrupted();
        });
    assertThat(pending).isTrue();
  }

  @Test
  void cancelledAwait_isUnregistered() {
    CompletableFuture<Boolean> bounded = latch.awaitAsync(LONG_WAIT);
    CompletableFuture<Void> unlimited = latch.awaitAsync();
    CompletableFuture<Boolean> timedOut = latch.awaitAsync(LONG_WAIT);
    fixture.awaitLatchWaiters(1);
    bounded.cancel(false);
    unlimited.cancel(false);
    timedOut.completeExceptionally(new TimeoutException());
    fixture.awaitLatchWaiters(0);
    otherClientLatch.countDown();
  }

  @Test
  void closedClient_failsAndUnregistersItsAwaits() throws Exception {
    LockClient closing = fixture.client();
    DistributedCountDownLatch closingLatch = closing.countDownLatch(fixture.name());
    CompletableFuture<Boolean> blocked =
        fixture.thread().submit(() -> closingLatch.await(LONG_WAIT));
    CompletableFuture<Void> async = fixture.track(closingLatch.awaitAsync());
    fixture.awaitLatchWaiters(1);
    closing.close();
    for (CompletableFuture<?> call : List.of(blocked, async)) {
      assertThatThrownBy(() -> call.get(5, TimeUnit.SECONDS))
          .hasCauseInstanceOf(ClientClosedException.class);
    }
    fixture.awaitLatchWaiters(0);
    assertThatThrownBy(closingLatch::await).isInstanceOf(ClientClosedException.class);
    assertThatThrownBy(closingLatch::awaitAsync).isInstanceOf(ClientClosedException.class);
    assertThatThrownBy(closingLatch::countDown).isInstanceOf(ClientClosedException.class);
    assertThatThrownBy(closingLatch::countDownAsync).isInstanceOf(ClientClosedException.class);
    assertThatThrownBy(closingLatch::getCount).isInstanceOf(ClientClosedException.class);
    assertThatThrownBy(closingLatch::delete).isInstanceOf(ClientClosedException.class);
    assertThatThrownBy(() -> closingLatch.trySetCount(1)).isInstanceOf(ClientClosedException.class);
    otherClientLatch.countDown();
  }

  @Test
  void manyLatchesAwaitedConcurrently_openIndependently() throws Exception {
    LockClient client = fixture.client();
    List<DistributedCountDownLatch> latches = new ArrayList<>();
    List<CompletableFuture<Void>> awaits = new ArrayList<>();
    for (int i = 0; i < 30; i++) {
      DistributedCountDownLatch each = client.countDownLatch(fixture.name() + "-" + i);
      each.trySetCount(1);
      latches.add(each);
      awaits.add(fixture.track(each.awaitAsync()));
    }
    for (int i = 0; i < latches.size(); i++) {
      latches.get(i).countDown();
      awaits.get(i).get(5, TimeUnit.SECONDS);
      assertThat(awaits.subList(i + 1, awaits.size())).noneMatch(CompletableFuture::isDone);
    }
    otherClientLatch.countDown();
  }

  @Test
  void threadsAwaitingAnotherLatchOfTheSameClient_timeOut() throws Exception {
    LockClient client = fixture.client();
    DistributedCountDownLatch first = client.countDownLatch(fixture.name());
    DistributedCountDownLatch second = client.countDownLatch(fixture.name() + "-2");
    second.trySetCount(1);
    List<CompletableFuture<Boolean>> onFirst = new ArrayList<>();
    List<CompletableFuture<Boolean>> onSecond = new ArrayList<>();
    for (int i = 0; i < 4; i++) {
      onFirst.add(fixture.thread().submit(() -> first.await(LONG_WAIT)));
      onSecond.add(fixture.thread().submit(() -> second.await(Duration.ofSeconds(2))));
    }
    fixture.awaitLatchWaiters(1);

    first.countDown();

    onFirst.forEach(result -> assertThat(result).succeedsWithin(Waits.TIMEOUT).isEqualTo(true));
    onSecond.forEach(result -> assertThat(result).succeedsWithin(Waits.TIMEOUT).isEqualTo(false));
    second.countDown();
    assertThat(second.await(LONG_WAIT)).isTrue();
  }
}
