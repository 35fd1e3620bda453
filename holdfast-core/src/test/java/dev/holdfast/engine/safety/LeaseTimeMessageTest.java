package dev.holdfast.engine.safety;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.LockLostException;
import dev.holdfast.Permits;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;

/** The exception for a lost lease states its lease time if, and only if, that has ended it. */
@SuppressWarnings("LockNotBeforeTry") // The unlocks are under test.
class LeaseTimeMessageTest extends SafetyFixture {

  private final DistributedLock timed = lock.leaseTime(ofMillis(3));

  private static void assertStates(String time, ThrowingCallable call) {
    assertThatThrownBy(call)
        .isInstanceOf(LockLostException.class)
        .hasMessageContaining("lease time of " + time + " had run out");
  }

  private static void assertBlamesNoLeaseTime(Lease lease) {
    assertThatThrownBy(() -> lease.requireRemaining(Duration.ZERO))
        .hasMessageNotContaining("lease time");
    assertThatThrownBy(lease::close).hasMessageNotContaining("lease time");
  }

  @Test
  void takenBeforeTheTimerHasRun_statesIt() {
    Lease lease = acquire(timed);
    time.pause(ofMillis(4));
    acquire(rival.lock("k"));

    assertStates("3ms", () -> lease.requireRemaining(Duration.ZERO));
    assertStates("3ms", lease::close);
  }

  @Test
  void eachUnlock_statesIt() {
    timed.lock();
    timed.lock();
    time.advance(ofMillis(4));

    assertStates("3ms", lock::unlock);
    assertStates("3ms", lock::unlock);
  }

  @Test
  void multiLock_statesIt() {
    Lease lease = acquire(client.multiLock(lock, client.lock("l")).leaseTime(ofMillis(3)));
    time.advance(ofMillis(4));

    assertStates("3ms", lease::close);
  }

  @Test
  void permits_stateIt() {
    client.semaphore("s").trySetPermits(1);
    Permits permits = resultOf(client.semaphore("s").leaseTime(ofMillis(3)).acquireAsync(1, WAIT));
    time.advance(ofMillis(4));

    assertStates("3ms", permits::close);
  }

  @Test
  void extendedLease_statesTheTimeOfTheExtension() {
    timed.lock();
    lock.lock(2, TimeUnit.SECONDS);
    time.advance(ofSeconds(2));

    assertStates("2s", lock::unlock);
  }

  @Test
  void leaseTimeShorterThanTheResponse_doesNotMakeAFreeLockBusy() {
    store.beforeNextResponse("request", () -> time.advance(ofMillis(4)));

    var attempt = timed.acquireAsync(Duration.ZERO);
    time.advance(ofMillis(4));

    assertStates("3ms", resultOf(attempt)::close);
  }

  @Test
  void sessionThatEndedEarlier_doesNotBlameIt() {
    Lease lease = acquire(lock.leaseTime(ofSeconds(20)));
    endSessions();
    time.advance(ofSeconds(21));

    assertBlamesNoLeaseTime(lease);
  }

  @Test
  void pauseBeyondTheSessionAndALongerLeaseTime_doesNotBlameIt() {
    Lease lease = acquire(lock.leaseTime(ofSeconds(40)));
    time.pause(ofSeconds(60));

    assertBlamesNoLeaseTime(lease);
  }

  @Test
  void pauseBeyondTheSessionAndAShorterLeaseTime_statesIt() {
    Lease lease = acquire(lock.leaseTime(ofSeconds(20)));
    time.pause(ofSeconds(60));

    assertStates("20s", lease::close);
  }

  @Test
  void revokedEarlier_doesNotBlameIt() {
    Lease lease = acquire(lock.leaseTime(ofSeconds(5)));
    assertThat(rival.lock("k").forceUnlock()).isTrue();
    time.advance(ofSeconds(6));

    assertBlamesNoLeaseTime(lease);
  }

  @Test
  void releasedInTime_doesNotBlameIt() {
    Lease lease = acquire(timed);
    lease.close();
    time.advance(ofSeconds(1));

    assertThatThrownBy(() -> lease.requireRemaining(Duration.ZERO))
        .hasMessageNotContaining("lease time");
  }
}
