package dev.holdfast.engine.safety;

import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockLostException;
import dev.holdfast.StoreRefusedException;
import dev.holdfast.StoreUnavailableException;
import dev.holdfast.memory.MemorySpaceView;
import dev.holdfast.spi.Grant;
import dev.holdfast.spi.SettleAnswer;
import dev.holdfast.spi.Token;
import dev.holdfast.store.moving.MovingStore;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** S1 to S3 during a move: a lease needs both stores, and orders the later tokens of both. */
@SuppressWarnings("LockNotBeforeTry") // The fixture closes the clients.
class TwoStoresTest extends SafetyFixture {

  enum Side {
    PREVIOUS,
    NEXT
  }

  private static final long LEAD = 1L << 40;

  private final String nextName = spaceName + "-next";
  private final MemorySpaceView nextSpace = MemorySpaceView.open(nextName, time);
  private final ScriptedStore next = linkTo(nextName);
  private final LockClient nextRival = connect(linkTo(nextName)::create);
  private final DistributedLock moving = connectMoving().lock("k");

  @AfterEach
  void closeNextSpace() {
    nextSpace.close();
  }

  private LockClient connectMoving() {
    return connect(
        context -> new MovingStore(store.create(context), next.create(context), context));
  }

  private ScriptedStore link(Side side) {
    return side == Side.PREVIOUS ? store : next;
  }

  private MemorySpaceView spaceOf(Side side) {
    return side == Side.PREVIOUS ? space : nextSpace;
  }

  private LockClient rivalIn(Side side) {
    return side == Side.PREVIOUS ? rival : nextRival;
  }

  private static Side other(Side side) {
    return side == Side.PREVIOUS ? Side.NEXT : Side.PREVIOUS;
  }

  /** Raises the tokens of the other store, and returns their floor. */
  private long letLag(Side side) {
    LockClient leading = rivalIn(other(side));
    long floor = leading.highestToken() + LEAD;
    leading.raiseTokens(floor);
    return floor;
  }

  @ParameterizedTest
  @EnumSource
  void holderInOneStore_excludes(Side side) {
    Lease holder = acquire(rivalIn(side).lock("k"));
    assertThat(moving.tryLock()).isFalse();
    assertThat(spaceOf(other(side)).resources()).isEmpty();
    CompletableFuture<Lease> waiter = moving.acquireAsync(WAIT);
    assertThat(waiter).isNotDone();
    holder.close();
    assertThat(resultOf(waiter).isHeld()).isTrue();
  }

  @ParameterizedTest
  @EnumSource
  void token_exceedsTheLeadingStore_andRaisesTheLaggingOne(Side side) {
    long floor = letLag(side);
    link(side).failNext("raiseSequences");
    CompletableFuture<Lease> waiter = moving.acquireAsync(WAIT);
    assertThat(waiter).isNotDone();
    runRetries();
    Lease lease = resultOf(waiter);
    lease.close();
    assertThat(lease.fencingToken())
        .isGreaterThan(floor)
        .isLessThan(acquire(rivalIn(side).lock("k")).fencingToken());
  }

  @ParameterizedTest
  @EnumSource
  void grantLostDuringTheRaise_isNotDelivered(Side side) {
    letLag(side);
    link(side).beforeNextResponse("raiseSequences", () -> spaceOf(side).forget(LOCK));
    assertThat(moving.acquireAsync(WAIT)).isNotDone();
  }

  @ParameterizedTest
  @EnumSource
  void failoverOfTheLeadingStoreDuringTheRaise_withholdsTheGrant(Side side) {
    letLag(side);
    link(side).beforeNextResponse("raiseSequences", () -> link(other(side)).events().onDetached());
    assertThat(moving.acquireAsync(WAIT)).isNotDone();
  }

  @ParameterizedTest
  @EnumSource
  void connecting_raisesTheLaggingStore(Side side) {
    long floor = letLag(side);
    connectMoving();
    assertThat(acquire(rivalIn(side).lock("k")).fencingToken()).isGreaterThan(floor);
  }

  @ParameterizedTest
  @EnumSource
  void connecting_failsWithItsRaise(Side side) {
    link(side).refuseNext("raiseSequences");
    assertThatThrownBy(this::connectMoving).hasCauseInstanceOf(StoreRefusedException.class);
  }

  @ParameterizedTest
  @EnumSource
  void idleClient_keepsRaisingAfterAFailure(Side side) {
    long floor = letLag(side);
    link(side).failNext("raiseSequences");
    time.advance(ofMinutes(1));
    assertThat(acquire(rivalIn(side).lock("k")).fencingToken()).isGreaterThan(floor);
  }

  @ParameterizedTest
  @EnumSource
  void highestTokenAndRaises_coverBothStores(Side side) {
    LockClient both = connectMoving();
    long floor = letLag(side);
    assertThat(both.highestToken()).isGreaterThanOrEqualTo(floor);
    both.raiseTokens(floor);
    assertThat(acquire(rivalIn(side).lock("k")).fencingToken()).isGreaterThan(floor);
  }

