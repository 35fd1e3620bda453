package dev.holdfast.memory.model;

import static dev.holdfast.memory.model.LockSpaceFixture.LOCK;
import static dev.holdfast.memory.model.LockSpaceFixture.TTL;
import static dev.holdfast.memory.model.LockSpaceFixture.fair;
import static dev.holdfast.memory.model.LockSpaceFixture.nonWaiting;
import static dev.holdfast.memory.model.LockSpaceFixture.request;
import static dev.holdfast.memory.model.LockSpaceFixture.sequence;
import static dev.holdfast.memory.model.LockSpaceFixture.withLeaseTime;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.LockView;
import dev.holdfast.spi.Grant;
import dev.holdfast.spi.ReleaseAnswer;
import dev.holdfast.spi.ReleaseAnswer.Outcome;
import dev.holdfast.spi.RenewAnswer;
import dev.holdfast.spi.RequestAnswer.Gone;
import dev.holdfast.spi.RequestAnswer.Granted;
import dev.holdfast.spi.RequestAnswer.Queued;
import dev.holdfast.spi.RequestAnswer.Refused;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.RevokeAnswer.NotHeld;
import dev.holdfast.spi.RevokeAnswer.Noted;
import dev.holdfast.spi.SettleAnswer;
import dev.holdfast.spi.Token;
import java.time.Duration;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class LockSpaceTest {

  private static final Duration SECOND = Duration.ofSeconds(1);

  private final LockSpaceFixture fixture = new LockSpaceFixture();

  @BeforeEach
  void openSessions() {
    fixture.open("a", "b", "c");
  }

  @Test
  void request_freeLock_isGranted_andIdempotent() {
    var first = fixture.send("a", "a1");
    fixture.advance(SECOND);
    assertThat(fixture.send("a", "a1")).isEqualTo(first).isInstanceOf(Granted.class);
    assertThat(fixture.inspect().holders()).hasSize(1);
    assertThat(fixture.events).isEmpty();
  }

  @Test
  void request_lockHeld_isQueuedOnceInArrivalOrder() {
    fixture.send("a", "a1");
    fixture.advance(SECOND);
    assertThat(fixture.send("b", "b1")).isEqualTo(new Queued(1, Duration.ofSeconds(29)));
    assertThat(fixture.send("c", "c1")).isEqualTo(new Queued(2, Duration.ofSeconds(29)));
    assertThat(fixture.send("b", "b1")).isEqualTo(new Queued(1, Duration.ofSeconds(29)));
    assertThat(fixture.inspect().queue())
        .extracting(LockView.Waiter::requestId)
        .containsExactly("b1", "c1");
  }

  @Test
  void request_nonWaiting_isRefusedAndLeavesNoState() {
    fixture.send("a", "a1");
    assertThat(fixture.send("b", nonWaiting("b1"))).isEqualTo(new Refused());
    assertThat(fixture.inspect().queue()).isEmpty();
    assertThat(fixture.events).isEmpty();
  }

  @Test
  void request_mayNotWait_holderExpired_queuedWaiterIsGrantedFirst() {
    fixture.send("a", "a1");
    fixture.advance(SECOND);
    fixture.renew("b");
    fixture.renew("c");
    fixture.send("b", "b1");
    fixture.advance(TTL.minus(SECOND));
    assertThat(fixture.send("c", nonWaiting("c1"))).isEqualTo(new Refused());
    assertThat(fixture.events).containsExactly("a: others wait a1", "b: grant b1");
  }

  @Test
  void release_grantsTheFirstWaiter_withAHigherSequenceNumber() {
    long first = sequence(fixture.send("a", "a1"));
    fixture.send("b", "b1");
    fixture.send("c", "c1");
    assertThat(fixture.release("a", "a1")).isEqualTo(new ReleaseAnswer(Outcome.RELEASED, true));
    assertThat(fixture.events).containsExactly("a: others wait a1", "b: grant b1");
    Grant grant = fixture.pushedGrants.get(0);
    assertThat(grant.sequence()).isGreaterThan(first);
    assertThat(grant.othersWait()).isTrue();
    assertThat(fixture.send("b", "b1")).isEqualTo(new Granted(grant));
  }

  @Test
  void release_repeated_doesNotAffectTheNextHolder() {
    fixture.send("a", "a1");
    fixture.send("b", "b1");
    fixture.release("a", "a1");
    assertThat(fixture.release("a", "a1")).isEqualTo(new ReleaseAnswer(Outcome.NOT_HOLDING, true));
    assertThat(fixture.inspect().holders())
        .singleElement()
        .extracting(holder -> holder.party().client())
        .isEqualTo("b");
  }

  @Test
  void release_ofWaitingRequest_leavesNoState() {
    fixture.send("a", "a1");
    fixture.send("b", "b1");
    assertThat(fixture.release("b", "b1")).isEqualTo(new ReleaseAnswer(Outcome.RELEASED, true));
    fixture.release("a", "a1");
    assertThat(fixture.space.locks(fixture.now())).isEmpty();
    assertThat(fixture.pushedGrants).isEmpty();
  }

  @Test
  void release_unknownLock_nothingIsKept() {
    assertThat(fixture.release("a", "a1")).isEqualTo(new ReleaseAnswer(Outcome.NOT_HOLDING, false));
    assertThat(fixture.space.locks(fixture.now())).isEmpty();
  }

  @Test
  void endedSession_isGoneForEveryCommand() {
    fixture.send("a", "a1");
    fixture.advance(TTL);
    assertThat(fixture.renew("a")).isEqualTo(RenewAnswer.GONE);
    assertThat(fixture.send("a", "a1")).isEqualTo(new Gone());
    assertThat(fixture.release("a", "a1")).isEqualTo(new ReleaseAnswer(Outcome.GONE, false));
    assertThat(fixture.startLeaseTime("a", "a1", SECOND)).isEqualTo(SettleAnswer.NOT_HOLDING);
    assertThat(fixture.space.sessions(fixture.now())).isEmpty();
    assertThat(fixture.space.locks(fixture.now())).isEmpty();
  }

  @Test
  void renew_extendsByTheFullTtl() {
    fixture.advance(TTL.minusNanos(1));
    assertThat(fixture.renew("a")).isEqualTo(RenewAnswer.RENEWED);
    fixture.advance(TTL.minusNanos(1));
    assertThat(fixture.renew("a")).isEqualTo(RenewAnswer.RENEWED);
    fixture.advance(TTL);
    assertThat(fixture.renew("a")).isEqualTo(RenewAnswer.GONE);
  }

  @Test
  void holderExpires_pollingWaiterGetsTheGrantInItsResponse() {
    long first = sequence(fixture.send("a", "a1"));
    fixture.advance(SECOND);
    fixture.renew("b");
    fixture.send("b", "b1");
    fixture.advance(TTL.minus(SECOND));
    assertThat(sequence(fixture.send("b", "b1"))).isGreaterThan(first);
    assertThat(fixture.pushedGrants).isEmpty();
  }

  @Test
  void deadWaiter_isSkipped() {
    fixture.send("b", "b1");
    fixture.send("a", "a1");
    fixture.advance(SECOND);
    fixture.renew("b");
    fixture.renew("c");
    fixture.send("c", "c1");
    fixture.advance(TTL.minus(SECOND));
    fixture.release("b", "b1");
    assertThat(fixture.events).contains("c: grant c1").doesNotContain("a: grant a1");
  }

  @Test
  void closedSession_holdsNothing_andWaiterIsGrantedOnlyWhenItPolls() {
    fixture.send("a", "a1");
    fixture.send("b", "b1");
    fixture.space.close(fixture.now(), "a");
    assertThat(fixture.pushedGrants).isEmpty();
    assertThat(fixture.inspect().holders()).isEmpty();
    assertThat(fixture.send("b", "b1")).isInstanceOf(Granted.class);
  }

  @Test
  void leaseTime_immediateGrant_expires() {
    fixture.send("a", withLeaseTime("a1", SECOND));
    assertThat(fixture.inspect().holders().get(0).remaining()).isEqualTo(SECOND);
    assertThat(fixture.send("b", "b1")).isEqualTo(new Queued(1, SECOND));
    fixture.advance(SECOND);
    assertThat(fixture.inspect().holders()).isEmpty();
    assertThat(fixture.send("b", "b1")).isInstanceOf(Granted.class);
    assertThat(fixture.release("a", "a1")).isEqualTo(new ReleaseAnswer(Outcome.NOT_HOLDING, true));
  }

  @Test
  void leaseTime_requestRepeatedAfterExpiry_getsANewLease() {
    long first = sequence(fixture.send("a", withLeaseTime("a1", SECOND)));
    fixture.advance(SECOND);
    assertThat(sequence(fixture.send("a", withLeaseTime("a1", SECOND)))).isGreaterThan(first);
    assertThat(fixture.inspect().holders().get(0).remaining()).isEqualTo(SECOND);
  }

  @Test
  void leaseTime_queuedGrant_startsWhenFirstSet() {
    fixture.send("a", "a1");
    fixture.send("b", withLeaseTime("b1", SECOND));
    fixture.release("a", "a1");
    assertThat(fixture.inspect().holders().get(0).remaining()).isEqualTo(TTL);
    assertThat(fixture.startLeaseTime("b", "b1", SECOND)).isEqualTo(SettleAnswer.SETTLED);
    fixture.advance(SECOND.dividedBy(2));
    assertThat(fixture.startLeaseTime("b", "b1", SECOND)).isEqualTo(SettleAnswer.SETTLED);
    fixture.advance(SECOND.dividedBy(2));
    assertThat(fixture.startLeaseTime("b", "b1", SECOND)).isEqualTo(SettleAnswer.NOT_HOLDING);
  }

  @Test
  void holderIsNotified_eachTimeFirstWaiterOfAnotherSessionSendsItsRequest() {
    fixture.send("a", "a1");
    fixture.send("a", "a2");
    assertThat(fixture.events).isEmpty();
    fixture.send("b", "b1");
    fixture.send("c", "c1");
    fixture.send("c", "c1");
    assertThat(fixture.events).containsExactly("a: others wait a1");
    fixture.send("b", "b1");
    assertThat(fixture.events).containsExactly("a: others wait a1", "a: others wait a1");
  }

  @Test
  void handoff_nextHolderIsNotifiedOfOtherWaiters() {
    fixture.send("a", "a1");
    fixture.send("b", "b1");
    fixture.send("b", "b2");
    fixture.release("a", "a1");
    assertThat(fixture.pushedGrants.get(0).othersWait()).isFalse();
    fixture.send("c", "c1");
    assertThat(fixture.events).endsWith("b: others wait b1");
    fixture.release("b", "b1");
    assertThat(fixture.pushedGrants.get(1).othersWait()).isTrue();
  }

  @Test
  void disconnectedWaiter_isSkippedButKeepsItsPosition_unlessFair() {
    fixture.send("a", "a1");
    fixture.send("b", "b1");
    fixture.send("c", "c1");
    fixture.space.setListening("b", false);
    fixture.release("a", "a1");
    assertThat(fixture.events).endsWith("c: grant c1");
    fixture.send("a", "a2");
    assertThat(fixture.inspect().queue())
        .extracting(LockView.Waiter::requestId)
        .containsExactly("b1", "a2");
    fixture.release("c", "c1");
    assertThat(fixture.events).endsWith("a: grant a2");

    fixture.send("b", fair("b2"));
    fixture.release("b", "b1");
    fixture.send("c", "c2");
    fixture.release("a", "a2");
    assertThat(fixture.events).endsWith("b: grant b2");
  }

  @Test
  void onlyDisconnectedWaiters_newRequestIsGranted_andTheyKeepTheirPositions() {
    fixture.send("a", "a1");
    fixture.send("b", "b1");
    fixture.space.setListening("b", false);
    assertThat(fixture.release("a", "a1")).isEqualTo(new ReleaseAnswer(Outcome.RELEASED, false));
    assertThat(fixture.pushedGrants).isEmpty();
    assertThat(fixture.inspect().holders()).isEmpty();

    Grant grant = ((Granted) fixture.send("c", nonWaiting("c1"))).grant();
    assertThat(grant.othersWait()).isTrue();
    assertThat(fixture.inspect().queue())
        .extracting(LockView.Waiter::requestId)
        .containsExactly("b1");
    fixture.release("c", "c1");
    assertThat(fixture.send("b", "b1")).isInstanceOf(Granted.class);
    assertThat(fixture.inspect().queue()).isEmpty();
  }

  @Test
  void disconnectedWaiterThatPolls_isGrantedBeforeOtherDisconnectedWaiters() {
    fixture.send("a", "a1");
    fixture.send("b", "b1");
    fixture.send("b", "b2");
    fixture.space.setListening("b", false);
    fixture.release("a", "a1");
    assertThat(fixture.send("b", "b2")).isInstanceOf(Granted.class);
    assertThat(fixture.send("b", "b1")).isEqualTo(new Queued(1, TTL));
  }

  @Test
  void grantSequence_isAtLeastWallClockMicros_andExceedsHighestSeenByClient() {
    long first = sequence(fixture.send("a", "a1"));
    assertThat(first).isEqualTo(1_000_000_000L);
    fixture.release("a", "a1");
    fixture.wallMillis -= 3_600_000;
    long second = sequence(fixture.send("a", "a2"));
    assertThat(second).isEqualTo(first + 1);
    fixture.release("a", "a2");
    fixture.highestSeenSequence = second + 500;
    assertThat(sequence(fixture.send("a", "a3"))).isGreaterThan(second + 500);
  }

  @Test
  void grantSequenceExhausted_requestThrowsAndChangesNothing() {
    fixture.highestSeenSequence = Token.SEQUENCE_MAX;
    assertThatThrownBy(() -> fixture.send("a", "a1")).isInstanceOf(IllegalStateException.class);
    assertThat(fixture.space.locks(fixture.now())).isEmpty();
  }

  @Test
  void deletedLock_leavesNoState_andNextRequestIsGranted() {
    fixture.send("a", "a1");
    fixture.send("b", "b1");
    fixture.space.forget(LOCK);
    assertThat(fixture.send("c", request("c1"))).isInstanceOf(Granted.class);
    assertThat(fixture.release("a", "a1")).isEqualTo(new ReleaseAnswer(Outcome.NOT_HOLDING, true));
  }

  @Test
  void inspect_changesNothing_andShowsClientIdentitiesAndTokens() {
    long sequence = sequence(fixture.send("a", "a1"));
    fixture.send("b", "b1");
    LockView view = fixture.inspect();
    assertThat(view).isEqualTo(fixture.inspect());
    assertThat(view.holders().get(0).fencingToken()).isEqualTo(Token.of(sequence, 0));
    assertThat(view.holders().get(0).party())
        .isEqualTo(new LockView.Party("a", "host", 7, "main", ""));
    assertThat(view.queue().get(0).party().client()).isEqualTo("b");
  }

  @Test
  void revoke_notifiesUntilAcknowledged_andLockStaysHeldUntilReleased() {
    long sequence = sequence(fixture.send("a", "a1"));
    assertThat(fixture.revoke(sequence)).isEqualTo(new Noted(new RequestId("a1"), false));
    assertThat(fixture.revoke(sequence)).isEqualTo(new Noted(new RequestId("a1"), true));
    fixture.renew("a");
    assertThat(fixture.events).containsExactly("a: revoked a1", "a: revoked a1", "a: revoked a1");
    assertThat(fixture.inspect().holders()).hasSize(1);
    fixture.space.acknowledge(fixture.now(), "a", new RequestId("a1"));
    fixture.renew("a");
    assertThat(fixture.events).hasSize(3);
    fixture.release("a", "a1");
    assertThat(fixture.revoke(sequence)).isEqualTo(new NotHeld());
  }

  @Test
  void revoke_ofAnotherGrant_orOfAnExpiredLease_isNotHeld() {
    long sequence = sequence(fixture.send("a", withLeaseTime("a1", SECOND)));
    assertThat(fixture.revoke(sequence + 1)).isEqualTo(new NotHeld());
    fixture.advance(SECOND);
    assertThat(fixture.revoke(sequence)).isEqualTo(new NotHeld());
    assertThat(fixture.events).isEmpty();
  }
}
