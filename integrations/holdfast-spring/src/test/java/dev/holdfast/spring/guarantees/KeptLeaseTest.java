package dev.holdfast.spring.guarantees;

import static dev.holdfast.spring.Locked.Release.AFTER_TRANSACTION;
import static java.time.Duration.ofSeconds;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.LockClient;
import dev.holdfast.LockLostException;
import dev.holdfast.spring.HoldfastLock;
import dev.holdfast.spring.HoldfastTemplate;
import dev.holdfast.spring.Locked;
import dev.holdfast.testing.LogCapture;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.core.annotation.AliasFor;

/** A lease time limits the application's use of a lock, and not the wait for the commit. */
@SuppressWarnings("LockNotBeforeTry") // When the unlock comes is the subject.
class KeptLeaseTest extends GetLockFixture {

  // Static, because the superclass connects before this class has its fields.
  private static final VirtualTimeThread TIME = new VirtualTimeThread();

  private static final Duration LEASE_TIME = ofSeconds(6);
  private static final Runnable NOTHING = steps();

  @Retention(RetentionPolicy.RUNTIME)
  @Locked(name = "a", lease = "1h", release = AFTER_TRANSACTION)
  @interface Limited {
    @AliasFor(annotation = Locked.class, attribute = "atMost")
    String value();
  }

  @Retention(RetentionPolicy.RUNTIME)
  @Locked(name = "a", release = AFTER_TRANSACTION)
  @interface Leased {
    @AliasFor(annotation = Locked.class, attribute = "lease")
    String value();
  }

  static class Timed {
    @Limited("6s")
    public void limited(Runnable work) {
      work.run();
    }

    @Leased("6s")
    public void leased(Runnable work) {
      work.run();
    }

    @Locked(name = "a", lease = "6s", release = AFTER_TRANSACTION)
    public void lease(Runnable work) {
      work.run();
    }

    @Locked(name = "a", atMost = "6s", release = AFTER_TRANSACTION)
    public void atMost(Runnable work) {
      work.run();
    }

    @Locked(name = "a", lease = "6s", atMost = "6s", release = AFTER_TRANSACTION)
    public void both(Runnable work) {
      work.run();
    }
  }

  KeptLeaseTest() {
    context.register(Timed.class);
  }

  @Override
  LockClient connect() {
    return LockClient.builder(store).time(TIME, TIME).connect();
  }

  private static Runnable pass(long seconds) {
    return () -> TIME.advance(ofSeconds(seconds));
  }

  private HoldfastTemplate.Call kept(String... names) {
    return lock(names).release(AFTER_TRANSACTION);
  }

  private static Runnable hold(HoldfastLock lock, Runnable work) {
    return steps(() -> lock.lock(LEASE_TIME.toSeconds(), SECONDS), work, lock::unlock);
  }

  /** Runs the work under lock "a", with a time of 6 s. */
  private Runnable use(String form, Runnable work) {
    Timed timed = context.getBean(Timed.class);
    return switch (form) {
      case "getLock" -> hold(get("a"), work);
      case "fenced lock" -> hold(get("a").fenced(), work);
      case "composed" -> () -> timed.leased(work);
      case "composed atMost" -> () -> timed.limited(work);
      case "fair" -> hold(holdfast.getFairLock("a"), work);
      case "read" -> hold(holdfast.getReadWriteLock("a").readLock(), work);
      case "multi" -> hold(multi(List.of("a", "b")), work);
      case "annotation" -> () -> timed.lease(work);
      case "template" -> () -> kept("a").lease(LEASE_TIME).run(work);
      case "names" -> () -> kept("a", "b").lease(LEASE_TIME).run(work);
      case "fenced" -> () -> kept("a").lease(LEASE_TIME).fenced().run(work);
      case "permit" -> () -> kept("a").permits(2).lease(LEASE_TIME).run(work);
      case "annotation atMost" -> () -> timed.atMost(work);
      case "annotation with both" -> () -> timed.both(work);
      case "template atMost" -> () -> kept("a").atMost(LEASE_TIME).run(work);
      case "permit atMost" -> () -> kept("a").permits(2).atMost(LEASE_TIME).run(work);
      default -> throw new IllegalArgumentException(form);
    };
  }

  private void assertCommits(Runnable... steps) {
    transaction(steps).run();
    assertThat(committed()).isOne();
  }

