package dev.holdfast.spring.guarantees;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.holdfast.LockCycle;
import dev.holdfast.LockNotAcquiredException;
import dev.holdfast.spring.HoldfastLock;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Future;
import java.util.concurrent.Phaser;
import java.util.concurrent.locks.Lock;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A lock of {@code getLock} lasts until the end of each transaction that has used it. */
@SuppressWarnings("LockNotBeforeTry") // The order of locks and unlocks is under test.
class GetLockTransactionTest extends GetLockFixture {

  @Override
  Setup setup() {
    return Setup.JPA;
  }

  private Runnable lockAndUnlock(String name) {
    return steps(get(name)::lock, get(name)::unlock);
  }

  @Test
  void unlock_takesEffectWhenTheTransactionEnds() {
    Runnable noHold = () -> assertThat(get("a").isHeldByCurrentThread()).isFalse();
    transaction(lockAndUnlock("a"), noHold, lockAndUnlock("a"), afterCommit(locked("a"))).run();
    free("a").run();

    assertThatThrownBy(transaction(lockAndUnlock("a"), locked("a"), LockFixture::failWork)::run)
        .hasMessage("work failed");
    free("a").run();
  }

  @Test
  void lockFromBeforeTheTransaction_isKeptToo() {
    steps(get("a")::lock, transaction(get("a")::unlock, afterCommit(locked("a"))), free("a")).run();
  }

  @Test
  void outerTransaction_keepsALockThatAnInnerOneLocksOrUnlocks() {
    transaction(get("a")::lock, transaction(get("a")::unlock), locked("a")).run();
    transaction(transaction(get("b")::lock), get("b")::unlock, locked("b")).run();
    transaction(transaction(lockAndUnlock("a")), free("a"), free("b")).run();
  }

  @Test
  void unlockInACallback_releasesTheLock() {
    transaction(get("a")::lock, afterCommit(get("a")::unlock)).run();
    transaction(get("b")::lock, afterCompletion(get("b")::unlock)).run();
    steps(free("a"), free("b")).run();
  }

  @Test
  void eachLock_rereadsEntities_alsoInALargeContext() {
    outside.update("INSERT INTO account SELECT x, 0, 0 FROM SYSTEM_RANGE(2, 110)");
    Runnable loadAll = () -> entities.createQuery("from Account", Account.class).getResultList();
    Runnable turn =
        steps(
            () -> outside.update("UPDATE account SET balance = balance + 10"),
            get("a")::lock,
            lockAndUnlock("a"),
            transaction(this::deposit),
            get("a")::unlock);

    inView(loadAll, turn, turn, turn);

    assertThat(committed()).isEqualTo(33);
  }

  /** Each transaction unlocks its first lock, and then asks for that of the other. */
  private List<Future<Throwable>> inOppositeOrders(Consumer<HoldfastLock> acquire) {
    Phaser bothKeep = new Phaser(2);
    return Stream.of(List.of("a", "b"), List.of("b", "a"))
        .map(names ->
            transaction(
                lockAndUnlock(names.get(0)),
                bothKeep::arriveAndAwaitAdvance,
                () -> acquire.accept(get(names.get(1))),
                get(names.get(1))::unlock))
        .map(work -> startThread(() -> catchThrowable(work::run)))
        .toList();
  }

  private static List<Throwable> failures(List<Future<Throwable>> threads) throws Exception {
    List<Throwable> failures = new ArrayList<>();
    for (Future<Throwable> thread : threads) {
      Optional.ofNullable(thread.get(90, SECONDS)).ifPresent(failures::add);
    }
    return failures;
  }

  private static Consumer<HoldfastLock> tryLock(long millis) {
    return lock -> {
      try {
        if (!lock.tryLock(millis, MILLISECONDS)) {
          failWork();
        }
      } catch (InterruptedException interrupted) {
        throw new AssertionError(interrupted);
      }
    };
  }

  @Test
  void oppositeOrders_endWithTheWaitOfTryLock() throws Exception {
    assertThat(failures(inOppositeOrders(tryLock(200))))
        .isNotEmpty()
        .allSatisfy(it -> assertThat(it).hasMessage("work failed"));
  }

  @Test
  @Tag("slow")
  void oppositeOrders_areReportedAsADeadlock() throws Exception {
    List<Future<Throwable>> threads = inOppositeOrders(tryLock(60_000));
    try {
      until(() -> !client.cycles().isEmpty());

      assertThat(client.cycles())
          .extracting(LockCycle::title)
          .containsExactly("deadlock of 2 locks");
    } finally {
      threads.forEach(it -> it.cancel(true));
    }
  }

  @Test
  @Tag("full")
  @Timeout(120)
  void oppositeOrders_endAlsoWithoutAWaitTime() throws Exception {
    assertThat(failures(inOppositeOrders(Lock::lock)))
        .isNotEmpty()
        .allSatisfy(it ->
            assertThat(it)
                .isInstanceOf(LockNotAcquiredException.class)
                .hasMessageContainingAll("within 50", "deadlock", "getMultiLock"));
  }
}
