package dev.holdfast.tck.semaphore;

import static dev.holdfast.tck.fixture.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.DistributedSemaphore;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockNotAcquiredException;
import dev.holdfast.LockView;
import dev.holdfast.Permits;
import dev.holdfast.tck.Capability;
import dev.holdfast.tck.Needs;
import dev.holdfast.tck.fixture.ContractExtension;
import dev.holdfast.tck.fixture.ContractFixture;
import dev.holdfast.tck.fixture.TestThread;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Acquiring, awaiting and inspecting permits. */
@ExtendWith(ContractExtension.class)
@Needs({Capability.UNITS, Capability.QUEUE})
final class PermitsAcquireContract {

  private static final Duration LONG_WAIT = Duration.ofSeconds(20);

  private final ContractFixture fixture;
  private final LockClient client;
  private final DistributedSemaphore semaphore;
  private final DistributedSemaphore otherClientSemaphore;

  PermitsAcquireContract(ContractFixture fixture) {
    this.fixture = fixture;
    this.client = fixture.client();
    this.semaphore = client.semaphore(fixture.name());
    this.otherClientSemaphore = fixture.client().semaphore(fixture.name());
    semaphore.trySetPermits(3);
  }

  private void awaitQueue(int count) {
    await("a queue of " + count).until(() -> semaphore.inspect().queue().size() == count);
  }

  @Test
  void tryAcquireWithTimeUnit_acquires_andANegativeWaitDoesNotBlock() throws Exception {
    try (Permits two = semaphore.tryAcquire(2, 20, TimeUnit.SECONDS).orElseThrow()) {
      assertThat(two.count()).isEqualTo(2);
      assertThat(otherClientSemaphore.tryAcquire(2, -1, TimeUnit.SECONDS)).isEmpty();
    }
  }

  @Test
  void permits_areGrantedUntilExhausted() throws Exception {
    try (Permits one = semaphore.acquire();
        Permits two = otherClientSemaphore.acquire(2)) {
      assertThat(one.count()).isEqualTo(1);
      assertThat(two.count()).isEqualTo(2);
      assertThat(List.of(one, two)).allMatch(Permits::isHeld);
      assertThat(one.name()).isEqualTo(fixture.name());
      assertThat(one.remaining()).isPositive().isLessThanOrEqualTo(ContractFixture.DEFAULT_TTL);
      assertThat(semaphore.availablePermits()).isZero();
      assertThat(semaphore.tryAcquire()).isEmpty();
      assertThat(otherClientSemaphore.tryAcquire(1, Duration.ofMillis(50))).isEmpty();
      one.close();
      assertThat(otherClientSemaphore.availablePermits()).isEqualTo(1);
    }
    assertThat(semaphore.availablePermits()).isEqualTo(3);
  }

  @Test
  void oneThread_mayHoldPermitsSeveralTimes() throws Exception {
    try (Permits first = semaphore.acquire();
        Permits second = semaphore.acquire();
        Permits third = semaphore.tryAcquire().orElseThrow()) {
      assertThat(List.of(first, second, third)).allMatch(Permits::isHeld);
    }
  }

  @Test
  void waiter_isServedByARelease() throws Exception {
    Permits all = semaphore.acquire(3);
    CompletableFuture<Permits> waiting =
        fixture.track(otherClientSemaphore.acquireAsync(2, LONG_WAIT));
    awaitQueue(1);
    assertThat(waiting.isDone()).isFalse();
    all.close();
    try (Permits two = waiting.get(10, TimeUnit.SECONDS)) {
      assertThat(two.count()).isEqualTo(2);
      assertThat(semaphore.availablePermits()).isEqualTo(1);
    }
  }

  @Test
  void largeRequest_isNotOvertakenBySmallOnes() throws Exception {
    Permits one = semaphore.acquire();
    CompletableFuture<Permits> largeRequest =
        fixture.track(otherClientSemaphore.acquireAsync(3, LONG_WAIT));
    awaitQueue(1);
    assertThat(semaphore.tryAcquire()).isEmpty();
    assertThat(semaphore.drainPermits()).isEmpty();
    CompletableFuture<Permits> smallRequest = fixture.track(semaphore.acquireAsync(1, LONG_WAIT));
    awaitQueue(2);
    assertThat(smallRequest.isDone()).isFalse();
    one.close();
    Permits all = largeRequest.get(10, TimeUnit.SECONDS);
    assertThat(smallRequest.isDone()).isFalse();
    all.close();
    smallRequest.get(10, TimeUnit.SECONDS).close();
  }

  @Test
  void cancelledLargeRequest_unblocksSmallOnes() throws Exception {
    Permits two = semaphore.acquire(2);
    CompletableFuture<Permits> largeRequest =
        fixture.track(otherClientSemaphore.acquireAsync(3, LONG_WAIT));
    awaitQueue(1);
    CompletableFuture<Permits> smallRequest = fixture.track(semaphore.acquireAsync(1, LONG_WAIT));
    awaitQueue(2);
    largeRequest.cancel(false);
    smallRequest.get(10, TimeUnit.SECONDS).close();
    two.close();
  }

  @Test
  void drainPermits_acquiresAllAvailable() throws Exception {
    try (Permits one = otherClientSemaphore.acquire()) {
      Optional<Permits> rest = semaphore.drainPermits();
      assertThat(rest).map(Permits::count).contains(2);
      assertThat(semaphore.drainPermits()).isEmpty();
      assertThat(semaphore.availablePermits()).isZero();
      rest.orElseThrow().close();
      assertThat(semaphore.availablePermits()).isEqualTo(2);
      assertThat(one.isHeld()).isTrue();
    }
  }

