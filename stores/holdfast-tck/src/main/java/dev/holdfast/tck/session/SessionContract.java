package dev.holdfast.tck.session;

import static dev.holdfast.tck.fixture.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.spi.RenewAnswer;
import dev.holdfast.spi.RequestAnswer.Gone;
import dev.holdfast.spi.RequestAnswer.Granted;
import dev.holdfast.spi.SettleAnswer;
import dev.holdfast.tck.Capability;
import dev.holdfast.tck.Needs;
import dev.holdfast.tck.fixture.ContractExtension;
import dev.holdfast.tck.fixture.ContractFixture;
import dev.holdfast.tck.fixture.SessionLog.Event;
import dev.holdfast.tck.fixture.TestRequest;
import dev.holdfast.tck.fixture.TestSession;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Tests the life cycle of a session, which owns a client's requests in the store and expires unless
 * it is renewed within its TTL. The result {@code Gone} means that the session has ended. A {@code
 * SettleAnswer} is the result of starting a lease time.
 */
@ExtendWith(ContractExtension.class)
final class SessionContract {

  private final ContractFixture fixture;

  SessionContract(ContractFixture fixture) {
    this.fixture = fixture;
  }

  @Test
  @Needs(Capability.SESSIONS)
  void newSession_hasAtLeastTheRequestedTtl() {
    Duration requestedTtl = Duration.ofMillis(12_345);
    TestSession session = fixture.session(requestedTtl);
    assertThat(session.storeSession().ttl()).isGreaterThanOrEqualTo(requestedTtl);
    assertThat(fixture.store().sessions()).contains(session.storeSession().id());
  }

  @Test
  void everySession_hasAUniqueId() {
    assertThat(fixture.session().storeSession().id())
        .isNotEqualTo(fixture.session().storeSession().id());
  }

  @Test
  void renewedSession_outlivesItsTtl() {
    TestSession session = fixture.session(Duration.ofSeconds(3));
    TestRequest request = session.request();
    long start = System.nanoTime();
    await("time to pass")
        .pollInterval(Duration.ofMillis(100))
        .until(() -> {
          assertThat(session.renew()).isEqualTo(RenewAnswer.RENEWED);
          return System.nanoTime() - start > Duration.ofSeconds(5).toNanos();
        });
    request.assertGrantedOnResend();
  }

  @Test
  void unrenewedSession_expiresPermanently() {
    TestSession session = fixture.session(Duration.ofSeconds(2));
    TestRequest request = session.request();
    TestRequest waiter = fixture.session().request();
    await("the session's end").until(() -> waiter.resend() instanceof Granted);
    assertGone(session, request);
  }

  @Test
  @Needs(Capability.END_SESSION)
  void endedSession_returnsGoneFromEveryCall_andNotifiesTheListenerOnce() {
    TestSession session = fixture.session();
    TestRequest request = session.request();
    fixture.store().endSession(session.storeSession().id());
    assertGone(session, request);
    assertThat(fixture.store().sessions()).doesNotContain(session.storeSession().id());
  }

  private void assertGone(TestSession session, TestRequest request) {
    assertThat(session.renew()).isEqualTo(RenewAnswer.GONE);
    assertThat(request.resend()).isEqualTo(new Gone());
    assertThat(session.request().firstAnswer()).isEqualTo(new Gone());
    assertThat(request.startLeaseTime(Duration.ofSeconds(1))).isEqualTo(SettleAnswer.NOT_HOLDING);
    assertThat(session.renew()).isEqualTo(RenewAnswer.GONE);
    await("the listener to be notified").until(() -> session.log().count(Event.Gone.class) == 1);
    assertThat(session.log().events()).endsWith(new Event.Gone());
  }

  @Test
  void closedSession_releasesItsLocks() {
    TestSession session = fixture.session();
    session.request().assertGranted();
    TestRequest waiter = fixture.session().request();
    session.close();
    assertThat(fixture.store().sessions()).doesNotContain(session.storeSession().id());
    waiter.assertGrantedOnResend();
    assertThat(session.log().count(Event.Gone.class)).isZero();
  }

  @Test
  @Needs(Capability.SESSIONS)
  void crashedSession_isRemovedFromTheStoreAfterItsTtl() {
    TestSession session = fixture.session(Duration.ofMillis(500));
    String id = session.storeSession().id();
    session.crash();
    await("the session to be gone").until(() -> !fixture.store().sessions().contains(id));
  }
}
