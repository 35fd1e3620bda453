package dev.holdfast.engine.safety;

import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockNotAcquiredException;
import dev.holdfast.ReleaseUnknownException;
import dev.holdfast.StoreRefusedException;
import dev.holdfast.StoreUnavailableException;
import dev.holdfast.spi.StoreLease;
import dev.holdfast.spi.StoreSession;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** S4 and L3: a request that ends leaves nothing in the store, whichever of its calls fail. */
class CleanupTest extends SafetyFixture {

  @Test
  void retriedRequest_isGrantedOnce() {
    store.loseNextResponse("request");
    CompletableFuture<Lease> waiter = lock.acquireAsync(WAIT);
    runRetries();
    resultOf(waiter).close();
    assertThat(space.resources()).isEmpty();
  }

  @Test
  void attemptWithoutAResponse_fails_andReleasesItsGrant() {
    store.loseNextResponse("request");
    assertThatThrownBy(lock::tryLock).isInstanceOf(StoreUnavailableException.class);
    assertThat(holders()).isEmpty();
  }

  @Test
  void refusedRetry_releasesTheGrantOfTheFirstAttempt() {
    store.loseNextResponse("request");
    store.refuseNext("request");
    CompletableFuture<Lease> waiter = lock.acquireAsync(WAIT);
    runRetries();
    assertFailed(waiter, StoreRefusedException.class);
    assertThat(holders()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void timeout_leavesTheQueue_althoughTheFirstCancellationFails(boolean fair) {
    acquire(rival.lock("k"));
    store.failNext("release");
    CompletableFuture<Lease> waiter = (fair ? lock.fair() : lock).acquireAsync(ofSeconds(1));
    time.advance(ofSeconds(2));
    assertFailed(waiter, LockNotAcquiredException.class);
    assertThat(space.inspect(LOCK).queue()).isEmpty();
  }

  @Test
  void refusedCancellations_areRepeated_ifTheRequestWasQueued() {
    acquire(rival.lock("k"));
    for (int i = 0; i < 12; i++) {
      store.refuseNext("release");
    }
    lock.acquireAsync(WAIT).cancel(false);
    time.advance(ofMinutes(1));
    assertThat(space.inspect(LOCK).queue()).isEmpty();
  }

  @Test
  void cancellation_keepsTheOtherLocalWaiter() {
    Lease holder = acquire(rival.lock("k"));
    CompletableFuture<Lease> first = lock.acquireAsync(WAIT);
    CompletableFuture<Lease> second = lock.acquireAsync(WAIT);
    first.cancel(false);
    holder.close();
    assertThat(resultOf(second).isHeld()).isTrue();
  }

  @Test
  void cancellation_followsTheRequestInFlight_andReleasesItsGrant() {
    Runnable respond = store.delayNextResponse("request");
    lock.acquireAsync(WAIT).cancel(false);
    assertThat(holders()).as("a release could overtake the request").hasSize(1);
    respond.run();
    assertThat(holders()).isEmpty();
  }

  @Test
  void cancellationOfARequestThatThenFails_releasesItsGrant() {
    Runnable open = store.delayNextResponse("openSession");
    CompletableFuture<Lease> waiter = lock.acquireAsync(WAIT);
    store.loseNextResponse("request", () -> waiter.cancel(false));
    open.run();
    runRetries();
    assertThat(holders()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"plain", "cached", "minimum hold", "multi-lock", "election"})
  void cancellationWhileTheLeaseAwaitsItsExecutor_releasesIt(String kind) {
    LockClient deferring = connectWithDeferredCallbacks();
    DistributedLock plain = deferring.lock("k");
    CompletableFuture<Lease> waiter =
        switch (kind) {
          case "cached" -> plain.cached(WAIT).acquireAsync(WAIT);
          case "minimum hold" -> plain.atLeast(WAIT).acquireAsync(WAIT);
          case "multi-lock" ->
              deferring.multiLock(plain, deferring.lock("other")).acquireAsync(WAIT);
          case "election" -> deferring.election("k").campaignAsync();
          default -> plain.acquireAsync(WAIT);
        };
    assertThat(holders()).hasSize(1);
    assertThat(waiter.cancel(false)).isTrue();
    runRetries();
    assertThat(space.resources()).isEmpty();
  }

  @Test
  void interrupt_leavesTheQueue() {
    acquire(rival.lock("k"));
    store.beforeNextResponse("request", Thread.currentThread()::interrupt);
    assertThatThrownBy(lock::lockInterruptibly).isInstanceOf(InterruptedException.class);
    assertThat(space.inspect(LOCK).queue()).isEmpty();
  }

  @Test
  void interruptAfterTheGrant_releasesIt() {
    store.beforeNextResponse("holdAtLeast", Thread.currentThread()::interrupt);
    assertThatThrownBy(lock.atLeast(WAIT)::lockInterruptibly)
        .isInstanceOf(InterruptedException.class);
    assertThat(holders()).isEmpty();
    assertThat(lock.getHoldCount()).isZero();
  }

  @Test
  void failedMinimumHold_failsTheAcquisition_andReleases() {
    store.refuseNext("holdAtLeast");
    assertFailed(lock.atLeast(WAIT).acquireAsync(WAIT), StoreRefusedException.class);
    assertThat(holders()).isEmpty();
    store.refuseNext("holdAtLeast");
    assertThatThrownBy(lock.atLeast(WAIT)::lock).isInstanceOf(StoreRefusedException.class);
    assertThat(holders()).isEmpty();
  }

  @Test
  void minimumHoldThatFindsNoRecord_failsTheAcquisition() {
    store.beforeNextResponse("request", () -> space.forget(LOCK));
    assertFailed(lock.atLeast(WAIT).acquireAsync(WAIT), StoreUnavailableException.class);
  }

  @Test
  void grantOfARequestThatArrivedAfterItsRelease_isReleased() {
    Lease lease = acquire(lock);
    StoreSession session = ((StoreLease) lease).ownRequest().orElseThrow().session();
    lease.close();
    Lease holder = acquire(rival.lock("k"));
    assertThat(session.request(store.lastRequest())).isCompleted();
    holder.close();
    assertThat(holders()).isEmpty();
  }

  @Test
  void failedRelease_endsTheLeaseAtOnce_andIsRepeated() {
    Lease lease = acquire(lock);
    store.failNext("release");
    store.refuseNext("release");
    assertThat(lease.closeAsync()).isNotDone();
    assertThat(lease.isHeld()).isFalse();
    runRetries();
    assertThat(holders()).isEmpty();
  }

  @Test
  void releaseWhileDisconnected_isRepeatedAfterTheReconnect() {
    Lease lease = acquire(lock);
    store.events().onDetached();
    store.failNext("release");
    assertThat(lease.closeAsync()).isNotDone();
    store.events().onAttached(time.nanos(), false, Set.of());
    assertThat(holders()).isEmpty();
  }

  @Test
  void unconfirmedRelease_isNotReportedAsASuccess() {
    Lease lease = acquire(lock);
    store.failAll("release");
    CompletableFuture<Void> release = lease.closeAsync();
    time.advance(ofSeconds(3));
    assertFailed(release, ReleaseUnknownException.class);
  }

  @Test
  void releaseRepeatedOnAServerWithoutTheRecord_hasAnUnknownOutcome() {
    Lease lease = acquire(lock);
    store.failNext("release");
    CompletableFuture<Void> release = lease.closeAsync();
    space.forget(LOCK);
    reconnectToAnotherServer();
    assertFailed(release, ReleaseUnknownException.class);
  }

  @Test
  void lostGrantNotification_isRecoveredByAPoll() {
    Lease holder = acquire(rival.lock("k"));
    CompletableFuture<Lease> waiter = lock.acquireAsync(WAIT);
    store.dropNotifications();
    holder.close();
    time.advance(ofSeconds(10));
    assertThat(resultOf(waiter).isHeld()).isTrue();
  }

  @Test
  void fullCallQueue_delaysNeitherRenewalsNorReleases() {
    Lease lease = acquire(lock);
    for (int i = 0; i < 300; i++) {
      store.delayNextResponse("request");
      assertThat(client.lock("load" + i).acquireAsync(WAIT)).isNotDone();
    }
    time.advance(ofMinutes(1));
    assertThat(space.resources()).as("some requests are still unsent").hasSizeLessThan(300);
    assertThat(lease.isHeld()).isTrue();
    assertThat(lease.closeAsync()).isCompleted();
  }
}