  @Test
  void timeout_reportsHowManyAreHeld() throws Exception {
    try (Permits all = semaphore.acquire(3)) {
      assertThatThrownBy(() -> otherClientSemaphore.acquire(2, Duration.ofMillis(50)))
          .isInstanceOf(LockNotAcquiredException.class)
          .hasMessageContaining(fixture.name())
          .hasMessageContaining("of 3 in total 3 are held");
      CompletableFuture<Permits> timedAttempt =
          otherClientSemaphore.acquireAsync(1, Duration.ofMillis(50));
      assertThatThrownBy(() -> timedAttempt.get(10, TimeUnit.SECONDS))
          .hasCauseInstanceOf(LockNotAcquiredException.class);
      assertThat(all.isHeld()).isTrue();
    }
  }

  @Test
  void cancelledWaiter_leavesTheQueue_andLeaksNoPermits() throws Exception {
    TestThread interrupted = fixture.thread();
    try (Permits all = otherClientSemaphore.acquire(3)) {
      CompletableFuture<Permits> interruptedAttempt =
          interrupted.submit(() -> semaphore.acquire(2, LONG_WAIT));
      CompletableFuture<Permits> cancelled = fixture.track(semaphore.acquireAsync());
      awaitQueue(2);
      interrupted.interrupt();
      cancelled.cancel(false);
      assertThatThrownBy(() -> interruptedAttempt.get(5, TimeUnit.SECONDS))
          .hasCauseInstanceOf(InterruptedException.class);
      awaitQueue(0);
      assertThat(all.isHeld()).isTrue();
    }
    assertThat(semaphore.availablePermits()).isEqualTo(3);
  }

  @Test
  void inspect_showsHoldersAndWaiters_withTheirPermitCounts() throws Exception {
    try (Permits two = semaphore.note("a note").acquire(2)) {
      CompletableFuture<Permits> waiting =
          fixture.track(otherClientSemaphore.acquireAsync(3, LONG_WAIT));
      awaitQueue(1);
      LockView view = otherClientSemaphore.inspect();
      assertThat(view.capacity()).isEqualTo(3);
      // party() describes the holder: its client, thread and note.
      assertThat(view.holders())
          .singleElement()
          .satisfies(holder -> {
            assertThat(holder.units()).isEqualTo(2);
            assertThat(holder.remaining()).isPositive();
            assertThat(holder.party().note()).isEqualTo("a note");
          });
      assertThat(view.queue())
          .singleElement()
          .satisfies(waiter -> assertThat(waiter.units()).isEqualTo(3));
      waiting.cancel(false);
      assertThat(two.isHeld()).isTrue();
    }
  }

  @Test
  void lockWithTheSameName_isIndependent() throws Exception {
    try (Permits all = semaphore.acquire(3);
        Lease lease = client.lock(fixture.name()).acquire(LONG_WAIT)) {
      assertThat(all.isHeld()).isTrue();
      assertThat(lease.isHeld()).isTrue();
    }
  }

  @Test
  void closedClient_keepsItsPermitsUntilTheyAreReleased() throws Exception {
    // The TTL is longer than the test waits, so expiry cannot free the permits.
    LockClient closingClient = fixture.client(options -> options.sessionTtl(Duration.ofMinutes(1)));
    Permits openPermits = closingClient.semaphore(fixture.name()).acquire(3);
    CompletableFuture<Permits> waiting =
        fixture.track(otherClientSemaphore.acquireAsync(2, LONG_WAIT));
    awaitQueue(1);
    closingClient.close();
    assertThat(openPermits.isHeld()).isTrue();
    assertThat(waiting).isNotDone();
    openPermits.close();
    waiting.get(10, TimeUnit.SECONDS).close();
  }

  @Test
  void invalidArguments_throwIllegalArgumentException() {
    List<ThrowingCallable> calls =
        List.of(
            () -> semaphore.acquire(0),
            () -> semaphore.acquire(-1, LONG_WAIT),
            () -> semaphore.acquire(1, Duration.ofMillis(-1)),
            () -> semaphore.tryAcquire(0),
            () -> semaphore.tryAcquire(0, LONG_WAIT),
            () -> semaphore.acquireAsync(0),
            () -> semaphore.trySetPermits(-1),
            () -> semaphore.leaseTime(Duration.ZERO));
    assertThat(calls)
        .allSatisfy(call -> assertThatThrownBy(call).isInstanceOf(IllegalArgumentException.class));
    assertThat(semaphore.availablePermits()).isEqualTo(3);
  }

  @Test
  @SuppressWarnings("NullAway")
  void nulls_throwNullPointerException_thatNamesTheArgument() throws Exception {
    assertNullRejected("name", () -> client.semaphore(null));
    assertNullRejected("name", () -> client.readWriteLock(null));
    assertNullRejected("wait", () -> semaphore.acquire(1, null));
    assertNullRejected("wait", () -> semaphore.tryAcquire(1, null));
    assertNullRejected("wait", () -> semaphore.acquireAsync(1, null));
    assertNullRejected("leaseTime", () -> semaphore.leaseTime(null));
    assertNullRejected("note", () -> semaphore.note(null));
    try (Permits one = semaphore.acquire()) {
      assertNullRejected("listener", () -> one.onLost(null));
      assertNullRejected("atLeast", () -> one.requireRemaining(null));
    }
  }

  private static void assertNullRejected(String argument, ThrowingCallable call) {
    assertThatThrownBy(call).isInstanceOf(NullPointerException.class).hasMessage(argument);
  }
}
