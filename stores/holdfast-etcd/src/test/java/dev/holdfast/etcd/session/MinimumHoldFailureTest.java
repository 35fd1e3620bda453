package dev.holdfast.etcd.session;

import static dev.holdfast.tck.fixture.TestSession.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.StoreUnavailableException;
import dev.holdfast.etcd.connection.CallInterceptor.Call;
import dev.holdfast.spi.HoldAnswer;
import dev.holdfast.spi.RenewAnswer;
import dev.holdfast.spi.RequestAnswer;
import dev.holdfast.spi.RequestId;
import dev.holdfast.tck.fixture.Waits;
import dev.holdfast.testing.server.RawEtcd.StoredKey;
import io.grpc.Status;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** An entry that moves between leases outlasts both its holder's lease and its minimum hold. */
class MinimumHoldFailureTest extends InterceptedSession {

  /** Needs a lease of its own, which the next renewal of the session outlasts. */
  private static final Duration JUST_OVER_THE_TTL = TTL.plusNanos(1);

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void lateMove_doesNotUndoARenewal(boolean duringTheRenewal) {
    RequestId held = acquire();
    Call late = failWrite(() -> session.holdAtLeast(lock, held, JUST_OVER_THE_TTL));
    network.handleWith(call -> {
      if (duringTheRenewal && call.isWrite()) {
        late.apply();
      }
      call.forward();
    });

    assertThat(await(session.renew())).isEqualTo(RenewAnswer.RENEWED);
    late.apply();

    assertEntryHasTheSessionsLease();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void failedLongerHold_doesNotHideTheExpiryOfTheFirst(boolean leaseIsGranted) {
    RequestId held = acquire();
    await(session.holdAtLeast(lock, held, JUST_OVER_THE_TTL));
    failCalls(
        call -> call.isWrite() || !leaseIsGranted,
        () -> session.holdAtLeast(lock, held, TTL.multipliedBy(2)));

    await(session.renew());

    assertEntryHasTheSessionsLease();
  }

  @Test
  void holdOnTheSessionsLease_needsItsRenewal() {
    RequestId held = acquire();

    failCalls(Call::isKeepAlive, () -> session.holdAtLeast(lock, held, TTL));
  }

  @Test
  void releaseThatConflicts_stillTakesTheEntryOffTheSession() {
    RequestId held = acquireWithAHold();
    Call late = failWrite(() -> session.holdAtLeast(lock, held, TTL));
    CompletableFuture<Call> move = network.holdNext(Call::isWrite);
    var release = session.release(lock, held);
    await(move);

    late.apply();
    await(move).forward();
    await(release);

    assertThat(entries().get(0).lease()).isNotEqualTo(session.lease());
    assertThat(await(session.request(newRequest()))).isEqualTo(new RequestAnswer.Refused());
  }

  @Test
  void closeThatCannotMoveTheEntry_keepsTheHold() {
    acquireWithAHold();
    var _ = network.holdNext(Call::isWrite).thenAccept(call -> call.fail(Status.UNAVAILABLE));

    await(session.close().exceptionally(failure -> null));

    assertThat(entries()).hasSize(1);
  }

  @Test
  void releaseAndCloseAtTheQuota_keepTheHold() {
    RequestId held = acquireWithAHold();
    refusePuts();

    await(session.release(lock, held));
    await(session.close());

    assertEntryHasTheSessionsLease();
  }

  @Test
  void releasePostponedAtTheQuota_isRepeatedByARenewalAfterTheHold() {
    RequestId held = acquireWithAHold();
    refusePuts();
    await(session.release(lock, held));
    network.handleWith(Call::forward);
    // Ends the hold long before the timer of the postponed release.
    await(session.holdAtLeast(lock, held, Duration.ZERO));

    await(session.renew());

    Waits.await("the release").until(() -> entries().isEmpty());
  }

  private RequestId acquireWithAHold() {
    RequestId held = acquire();
    assertThat(await(session.holdAtLeast(lock, held, TTL))).isEqualTo(HoldAnswer.STORED);
    return held;
  }

  private void failCalls(Predicate<Call> filter, Supplier<CompletionStage<?>> operation) {
    network.handleWith(call -> {
      if (filter.test(call)) {
        call.fail(Status.UNAVAILABLE);
      } else {
        call.forward();
      }
    });
    assertThatThrownBy(() -> await(operation.get())).isInstanceOf(StoreUnavailableException.class);
    network.handleWith(Call::forward);
  }

  private void assertEntryHasTheSessionsLease() {
    assertThat(entries()).extracting(StoredKey::lease).containsExactly(session.lease());
  }
}
