package dev.holdfast.spring.starter.calls;

import static java.time.Duration.ZERO;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.spring.Locked;
import dev.holdfast.spring.Locks;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** A lock that is released before the commit, and the correct programs that resemble that. */
class EarlyReleaseTest extends CallsFixture {
  private static final Duration HOUR = Duration.ofHours(1);
  private static final Duration MOMENT = Duration.ofMillis(1);

  enum Mistake {
    UNLOCK,
    CLOSE,
    CLOSE_ASYNC,
    MULTI_UNLOCK,
    MULTI_CLOSE,
    TWO_LOCKS,
    ELAPSED_HOLD,
    AFTER_ANOTHER_TRANSACTION
  }

  enum Twin {
    OUTSIDE,
    REENTRANT,
    REENTRANT_TEMPLATE,
    COOLDOWN,
    LATE_COOLDOWN,
    TEMPLATE_COOLDOWN,
    PERMIT,
    TEMPLATE_PERMIT,
    READ_ONLY,
    ROLLED_BACK,
    REQUIRES_NEW,
    TEMPLATE_REQUIRES_NEW,
    MULTI_REQUIRES_NEW,
    READ_LOCK,
    FOR_TRANSACTION,
    AFTER_COMMIT,
    TEMPLATE,
    JOINING_TEMPLATE,
    TEMPLATE_ELAPSED_HOLD,
    TEMPLATE_KEPT,
    TEMPLATE_CONFIRMED,
    ELECTION
  }

  private static void locked(DistributedLock lock, Runnable work) {
    lock.lock();
    try {
      work.run();
    } finally {
      lock.unlock();
    }
  }

  private void sellUnderAKeptLock() throws InterruptedException {
    Locks.acquireForTransaction(locks(), "a", ZERO);
    sell();
  }

  private Lease sellUnder(DistributedLock lock) throws InterruptedException {
    Lease lease = lock.acquire(ZERO);
    sell();
    return lease;
  }

  private void sellSlowly() {
    sell();
    await().during(MOMENT.multipliedBy(10)).until(() -> true);
  }

  private void sellSeparately() {
    newTransaction.executeWithoutResult(status -> sell());
  }

  private void make(Mistake mistake) {
    DistributedLock lock = locks().lock("a");
    DistributedLock both = locks().multiLock(List.of(lock, locks().lock("b")));
    inTransaction(() -> {
      switch (mistake) {
        case UNLOCK -> locked(lock, this::sell);
        case CLOSE -> sellUnder(lock).close();
        case CLOSE_ASYNC -> sellUnder(lock).closeAsync().join();
        case MULTI_UNLOCK -> locked(both, this::sell);
        case MULTI_CLOSE -> sellUnder(both).close();
        case TWO_LOCKS -> {
          Lease outer = locks().lock("b").acquire(ZERO);
          sellUnder(lock).close();
          outer.close();
        }
        case AFTER_ANOTHER_TRANSACTION -> {
          locked(lock, () -> newTransaction.executeWithoutResult(status -> {}));
          locked(lock, this::sell);
        }
        case ELAPSED_HOLD -> locked(lock.atLeast(MOMENT), this::sellSlowly);
      }
    });
  }

  @Test
  void releaseWithoutAWrite_isLoggedOnce_andCommits() {
    start();
    ThrowingCallable work =
        () -> {
          locked(locks().lock("a"), () -> {});
          sell();
        };

    inTransaction(work);
    inTransaction(work);

    assertThat(sales()).isEqualTo(2);
    assertThat(log.lines())
        .singleElement()
        .asString()
        .containsPattern("EarlyReleaseTest\\.locked .* before .* READ_COMMITTED");
  }

