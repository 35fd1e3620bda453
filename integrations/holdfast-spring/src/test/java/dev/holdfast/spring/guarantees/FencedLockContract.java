package dev.holdfast.spring.guarantees;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.springframework.transaction.TransactionDefinition.ISOLATION_DEFAULT;
import static org.springframework.transaction.TransactionDefinition.ISOLATION_REPEATABLE_READ;

import dev.holdfast.LockLostException;
import dev.holdfast.guard.jdbc.JdbcGuard;
import dev.holdfast.spring.FencedRollbackException;
import dev.holdfast.spring.HoldfastLock;
import dev.holdfast.spring.LockedDeclarationException;
import dev.holdfast.spring.PartialCommitException;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.support.TransactionTemplate;

/** Every transaction that is open under a fenced lock commits only if that lock is still held. */
abstract class FencedLockContract extends FencedLockFixture {
  final Runnable deposit = this::deposit;

  /** The ways to combine a lock with one transaction, which runs {@code disturbance} last. */
  private Runnable shape(String shape, Runnable disturbance) {
    Runnable work = steps(deposit, disturbance);
    Runnable unlock = this::unlockEvenIfLost;
    return switch (shape) {
      case "around" -> under("a", transaction(work));
      case "inside" -> transaction(under("a", work));
      case "after the unlock" -> transaction(under("a", deposit), disturbance);
      case "locked before" -> steps(locking("a"), transaction(deposit, unlock, disturbance));
      case "unlocked first" -> steps(locking("a"), transaction(unlock, work));
      case "unlocked in an inner transaction" ->
          steps(locking("a"), transaction(deposit, transaction(unlock), disturbance));
      case "unlocked in a callback" -> transaction(locking("a"), afterCompletion(unlock), work);
      case "inner transaction" -> transaction(under("a", transaction(work)));
      case "locked again" -> transaction(under("a", this::read), under("b"), under("a", work));
      case "fair" -> under(holdfast.getFairLock("a").fenced(), transaction(work));
      case "multi" -> under(multi(List.of("b", "a")).fenced(), transaction(work));
      case "multi of a fenced" ->
          transaction(under(holdfast.getMultiLock(get("a"), fenced("b")), work));
      case "in a plain hold" -> under(get("a"), under("a", transaction(work)));
      case "after a plain reentry" -> under("a", under(get("a")), transaction(work));
      case "around a fenced call" -> under("a", () -> lock("b").fenced().run(transaction(work)));
      case "around its own call" -> under("a", () -> lock("a").fenced().run(transaction(work)));
      case "in a fenced call" -> () -> lock("b").fenced().run(under("a", transaction(work)));
      case "unlocked in a fenced call" ->
          steps(locking("a"), () -> lock("b").fenced().run(steps(unlock, transaction(work))));
      case "unlocked in its own call" ->
          steps(locking("a"), () -> lock("a").fenced().run(steps(unlock, transaction(work))));
      case "outlives a fenced call" -> outliving(it -> lock("b").fenced().run(it), work);
      case "outlives its own call" -> outliving(it -> lock("a").fenced().run(it), work);
      case "outlives a transaction" -> outliving(it -> transaction(under("b"), it).run(), work);
      case "outlives another hold" -> outliving(it -> under("b", it).run(), work);
      default -> throw new AssertionError(shape);
    };
  }

  private void unlockEvenIfLost() {
    try {
      get("a").unlock();
    } catch (LockLostException expected) {
      // The transaction's own exception is the subject.
    }
  }

  private Runnable outliving(Consumer<Runnable> scope, Runnable work) {
    return () -> {
      scope.accept(locking("a"));
      try {
        steps(free("b"), transaction(work)).run();
      } finally {
        unlockEvenIfLost();
      }
    };
  }

  static List<String> shapes() {
    return List.of(
        "around",
        "inside",
        "after the unlock",
        "locked before",
        "unlocked first",
        "unlocked in an inner transaction",
        "unlocked in a callback",
        "inner transaction",
        "locked again",
        "fair",
        "multi",
        "multi of a fenced",
        "in a plain hold",
        "after a plain reentry",
        "around a fenced call",
        "around its own call",
        "in a fenced call",
        "unlocked in a fenced call",
        "unlocked in its own call",
        "outlives a fenced call",
        "outlives its own call",
        "outlives a transaction",
        "outlives another hold");
  }