  private void assertRollsBack(Runnable... steps) {
    assertThatThrownBy(transaction(this::deposit, steps(steps))::run)
        .isInstanceOf(LockLostException.class);
    assertThat(committed()).isZero();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "getLock",
        "fenced lock",
        "composed",
        "fair",
        "read",
        "multi",
        "annotation",
        "template",
        "names",
        "fenced",
        "permit"
      })
  void timelyUnlock_lastsUntilTheCommit(String form) {
    assertCommits(use(form, steps(this::deposit, pass(5))), pass(60));
  }

  @ParameterizedTest
  @ValueSource(strings = {"getLock", "multi", "annotation", "template", "permit"})
  void lateUnlock_isLost(String form) {
    assertRollsBack(use(form, pass(6)));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "annotation atMost",
        "composed atMost",
        "annotation with both",
        "template atMost",
        "permit atMost"
      })
  void atMost_isNeverExtended(String form) {
    assertRollsBack(use(form, NOTHING), pass(6));
    assertCommits(use(form, this::deposit), pass(5));
  }

  @Test
  void fencedLock_fromBeforeTheTransaction_lastsUntilItsCommit() {
    get("a").fenced().lock(LEASE_TIME.toSeconds(), SECONDS);

    assertCommits(this::deposit, pass(5), get("a")::unlock, pass(60));
  }

  @Test
  void commit_endsTheExtensions_unlessAnOuterTransactionKeepsTheLock() {
    Runnable inner = transaction(use("getLock", NOTHING));

    assertCommits(
        afterCommit(steps(pass(6), free("a"))), use("getLock", this::deposit), inner, pass(60));
  }

  @Test
  void fencedLock_isExtendedThroughTheCallbacksThatItFences_andNoLonger() {
    List<Boolean> locked = new ArrayList<>();
    Runnable look = steps(pass(6), () -> locked.add(isLocked("a")));

    assertCommits(afterCommit(look), afterCompletion(look), use("fenced lock", this::deposit));

    assertThat(locked).containsExactly(true, false);
  }

  @ParameterizedTest
  @ValueSource(strings = {"getLock", "fenced lock", "multi", "template", "permit"})
  void expiryAfterTheCommit_isNoLoss(String form) {
    try (LogCapture log = LogCapture.of("dev.holdfast")) {
      assertCommits(afterCommit(pass(6)), use(form, this::deposit));

      assertThat(log.messages()).noneMatch(it -> it.contains("lost"));
    }
  }

  @Test
  void leaseWhoseLossIsOnlyLogged_endsOnTime_andItsTransactionCommits() {
    HoldfastTemplate.Call tolerant = kept("a").lease(LEASE_TIME).onLost(Locked.OnLost.LOG);

    assertCommits(() -> tolerant.run(this::deposit), pass(6), free("a"));
  }

  @Test
  void atMost_isNotLiftedByALaterCall() {
    assertRollsBack(use("template atMost", NOTHING), use("template", NOTHING), pass(6));
  }

  @Test
  void atMostOfALaterCall_endsTheExtensions() {
    Runnable limited = use("template atMost", NOTHING);
    assertRollsBack(use("getLock", NOTHING), pass(20), limited, pass(5), locked("a"), pass(1));
  }

  @Test
  void hungTransaction_losesTheLockTenMinutesAfterTheUnlock() {
    Runnable hung =
        transaction(use("getLock", pass(5)), pass(599), locked("a"), pass(1), free("a"));

    assertThatThrownBy(hung::run).hasMessageContainingAll("rolled back", "up to 10 minutes");
  }

  @Test
  void lockThatIsNeverUnlocked_expires() {
    assertRollsBack(() -> get("a").lock(6, SECONDS), pass(6), free("a"));
    assertThat(get("a").isHeldByCurrentThread()).isFalse();
  }

  @ParameterizedTest
  @ValueSource(strings = {"getLock", "template"})
  void endOfANestedUse_extendsNothing(String outer) {
    assertRollsBack(
        use(outer, steps(use("getLock", NOTHING), use("template", NOTHING), pass(6), free("a"))));
  }

  @ParameterizedTest
  @ValueSource(strings = {"getLock", "annotation"})
  void loop_givesEachUseItsLeaseTime_andOutlastsTheBound(String form) {
    Runnable item = steps(use(form, pass(5)), pass(58));
    assertCommits(this::deposit, steps(Collections.nCopies(12, item).toArray(Runnable[]::new)));
  }

  @ParameterizedTest
  @ValueSource(strings = {"getLock", "annotation"})
  void secondUse_thatOutlastsItsLeaseTime_isLost(String form) {
    Runnable slow = steps(pass(5), locked("a"), pass(1), free("a"));
    assertRollsBack(use(form, NOTHING), pass(21), use(form, slow));
  }

  @Test
  void secondUseWithoutALeaseTime_hasTheBound() {
    Runnable hung = steps(pass(599), locked("a"), pass(1), free("a"));
    assertRollsBack(use("getLock", NOTHING), pass(20), () -> lock("a").run(hung));
  }

  @Test
  void memberThatIsUnlocked_isExtended_butTheOtherExpires() {
    Runnable lockBoth = () -> multi(List.of("a", "b")).lock(6, SECONDS);
    assertRollsBack(lockBoth, get("a")::unlock, pass(20), locked("a"), free("b"));
    assertThat(get("b").isHeldByCurrentThread()).isFalse();
  }

  @Test
  void multiLock_thatANestedCallKeepsInPart_isExtendedAsAWhole() {
    Runnable outer =
        () ->
            lock("a", "b")
                .release(Locked.Release.AFTER_METHOD)
                .lease(LEASE_TIME)
                .run(use("template", this::deposit));
    assertCommits(outer, pass(60), locked("a"), locked("b"));
  }

  @Test
  void lockFromBeforeTheTransaction_isExtendedToo() {
    get("a").lock(6, SECONDS);
    assertCommits(this::deposit, get("a")::unlock, pass(60), locked("a"));
  }

  @Test
  void endOfAnInnerTransaction_doesNotRestartTheBound() {
    get("a").lock(6, SECONDS);
    get("a").lock(6, SECONDS);
    Runnable inner = transaction(get("a")::unlock, pass(300));
    assertRollsBack(get("a")::unlock, inner, pass(299), locked("a"), pass(1));
  }

  @Test
  void lockOfACallback_isExtendedUntilItsWritesAreCommitted() {
    assertCommits(afterCommit(steps(use("getLock", this::deposit), pass(60), locked("a"))));
  }

  @Test
  void callThatFails_stillLeavesItsLockToTheTransaction() {
    Runnable caught =
        () ->
            assertThatThrownBy(use("template", LockFixture::failWork)::run)
                .hasMessage("work failed");
    assertCommits(this::deposit, caught, pass(60));
  }

  @Test
  void revocation_stillRollsBack() {
    assertRollsBack(use("getLock", NOTHING), pass(20), () -> lose("a"));
  }
}
