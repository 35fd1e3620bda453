package dev.holdfast.spring.guarantees;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.holdfast.Lease;
import dev.holdfast.LockLostException;
import dev.holdfast.NotHeldException;
import dev.holdfast.spring.HoldfastLock;
import dev.holdfast.spring.Locked;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A lost lock of {@code getLock} protects no later work, and does not burden its thread. */
@SuppressWarnings("LockNotBeforeTry") // The order of locks and unlocks is under test.
class GetLockLossTest extends GetLockFixture {

  private static void assertLost(Runnable work) {
    assertThatThrownBy(work::run).isInstanceOf(LockLostException.class);
  }

  private Runnable guardedUnlock(HoldfastLock lock) {
    return () -> {
      if (lock.isLocked() && lock.isHeldByCurrentThread()) {
        lock.unlock();
      }
    };
  }

  @Test
  void lossBeforeTheCommit_rollsBack_howeverTheLockIsUnlocked() {
    HoldfastLock a = get("a");
    Runnable lose = () -> lose("a");
    Runnable swallowed =
        () -> assertThatThrownBy(a::unlock).hasMessageContainingAll("'a' was lost", "unlocked it");

    assertLost(transaction(a::lock, this::deposit, a::unlock, lose));
    assertLost(transaction(a::lock, this::deposit, lose, swallowed));
    assertLost(transaction(a::lock, this::deposit, lose, guardedUnlock(a)));
    assertLost(steps(a::lock, transaction(this::deposit, a::unlock, lose)));
    assertLost(steps(a::lock, transaction(this::deposit, lose, swallowed)));
    assertLost(steps(a::lock, transaction(this::deposit, lose, guardedUnlock(a))));
    assertLost(steps(a::lock, transaction(this::deposit, lose, a::isHeldByCurrentThread)));
    Runnable swallowedReentry = () -> assertLost(a::lock);
    assertLost(
        steps(a::lock, transaction(this::deposit, lose, swallowedReentry, guardedUnlock(a))));

    assertThat(committed()).isZero();
    transaction(a::lock, this::deposit, a::unlock).run();
    assertThat(committed()).isOne();
  }

  @Test
  void leaseTimeThatEndsBeforeTheCommit_rollsBack_andIsNamed() {
    Runnable work = steps(() -> get("a").lock(1, SECONDS), this::deposit, () -> awaitEnd("a"));

    assertThatThrownBy(transaction(work)::run)
        .hasMessageContainingAll("rolled back", "lease time must last until the unlock");

    assertThat(committed()).isZero();
    assertLost(get("a")::unlock);
  }

  @Test
  void unlockAfterALoss_throwsOnce_andLeavesTheNextHolderAlone() throws Exception {
    get("a").lock();
    lose("a");
    try (Lease next = other.lock("a").acquire()) {
      assertThat(get("a").isHeldByCurrentThread()).isFalse();
      assertLost(get("a")::unlock);
      assertThatThrownBy(get("a")::unlock).isInstanceOf(NotHeldException.class);
      assertThat(next.isHeld() && isLocked("a")).isTrue();
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"annotation", "template", "transaction"})
  void callUnderALostLock_failsOnce_andThenAcquiresAgain(String kind) {
    get("a").lock();
    lose("a");

    assertLost(() -> call(kind, "a", LockFixture::mustNotRun));

    call(kind, "a", locked("a"));
    assertLost(get("a")::unlock);
  }

  @Test
  void lockUnderALostCall_fails() {
    Runnable refused = () -> assertLost(get("a")::lock);

    assertLost(() -> lock("a").run(steps(this::loseLock, refused)));

    assertThat(get("a").isHeldByCurrentThread()).isFalse();
  }

  @Test
  void fencedCallUnderAnExpiredLock_storesNothing_evenIfItIsRetried() throws Exception {
    get("a").lock(50, MILLISECONDS);
    awaitEnd("a");

    Runnable fenced = () -> lock("a").fenced().run(transaction(this::deposit));

    assertLost(fenced);
    lock("a").run(locked("a"));
    assertLost(fenced);
    try (Lease _ = other.lock("a").acquire()) {
      assertThat(get("a").tryLock()).isFalse();
    }
    assertLost(fenced);

    assertThat(committed()).isZero();
    assertLost(get("a")::unlock);
    fenced.run();
    assertThat(committed()).isOne();
  }