  @ParameterizedTest
  @MethodSource("shapes")
  void holder_commits_andRecordsItsToken(String shape) {
    AtomicLong token = new AtomicLong();

    assertStores(1, shape(shape, () -> token.set(token("a").orElseThrow())));

    OptionalLong accepted =
        outside.execute((Connection it) -> JdbcGuard.create().acceptedToken(it, "a"));
    assertThat(accepted).hasValue(token.get());
  }

  @ParameterizedTest
  @MethodSource("shapes")
  void knownLoss_rollsBack(String shape) {
    assertStores(
        0,
        () ->
            assertThatThrownBy(shape(shape, losing("a"))::run)
                .isInstanceOfAny(FencedRollbackException.class, LockLostException.class));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "around",
        "inside",
        "after the unlock",
        "locked before",
        "unlocked first",
        "multi",
        "around a fenced call",
        "outlives a transaction"
      })
  void laterToken_rollsBack_althoughTheLossIsUnknown(String shape) {
    assertRolledBack(shape(shape, overtaking("a")));
  }

  @Test
  void withoutFenced_aLostLockAroundTheTransactionRollsItBack() {
    Runnable work = under(get("a"), transaction(deposit, losing("a")));

    assertStores(0, () -> assertThatThrownBy(work::run).isInstanceOf(LockLostException.class));
  }

  @Test
  void staleToken_doesNotRead() {
    overtaking("a").run();

    assertRolledBack(under("a", transaction(this::read, LockFixture::mustNotRun)));
    assertRolledBack(transaction(under("a", this::read, LockFixture::mustNotRun)));
    assertRolledBack(under("a", this::read, LockFixture::mustNotRun));
  }

  @Test
  void lostReadLock_commitsNothing() {
    HoldfastLock reader = holdfast.getReadWriteLock("a").readLock().fenced();

    assertStores(1, under(reader, transaction(deposit)));
    assertRolledBack(
        under(reader, transaction(deposit, () -> lose(reader.currentLease().orElseThrow()))));
  }

  @Test
  void downgradedWriter_staysFenced() {
    HoldfastLock reader = holdfast.getReadWriteLock("a").readLock().fenced();

    steps(locking("a"), reader::lock, unlocking("a"), overtaking("a")).run();

    assertRolledBack(transaction(deposit));
    reader.unlock();
  }

  @Test
  void statementOutsideATransaction_isFenced() {
    assertStores(1, under("a", this::depositWithSql));
    assertRolledBack(under("a", losing("a"), this::depositWithSql));
    assertRolledBack(
        under("a", transaction(withoutTransaction(overtaking("a"), this::depositWithSql))));
  }

  @Test
  void lossAfterACommit_isPartial_alsoIfTheEnclosingHoldHasEnded() {
    Runnable partial = failing(PartialCommitException.class, transaction(deposit));

    assertStores(1, under("a", transaction(deposit), losing("a"), partial));
    assertStores(
        1, locking("b"), under("a", transaction(deposit), unlocking("b"), losing("a"), partial));
  }

  @Test
  void unlockOfALostLock_saysWhetherAStatementWasCommitted() {
    steps(locking("a"), losing("a")).run();
    assertThatThrownBy(unlocking("a")::run)
        .isInstanceOf(LockLostException.class)
        .hasMessageNotContaining("committed");

    steps(locking("a"), this::depositWithSql, losing("a")).run();
    assertThatThrownBy(unlocking("a")::run)
        .isInstanceOf(LockLostException.class)
        .hasMessageContaining("may have been committed");
  }

  @Test
  void rejection_lastsUntilTheUnlock_alsoIfTheEnclosingHoldHasEnded() {
    Runnable rejected = failing(FencedRollbackException.class, transaction(deposit));
    Runnable prune = () -> outside.update("DELETE FROM " + JdbcGuard.create().table());

    assertStores(
        0, locking("b"), under("a", overtaking("a"), rejected, prune, unlocking("b"), rejected));
  }

  @Test
  void failedRollback_reportsTheLoss() {
    Runnable broken = () -> interceptions.failNext("rollback", new SQLException("closed", "08006"));

    assertRolledBack(
        under("a", transaction(this::read, losing("a"), broken, this::depositWithSql)));
  }

  @Test
  void workAfterTheUnlock_doesNotNeedTheLock() {
    Runnable later = steps(free("a"), transaction(deposit));

    assertStores(2, locking("a"), transaction(deposit, unlocking("a"), afterCompletion(later)));
    assertStores(2, transaction(under("a", deposit), afterCompletion(later)));
    assertStores(1, transaction(under("a"), transaction(overtaking("a"), deposit)));
  }

  @Test
  void commitCallback_isFenced_afterTheUnlock() {
    Runnable late = afterCommit(steps(losing("a"), transaction(deposit)));
    Runnable timely = afterCommit(transaction(deposit));

    assertStores(1, failing(PartialCommitException.class, transaction(under("a", deposit), late)));
    assertStores(
        1,
        locking("a"),
        failing(PartialCommitException.class, transaction(deposit, unlocking("a"), late)));
    assertStores(3, transaction(under("a", deposit), under("b"), timely, timely));
  }

  @Test
  void fencedCall_inAFencedCommitCallback_doesNotJoinTheCompletedTransaction() {
    Runnable call = () -> lock("a").fenced().run(LockFixture::mustNotRun);

    failing(LockedDeclarationException.class, transaction(under("a"), afterCommit(call))).run();
  }

  @Test
  void lockInACommitCallback_fencesItsOwnTransaction() {
    assertStores(2, transaction(deposit, afterCommit(under("a", transaction(deposit)))));
    assertRolledBack(transaction(afterCommit(under("a", transaction(deposit, overtaking("a"))))));
  }

  /** A transaction that has queried, and that no fenced lock can join. */
  Runnable unjoinable(boolean readOnly, Runnable... steps) {
    TransactionTemplate caller = template(Propagation.REQUIRED);
    caller.setReadOnly(readOnly);
    caller.setIsolationLevel(readOnly ? ISOLATION_DEFAULT : ISOLATION_REPEATABLE_READ);
    return () -> caller.executeWithoutResult(_ -> steps(this::read, steps(steps)).run());
  }

  @Test
  void workOnAnOldSnapshot_isRefused() {
    Runnable query = () -> jdbc.queryForObject(BALANCE, Integer.class);
    Runnable swallowed =
        () -> {
          var _ = catchThrowable(under("a", deposit)::run);
        };

    for (Runnable work :
        List.of(deposit, query, steps(deposit, transaction()), steps(transaction(), deposit))) {
      assertThatThrownBy(unjoinable(false, under("a", work))::run)
          .isInstanceOf(LockedDeclarationException.class)
          .hasMessageContaining("READ_COMMITTED");
    }
    failing(LockedDeclarationException.class, unjoinable(true, under("a", query))).run();
    var _ = catchThrowable(unjoinable(false, swallowed)::run);
    failing(LockedDeclarationException.class, steps(unjoinable(false, locking("a"), deposit)))
        .run();
    get("a").unlock();

    assertThat(committed()).isZero();
    assertStores(1, transaction(this::read, under("a", deposit)));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void callerThatDoesNoWorkUnderTheLock_isNotRefused(boolean readOnly) {
    Runnable aspect = under("a", transaction(deposit));
    Runnable query = () -> jdbc.queryForObject(BALANCE, Integer.class);

    assertStores(2, unjoinable(readOnly, aspect, query, aspect, query));
    assertRolledBack(unjoinable(readOnly, under("a", transaction(deposit, overtaking("a")))));
  }

  @Test
  void callersSuspendedTransaction_isNotRefused_ifItDoesNoWorkUnderTheLock() {
    Runnable work =
        steps(transaction(locking("a")), transaction(deposit), transaction(unlocking("a")));

    assertStores(2, transaction(work, deposit));
  }

  @ParameterizedTest
  @ValueSource(strings = {"REQUIRES_NEW", "NOT_SUPPORTED"})
  void callersSuspendedTransaction_isRefused_ifItResumesUnderTheLock(Propagation propagation) {
    UnaryOperator<Runnable> helper =
        work -> () -> template(propagation).executeWithoutResult(it -> work.run());
    Runnable caller =
        () -> {
          read();
          helper.apply(locking("a")).run();
          try {
            deposit();
          } finally {
            helper.apply(unlocking("a")).run();
          }
        };

    assertThatThrownBy(transaction(caller)::run)
        .isInstanceOf(LockedDeclarationException.class)
        .hasMessageContaining("suspended");
    assertThat(committed()).isZero();
    assertStores(2, transaction(helper.apply(under("a", transaction(deposit))), deposit));
    assertStores(1, helper.apply(locking("a")), transaction(deposit), helper.apply(unlocking("a")));
  }
}
