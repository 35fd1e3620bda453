package dev.holdfast.engine.safety;

import static java.time.Duration.ZERO;
import static java.time.Duration.ofSeconds;
import static java.util.concurrent.CompletableFuture.failedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.ClientOverloadedException;
import dev.holdfast.Lease;
import dev.holdfast.LockNotAcquiredException;
import dev.holdfast.PermitsNotSetException;
import dev.holdfast.StoreRefusedException;
import dev.holdfast.StoreUnavailableException;
import dev.holdfast.store.support.ResourceBlockedException;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests when {@code LockClient.storeProblem} begins and ends. */
class StoreProblemTest extends SafetyFixture {

  @ParameterizedTest
  @ValueSource(strings = {"openSession", "request"})
  void longWait_reportsTheProblemFromTheFirstFailedCall_untilTheGrant(String method) {
    store.failAll(method);
    CompletableFuture<Lease> lease = lock.acquireAsync(WAIT);

    for (int second = 0; second < 300; second++) {
      assertThat(client.storeProblem()).as("second %d", second).contains("injected");
      time.advance(ofSeconds(1));
    }
    store.heal();
    time.advance(ofSeconds(5));

    assertThat(resultOf(lease).isHeld()).isTrue();
    assertThat(client.storeProblem()).isEmpty();
  }

  @Test
  void idleClient_forgetsAFailureAfterThirtySeconds() {
    refuseOneAcquisition();

    time.advance(ofSeconds(29));
    assertThat(client.storeProblem()).contains("injected");
    time.advance(ofSeconds(1));
    assertThat(client.storeProblem()).isEmpty();
  }

  @Test
  void missingResponse_isAProblem() {
    var _ = store.delayNextResponse("request");
    CompletableFuture<Lease> lease = lock.acquireAsync(ZERO);
    time.advance(ofSeconds(5));

    assertFailed(lease, StoreUnavailableException.class);
    assertThat(client.storeProblem().orElseThrow()).contains("no response");
  }

  @Test
  void busyLock_isNoProblem() {
    var _ = acquire(rival.lock("k"));
    CompletableFuture<Lease> tried = lock.acquireAsync(ZERO);
    CompletableFuture<Lease> awaited = lock.acquireAsync(ofSeconds(1));
    time.advance(ofSeconds(2));

    assertFailed(tried, LockNotAcquiredException.class);
    assertFailed(awaited, LockNotAcquiredException.class);
    assertThat(client.storeProblem()).isEmpty();
  }

  @Test
  void semaphoreWithoutPermits_isNoProblem() {
    assertFailed(client.semaphore("s").acquireAsync(1, ZERO), PermitsNotSetException.class);

    assertThat(client.storeProblem()).isEmpty();
  }

  @Test
  void overloadedClient_isNoProblem() {
    var overloaded = new ClientOverloadedException("overloaded", "k", "test", null);
    store.answerAll("request", () -> failedFuture(overloaded));
    CompletableFuture<Lease> lease = lock.acquireAsync(ofSeconds(1));
    time.advance(ofSeconds(2));

    assertFailed(lease, ClientOverloadedException.class);
    assertThat(client.storeProblem()).isEmpty();
  }

  @Test
  void blockedRow_isAProblemOnlyIfItFailsAnAcquisition() {
    var cause = new ResourceBlockedException("row");
    store.answerAll(
        "request",
        () -> failedFuture(new StoreUnavailableException("blocked", "k", "test", cause)));
    CompletableFuture<Lease> lease = lock.acquireAsync(ofSeconds(5));
    time.advance(ofSeconds(4));
    assertThat(client.storeProblem()).isEmpty();

    time.advance(ofSeconds(2));
    assertFailed(lease, StoreUnavailableException.class);
    assertThat(client.storeProblem().orElseThrow()).contains("blocked");
  }

  @Test
  void refusedMinimumHold_isAProblem() {
    store.refuseNext("holdAtLeast");
    CompletableFuture<Lease> lease = lock.atLeast(ofSeconds(5)).acquireAsync(WAIT);
    runRetries();

    assertFailed(lease, StoreRefusedException.class);
    assertThat(client.storeProblem()).contains("injected");
  }

  @Test
  void whatAFullStoreCanStillDo_doesNotEndTheProblem() {
    Lease held = acquire(rival.lock("busy"));
    CompletableFuture<Lease> queued = client.lock("busy").acquireAsync(WAIT);
    refuseOneAcquisition();

    var _ = acquire(rival.lock("other"));
    CompletableFuture<Lease> tried = client.lock("other").acquireAsync(ZERO);
    // Includes renewals and polls.
    time.advance(ofSeconds(25));
    held.close();

    assertFailed(tried, LockNotAcquiredException.class);
    assertThat(resultOf(queued).isHeld()).isTrue();
    assertThat(client.storeProblem()).contains("injected");
  }

  @Test
  void grantOfAFreeLock_endsTheProblem() {
    refuseOneAcquisition();

    assertThat(acquire(client.lock("free")).isHeld()).isTrue();
    assertThat(client.storeProblem()).isEmpty();
  }

  @Test
  void waiterWhosePollSucceedsAgain_endsTheProblem() {
    var _ = acquire(rival.lock("k"));
    CompletableFuture<Lease> queued = lock.acquireAsync(WAIT);
    store.failAll("request");
    store.events().onRefused(store.lastRequest().id());
    assertThat(client.storeProblem()).contains("injected");

    store.heal();
    runRetries();

    assertThat(queued).isNotDone();
    assertThat(client.storeProblem()).isEmpty();
  }

  @Test
  void answerToARetriedCall_doesNotHideAFailedAcquisition() {
    var _ = acquire(rival.lock("k"));
    CompletableFuture<Lease> queued = lock.acquireAsync(WAIT);
    var id = store.lastRequest().id();
    store.refuseNext("request");
    assertFailed(client.lock("free").acquireAsync(WAIT), StoreRefusedException.class);

    store.failNext("request");
    store.events().onRefused(id);
    runRetries();

    assertThat(queued).isNotDone();
    assertThat(client.storeProblem()).contains("injected");
  }

  @Test
  void closedClient_hasNoProblem() {
    refuseOneAcquisition();
    runRetries();
    client.close();

    assertThat(client.storeProblem()).isEmpty();
  }

  private void refuseOneAcquisition() {
    store.refuseNext("request");
    assertFailed(lock.acquireAsync(WAIT), StoreRefusedException.class);
  }
}