  @ParameterizedTest
  @EnumSource
  void mistake_failsEveryTime_andLeavesNoRowOrLock(Mistake mistake) {
    start();

    assertStrictFailure(() -> make(mistake), "committed");
    assertStrictFailure(() -> make(mistake), "committed");
    assertThat(sales()).isZero();
    assertThat(held()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void applicationsOwnClient_isObserved_andStaysTheSameObject(boolean singleton) {
    if (singleton) {
      context.getBeanFactory().registerSingleton("own", other);
    } else {
      context.registerBean(LockClient.class, () -> other);
    }
    start();

    assertStrictFailure(() -> make(Mistake.UNLOCK), "In place of lock and unlock");

    assertThat(locks()).isSameAs(other);
  }

  @Test
  void newTransactionOfACompletionCallback_isObservedSeparately() {
    start();
    inTransaction(() -> {
      TransactionSynchronizationManager.registerSynchronization(
          new TransactionSynchronization() {
            @Override
            public void afterCompletion(int status) {
              newTransaction.executeWithoutResult(inner -> locked(locks().lock("b"), () -> sell()));
            }
          });
      sellUnderAKeptLock();
    });
    assertThat(log.lines()).singleElement().asString().contains("the commit is refused");
    assertThat(sales()).isOne();
  }

  @Test
  void releaseAfterTheMethodAsTheDefault_isLoggedIfTheMethodHasWritten() {
    start("holdfast.default-release=after-method");

    inTransaction(() -> holdfast.lock("a").run(this::query));
    assertThat(log.lines()).isEmpty();
    inTransaction(() -> {
      holdfast.lock("a").run(this::sell);
      assertThat(held()).isEmpty();
    });

    assertThat(sales()).isOne();
    assertThat(log.lines()).singleElement().asString().contains("released before");
  }

  @Test
  void timeoutBehindALockThatAWriteHasKept_namesTheEarlyRelease() {
    start();
    Runnable waiter = () -> holdfast.lock("a").waitFor(MOMENT).run(() -> {});

    inTransaction(() -> {
      holdfast.lock("a").run(this::sell);
      assertThatThrownBy(CompletableFuture.runAsync(waiter)::join)
          .hasMessageContainingAll("was not acquired", "release = AFTER_METHOD");
    });
  }

  @Test
  void sharedHelper_isReportedAndExemptedForEachTransaction() {
    start(STRICT, "holdfast.spring.strict-exempt=Orders.pay");
    transaction.setName("com.shop.Orders.pay");
    make(Mistake.UNLOCK);
    transaction.setName("com.shop.Orders.payLater");
    assertStrictFailure(() -> make(Mistake.UNLOCK), "add Orders.payLater");
    assertThat(log.lines()).singleElement().asString().contains("Orders.payLater");
  }

  @ParameterizedTest
  @EnumSource
  void correctProgram_isSilent(Twin twin) {
    start(STRICT);
    DistributedLock lock = locks().lock("a");
    var call = holdfast.lock("a");
    switch (twin) {
      case OUTSIDE -> locked(lock, () -> inTransaction(this::sell));
      case REENTRANT -> locked(lock, () -> inTransaction(() -> locked(lock, this::sell)));
      case REENTRANT_TEMPLATE -> call.inTransaction(transaction).run(() -> call.run(this::sell));
      case COOLDOWN -> inTransaction(() -> locked(lock.atLeast(HOUR), this::sell));
      case LATE_COOLDOWN ->
          inTransaction(() -> {
            try (Lease lease = sellUnder(lock)) {
              lease.holdAtLeast(HOUR);
            }
          });
      case TEMPLATE_COOLDOWN ->
          inTransaction(() -> call.atLeast(HOUR).waitFor(ZERO).run(this::sell));
      case PERMIT ->
          inTransaction(() -> {
            locks().semaphore("s").trySetPermits(2);
            locks().semaphore("s").acquire().close();
            sell();
          });
      case TEMPLATE_PERMIT -> {
        other.semaphore("a").trySetPermits(1);
        inTransaction(() -> call.permits(2).run(this::sell));
      }
      case READ_ONLY -> {
        sell();
        transaction.setReadOnly(true);
        inTransaction(() -> locked(lock, () -> {}));
      }
      case ROLLED_BACK -> {
        sell();
        transaction.executeWithoutResult(status -> locked(lock, status::setRollbackOnly));
      }
      case REQUIRES_NEW -> inTransaction(() -> locked(lock, this::sellSeparately));
      case TEMPLATE_REQUIRES_NEW -> inTransaction(() -> call.run(this::sellSeparately));
      case MULTI_REQUIRES_NEW ->
          inTransaction(() ->
              locked(locks().multiLock(List.of(lock, locks().lock("b"))), this::sellSeparately));
      case READ_LOCK ->
          inTransaction(() -> {
            locked(locks().readWriteLock("a").readLock(), () -> {});
            sell();
          });
      case FOR_TRANSACTION -> inTransaction(this::sellUnderAKeptLock);
      case AFTER_COMMIT -> inTransaction(() -> closeAfterCommit(sellUnder(lock)));
      case TEMPLATE -> inTransaction(() -> call.run(this::sell));
      case JOINING_TEMPLATE -> inTransaction(() -> call.inTransaction(transaction).run(this::sell));
      case TEMPLATE_ELAPSED_HOLD ->
          inTransaction(() -> call.atLeast(MOMENT).waitFor(HOUR).run(this::sellSlowly));
      case TEMPLATE_KEPT ->
          inTransaction(() -> call.release(Locked.Release.AFTER_TRANSACTION).run(this::sell));
      case TEMPLATE_CONFIRMED ->
          inTransaction(() -> call.release(Locked.Release.AFTER_METHOD).run(this::sell));
      case ELECTION ->
          inTransaction(() -> {
            try (var election = locks().election("e")) {
              assertThat(election.campaign().isHeld()).isTrue();
              sell();
            }
          });
    }
    assertThat(sales()).isOne();
    assertThat(log.lines()).noneMatch(it -> it.startsWith("WARNING"));
  }

  private static void closeAfterCommit(Lease lease) {
    TransactionSynchronizationManager.registerSynchronization(
        new TransactionSynchronization() {
          @Override
          public int getOrder() {
            return 0;
          }

          @Override
          public void afterCommit() {
            lease.close();
          }
        });
  }
}
