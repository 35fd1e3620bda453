package dev.holdfast.engine.safety;

import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.Lease;
import dev.holdfast.LockLostException;
import dev.holdfast.Permits;
import dev.holdfast.store.support.KeepableLease;
import dev.holdfast.store.support.ManagedLease;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A lease time that runs out after the holder's work is complete counts as a release. */
class ExpectedExpiryTest extends SafetyFixture {

  private static final Duration LEASE_TIME = ofSeconds(3);

  private final ThreadLog log = new ThreadLog("dev.holdfast.lease");
  private final Lease lease = acquire(client.lock(spaceName).leaseTime(LEASE_TIME));
  private final ManagedLease managed = (ManagedLease) ((ManagedLease) lease).uncloseable();

  @BeforeEach
  void watch() {
    lease.onLost(() -> endings.add("callback"));
    managed.keepFor(ofMinutes(1));
  }

  @AfterEach
  void stopWatching() {
    log.close();
  }

  private void assertExpiryWasReported() {
    assertThat(endings).containsExactlyInAnyOrder("callback", "EXPIRED");
    assertThat(log.messages()).hasSize(1);
  }

  @Test
  void expectedExpiry_endsTheLease_andIsReportedAsOneRelease() {
    managed.expectExpiry();
    time.advance(LEASE_TIME);

    assertThat(lease.isHeld()).isFalse();
    assertThatThrownBy(() -> lease.requireRemaining(ofSeconds(1)))
        .isInstanceOf(LockLostException.class);
    lease.onLost(() -> endings.add("late callback"));
    managed.startBlockingClose().run();
    assertThat(endings).containsExactly("released");
    assertThat(log.messages()).isEmpty();
  }

  @Test
  void releaseThatOvertakesTheTimer_reportsNoLoss() {
    managed.expectExpiry();
    time.pause(LEASE_TIME);
    lease.close();
    assertThat(endings).containsExactly("released");
    assertThat(log.messages()).isEmpty();
  }

  @Test
  void permits_expireAsExpected() {
    client.semaphore("s").trySetPermits(1);
    Permits permits = resultOf(client.semaphore("s").leaseTime(LEASE_TIME).acquireAsync(1, WAIT));
    ((KeepableLease) permits).expectExpiry();
    time.advance(LEASE_TIME);
    assertThat(permits.isHeld()).isFalse();
    permits.close();
    assertThat(endings).containsExactly("released");
  }

  @Test
  void laterKeeping_makesTheExpiryALoss() {
    managed.expectExpiry();
    managed.keepFor(ofSeconds(5));
    time.advance(ofSeconds(5));
    assertExpiryWasReported();
  }

  @Test
  void laterExtension_makesTheExpiryALoss() {
    managed.expectExpiry();
    managed.extend(ofSeconds(1));
    time.advance(LEASE_TIME);
    assertExpiryWasReported();
  }

  @Test
  void earlierExpiry_staysALoss() {
    time.pause(LEASE_TIME);
    managed.expectExpiry();
    runRetries();
    assertExpiryWasReported();
  }

  @Test
  void otherLoss_isReported() {
    managed.extend(ofMinutes(1));
    managed.expectExpiry();
    endSessions();
    time.advance(ofSeconds(30));
    assertThat(endings).containsExactlyInAnyOrder("callback", "STORE_SAID");
    assertThat(log.messages()).hasSize(1);
  }
}
