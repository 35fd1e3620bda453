package dev.holdfast.spring.test.app;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.spring.FencedRollbackException;
import dev.holdfast.spring.HoldfastLock;
import dev.holdfast.spring.HoldfastTemplate;
import dev.holdfast.spring.fence.TestTransactions;
import dev.holdfast.spring.test.TestLocks;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.context.annotation.Import;
import org.springframework.test.context.transaction.TestTransaction;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionTemplate;

/**
 * Tests of locked methods that must pass in every kind of Spring test that runs in a transaction
 * and rolls it back. Each subclass selects one kind, such as {@code @DataJpaTest}.
 */
@Import(NoteService.class)
// Needed here, because a subclass's @Transactional does not apply to inherited methods.
@Transactional
public abstract class TransactionalTestContract {

  @Autowired private NoteService service;
  @Autowired private Notes notes;
  @Autowired private LockClient locks;
  @Autowired private HoldfastTemplate holdfast;
  @Autowired private TestTransactions testTransactions;
  @Autowired private PlatformTransactionManager transactions;

  @Test
  void lockedMethod_holdsItsLockInMemory() {
    assertThat(locks.store()).startsWith("memory://test-");

    service.addLocked(() -> assertThat(isHeld()).isTrue());

    assertThat(isHeld()).isFalse();
    assertRollbackUndoes(1);
  }

  @Test
  void fencedMethod_joinsTheTestsTransaction_whoseRollbackUndoesItsWrites() {
    notes.add();

    service.addFenced(() -> {
      assertThat(isHeld()).isTrue();
      assertThat(notes.count()).as("the method sees the test's uncommitted note").isEqualTo(2);
    });
    assertThat(isHeld()).isFalse();
    service.addFenced(() -> {});

    assertRollbackUndoes(3);
  }

  @Test
  void releaseAfterTransaction_keepsTheLockUntilTheTestsRollback() {
    service.addAndKeepLock();
    service.addAndKeepLock();
    assertThat(isHeld()).isTrue();

    assertRollbackUndoes(2);
    assertThat(isHeld()).isFalse();
  }

  @Test
  void fencedLock_joinsTheTestsTransaction_whoseRollbackUndoesItsWrites() {
    notes.add();

    addUnderFencedLock(() -> assertThat(notes.count()).isEqualTo(2));
    addUnderFencedLock(() -> assertThat(isHeld()).isTrue());

    assertRollbackUndoes(3);
    assertThat(isHeld()).isFalse();
  }

  @Test
  @Transactional(propagation = Propagation.NOT_SUPPORTED)
  void fencedLock_withoutTheTestsTransaction_rollsBackAfterALoss() {
    Runnable sale = () -> addUnderFencedLock(() -> TestLocks.revoke(locks, NoteService.LOCK));

    assertThatThrownBy(
            () -> new TransactionTemplate(transactions).executeWithoutResult(status -> sale.run()))
        .isInstanceOf(FencedRollbackException.class);
    assertThat(notes.count()).isZero();
  }

  private void addUnderFencedLock(Runnable check) {
    HoldfastLock lock = holdfast.getLock(NoteService.LOCK).fenced();
    lock.lock();
    try {
      notes.add();
      check.run();
    } finally {
      if (lock.isHeldByCurrentThread()) {
        lock.unlock();
      }
    }
  }

  @Test
  void testTransaction_isRecognizedOnlyOnItsThread_andUntilItEnds() throws Exception {
    assertThat(testTransactions.isActive()).isTrue();
    assertThat(onNewThread(testTransactions::isActive)).isFalse();

    TestTransaction.end();
    assertThat(testTransactions.isActive()).isFalse();

    TestTransaction.start();
    assertThat(testTransactions.isActive()).isTrue();
  }

  @Test
  @Transactional(propagation = Propagation.NOT_SUPPORTED)
  void fencedMethod_insideAnApplicationTransaction_isRefused() {
    assertRefusedInACallersTransaction();
  }

  @Test
  @Transactional(propagation = Propagation.NOT_SUPPORTED)
  void fencedMethod_withoutTheTestsTransaction_rollsBackAfterALoss() {
    assertThatThrownBy(() -> service.addFenced(() -> TestLocks.revoke(locks, NoteService.LOCK)))
        .isInstanceOf(FencedRollbackException.class);
    assertThat(notes.count()).isZero();
  }

  @Test
  void fencedMethod_inTheTransactionOfAThreadThatTheTestStarted_isRefused() throws Exception {
    onNewThread(Executors.callable(this::assertRefusedInACallersTransaction));
  }

  private void assertRefusedInACallersTransaction() {
    assertThatThrownBy(() ->
            new TransactionTemplate(transactions)
                .executeWithoutResult(status -> service.addFenced(() -> {})))
        .hasMessageContainingAll("addFenced", "transaction");
    assertThat(notes.count()).isZero();
    assertThat(isHeld()).isFalse();
  }

  private void assertRollbackUndoes(long added) {
    assertThat(notes.count()).isEqualTo(added);
    TestTransaction.end();
    assertThat(notes.count()).isZero();
  }

  /** Checks with a second client, for which the lock is not reentrant. */
  private boolean isHeld() {
    try (LockClient other = LockClient.connect(locks.store())) {
      Optional<Lease> lease = other.lock(NoteService.LOCK).tryAcquire(Duration.ZERO);
      lease.ifPresent(Lease::close);
      return lease.isEmpty();
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    }
  }

  private static <T> T onNewThread(Callable<T> work) throws Exception {
    FutureTask<T> task = new FutureTask<>(work);
    new Thread(task).start();
    return task.get();
  }
}