  @ParameterizedTest
  @EnumSource
  void failedRenewalsInOneStore_endTheLease(Side side) {
    Lease lease = acquire(moving);
    link(side).failAll("renew");
    time.advance(VALIDITY);
    assertThat(lease.isHeld()).isFalse();
  }

  @ParameterizedTest
  @EnumSource
  void renewalThatFindsOneSessionGone_endsTheLease(Side side) {
    Lease lease = acquire(moving);
    link(side).dropNotifications();
    spaceOf(side).sessions().forEach(spaceOf(side)::endSession);
    time.advance(ofSeconds(10));
    assertThat(lease.isHeld()).isFalse();
  }

  @ParameterizedTest
  @EnumSource
  void shorterSessionTtl_applies(Side side) {
    link(side).answerAll("ttl", () -> ofSeconds(20));
    assertThat(acquire(moving).remaining()).isLessThan(ofSeconds(20));
  }

  @ParameterizedTest
  @EnumSource
  void earlierStartOfARenewal_applies(Side side) {
    Lease lease = acquire(moving);
    link(side).answerAll("renewedFrom", () -> time.nanos() - ofSeconds(3).toNanos());
    time.advance(ofSeconds(10));
    assertThat(lease.remaining()).isEqualTo(VALIDITY.minusSeconds(3));
  }

  @ParameterizedTest
  @EnumSource
  void reconnectToOneStore_doesNotExtendTheValidity(Side side) {
    Lease lease = acquire(moving);
    link(other(side)).failAll("renew");
    time.advance(ofSeconds(5));
    link(side).events().onAttached(time.nanos(), false, Set.of());
    assertThat(lease.remaining()).isEqualTo(VALIDITY.minusSeconds(5));
  }

  @ParameterizedTest
  @EnumSource
  void recordMissingAfterAReconnect_endsTheLease_andFreesTheOtherStore(Side side) {
    Lease lease = acquire(moving);
    link(side).events().onAttached(time.nanos(), true, Set.of(store.lastRequest().id()));
    assertThat(lease.isHeld()).isFalse();
    assertThat(spaceOf(other(side)).resources()).isEmpty();
  }

  @ParameterizedTest
  @EnumSource
  void deletedRecord_endsTheLease(Side side) {
    Lease lease = acquire(moving);
    spaceOf(side).forget(LOCK);
    time.advance(ofSeconds(10));
    assertThat(lease.isHeld()).isFalse();
  }

  @ParameterizedTest
  @EnumSource
  void secondGrant_endsTheLease(Side side) {
    Lease lease = acquire(moving);
    link(side)
        .events()
        .onGrant(
            store.lastRequest().id(),
            LOCK,
            new Grant(Token.sequence(lease.fencingToken()) + 1, false));
    assertThat(lease.isHeld()).isFalse();
  }

  @ParameterizedTest
  @EnumSource
  void leaseTimeThatOneStoreCannotStart_withholdsTheGrant(Side side) {
    link(side).answerAll("settle", () -> completedFuture(SettleAnswer.NOT_HOLDING));
    assertThat(moving.leaseTime(ofSeconds(5)).acquireAsync(WAIT)).isNotDone();
  }

  @ParameterizedTest
  @EnumSource
  void failoverWhileTheOtherStoreIsDisconnected_repeatsAnExtension(Side side) {
    moving.lock(5, TimeUnit.SECONDS);
    moving.lock(20, TimeUnit.SECONDS);
    link(side).refuseNext("repeatExtension");
    link(other(side)).events().onDetached();
    link(side).events().onAttached(time.nanos(), true, Set.of());
    link(other(side)).events().onAttached(time.nanos(), false, Set.of());
    assertThat(moving.isHeldByCurrentThread()).isFalse();
  }

  @ParameterizedTest
  @EnumSource
  void releaseThatFindsOneRecordMissing_reportsTheLoss(Side side) {
    Lease lease = acquire(moving);
    spaceOf(side).forget(LOCK);
    assertThatThrownBy(lease::close).isInstanceOf(LockLostException.class);
  }

  @ParameterizedTest
  @EnumSource
  void requestWithoutAResponse_isReleasedInBothStores_despiteAFailure(Side side) {
    link(side).loseNextResponse("request");
    link(side).failNext("release");
    assertFailed(moving.acquireAsync(Duration.ZERO), StoreUnavailableException.class);
    runRetries();
    assertThat(space.resources()).isEmpty();
    assertThat(nextSpace.resources()).isEmpty();
  }

  @Test
  void leaseTime_doesNotRunWhileTheNextStoreIsAwaited() {
    Lease holder = acquire(nextRival.lock("k"));
    CompletableFuture<Lease> waiter = moving.leaseTime(ofSeconds(5)).acquireAsync(WAIT);
    time.advance(ofSeconds(2));
    holder.close();
    assertThat(resultOf(waiter).remaining()).isLessThan(holders().get(0).remaining());
  }
}