  @Test
  void lossDuringAReentry_isReported_althoughTheOuterHoldNeverEnds() {
    HoldfastLock a = get("a");
    assertLost(steps(a::lock, a::lock, () -> lose("a"), a::unlock));
    assertLost(a::unlock);

    a.lock();
    assertLost(() -> lock("a").run(() -> lose("a")));
    assertLost(a::unlock);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void expiredLockOfAnEarlierTask_doesNotFailTheNextTransaction(boolean asksForItsHold)
      throws Exception {
    HoldfastLock a = get("a");
    assertThat(a.tryLock(1_000, 50, MILLISECONDS)).isTrue();
    awaitEnd("a");

    Runnable query = asksForItsHold ? a::isHeldByCurrentThread : a::isLocked;
    transaction(query, a::lock, this::deposit, a::unlock).run();
    lock("a").fenced().run(transaction(this::deposit));

    assertThat(committed()).isEqualTo(2);
    assertLost(a::unlock);
  }

  @Test
  void reentryAtTheEndOfALeaseTime_neverThrows() throws Exception {
    Callable<Integer> acquisitions =
        () -> {
          Set<Optional<Long>> tokens = new HashSet<>();
          get("a").lock(2, MILLISECONDS);
          for (int i = 0; i < 300; i++) {
            // Lock again within a few microseconds of the expiry.
            Duration early = Duration.ofNanos(i * 500L);
            tokens.add(token("a"));
            while (client.lock("a").remaining().compareTo(early) > 0) {
              Thread.onSpinWait();
            }
            get("a").lock(2, MILLISECONDS);
          }
          return tokens.size();
        };

    assertThat(onOtherThread(acquisitions)).isGreaterThan(1);
  }

  @Test
  void skippedUnlock_leavesNothingBehind() {
    HoldfastLock both = multi(List.of("a", "b"));
    get("b").lock();
    both.lock();
    lose("a");

    steps(guardedUnlock(both), guardedUnlock(both)).run();
    assertLost(both::unlock);

    steps(locked("b"), get("b")::unlock, free("b"), both::lock, both::unlock).run();
  }

  @Test
  void unlockOfAnotherMember_namesTheLockThatWasLost() {
    multi(List.of("a", "b")).lock();
    lose("a");
    assertThat(get("a").isHeldByCurrentThread()).isFalse();

    assertThatThrownBy(get("b")::unlock).hasMessageContaining("'a' was lost");
    assertLost(get("a")::unlock);
  }

  @Test
  void commitAfterAKeptLeaseWasClosed_saysSo_andClaimsNoLoss() {
    Runnable kept = () -> lock("a").release(Locked.Release.AFTER_TRANSACTION).run(() -> {});
    Runnable close = () -> lock("a").onLost(Locked.OnLost.LOG).run(() -> lease().close());

    assertThatThrownBy(transaction(this::deposit, kept, close)::run)
        .hasMessageContaining("it was released");

    assertThat(committed()).isZero();
  }

  @Test
  void leaseTimeThatRanOut_letsTheThreadAcquireAgain() throws Exception {
    assertThat(get("a").tryLock(1_000, 50, MILLISECONDS)).isTrue();
    awaitEnd("a");

    try (Lease _ = other.lock("a").acquire()) {
      assertThat(get("a").tryLock()).isFalse();
    }
    steps(get("a")::lock, locked("a"), get("a")::unlock, free("a")).run();
    assertLost(get("a")::unlock);
  }

  @Test
  void lostHolds_areEvicted_butValidOnesAreNot() throws Exception {
    Callable<Long> remembered =
        () -> {
          List<String> names = IntStream.range(0, 300).mapToObj(it -> "lost" + it).toList();
          get("a").lock();
          names.forEach(name -> steps(get(name)::lock, () -> lose(name)).run());
          steps(locked("a"), get("a")::unlock).run();
          return names.stream()
              .filter(name -> catchThrowable(get(name)::unlock) instanceof LockLostException)
              .count();
        };

    assertThat(onOtherThread(remembered)).isBetween(64L, 128L);
  }
}
