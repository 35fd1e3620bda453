package dev.holdfast.guard.fence;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.holdfast.DistributedLock;
import dev.holdfast.LockNotAcquiredException;
import dev.holdfast.guard.StaleTokenException;
import dev.holdfast.guard.fence.call.FencedTransaction;
import dev.holdfast.guard.jdbc.CommitUnknownException;
import dev.holdfast.guard.jdbc.FencedDatabase;
import dev.holdfast.guard.jdbc.PartlyCommittedException;
import dev.holdfast.guard.jdbc.RolledBackException;
import dev.holdfast.guard.testing.Database;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What a call commits and reports if its work, check or commit fails. */
class FailurePathsTest extends FenceFixture {

  /**
   * A lost connection, conflicts, timeouts, missing privileges and tables, and an unknown error.
   */
  private static List<SQLException> errors() {
    return List.of(
        error("08006", 0),
        error("40001", 1213),
        error("40P01", 0),
        error("55P03", 1205),
        error("57014", 1969),
        error("HYT00", 0),
        error("42501", 1142),
        error("42P01", 0),
        error("42S02", 1146),
        error("HY000", 1100),
        error("58030", 0));
  }

  private static SQLException error(String state, int code) {
    return new SQLException("Injected " + state, state, code);
  }

  private void failOnce(String stepPattern, SQLException error) {
    pool.breakpoint =
        step -> {
          if (step.matches(stepPattern)) {
            pool.breakpoint = CarelessPool.Breakpoint.NONE;
            throw error;
          }
        };
  }

  @ParameterizedTest
  @EnumSource
  void checkThatFails_rollsBack_whateverTheError(Setup setup) throws Exception {
    start(setup);
    List<SQLException> errors = new ArrayList<>(errors());
    errors.add(error("25P02", 0));
    if (setup.product != Database.MARIADB) {
      // Only there does a read-only transaction prove that nothing was written.
      errors.add(error("25006", 0));
    }
    for (SQLException error : errors) {
      assertThatThrownBy(
              () ->
                  transactionalMethod(it -> {
                    deposit(it);
                    failOnce(".*holdfast_(guard|resource).*", error);
                  }),
              "%s",
              error)
          .isInstanceOfAny(
              SQLException.class, LockNotAcquiredException.class, IllegalStateException.class);
      assertThat(finalBalance()).as("%s", error).isZero();
    }
  }

  @Test
  void failedQuestionAboutWrites_doesNotMeanNone() throws Exception {
    start(Setup.POSTGRESQL);
    for (SQLException error : errors()) {
      assertThatThrownBy(
              () ->
                  plain(it -> {
                    execute(it, "SELECT deposit()");
                    failOnce(".*", error);
                  }),
              "%s",
              error)
          .isNotNull();
      method(it -> {
        it.setAutoCommit(false);
        execute(it, "SELECT deposit()");
        failOnce(".*", error);
      });
      assertThat(finalBalance()).as("%s", error).isZero();
    }
  }

  /** Frameworks swallow such exceptions while they reset or close a connection. */
  @ParameterizedTest
  @ValueSource(strings = {"auto-commit", "schema", "SQL", "close"})
  void swallowedFailureOfAnImplicitCheck_failsTheCall(String trigger) throws Exception {
    start(Setup.POSTGRESQL);
    SQLException error = error("58030", 0);

    assertThatThrownBy(() ->
            method(it -> {
              it.setAutoCommit(false);
              deposit(it);
              failOnce(".*holdfast_guard.*", error);
              FencedTransaction.quietly(() -> {
                switch (trigger) {
                  case "auto-commit" -> it.setAutoCommit(true);
                  case "schema" -> it.setSchema("pg_catalog");
                  case "SQL" -> execute(it, "COMMIT");
                  default -> {}
                }
              });
            }))
        .hasCause(error);
    assertThat(finalBalance()).isZero();
  }

  @Test
  void errorOfTheJvm_inTheWorkOrTheCheck_rollsBack() throws Exception {
    start(Setup.H2);
    Error error = new StackOverflowError();

    assertThatThrownBy(() ->
            plain(it -> {
              deposit(it);
              throw error;
            }))
        .isSameAs(error);
    assertThat(finalBalance()).isZero();

    assertThatThrownBy(() ->
            transactionalMethod(it -> {
              deposit(it);
              pool.breakpoint =
                  step -> {
                    pool.breakpoint = CarelessPool.Breakpoint.NONE;
                    throw error;
                  };
            }))
        .isSameAs(error);
    assertThat(finalBalance()).isZero();
  }

  @Test
  void rejectedCall_staysRejected_althoughItsTokenWouldPassAgain() throws Exception {
    start(Setup.H2);

    assertRolledBack(() ->
        plain(it -> {
          deposit(it);
          ledger.supersede(lease);
          assertThatThrownBy(it::commit).isInstanceOf(RolledBackException.class);
          ledger.record(lease, lease.fencingToken());
          assertThatThrownBy(() -> deposit(it)).isInstanceOf(RolledBackException.class);
        }));
  }

  @Test
  void swallowedRejectionAfterACommit_failsTheMethod() throws Exception {
    start(Setup.H2);

    assertThatThrownBy(() ->
            method(it -> {
              deposit(it);
              ledger.supersede(lease);
              FencedTransaction.quietly(() -> deposit(it));
            }))
        .isInstanceOf(PartlyCommittedException.class);
    assertThat(finalBalance()).isOne();
  }

  @Test
  void failedCommit_isUnknown_unlessTheServerHasRefusedIt() throws Exception {
    start(Setup.H2);
    for (String state : Arrays.asList("08006", "57P01", "40003", "HY000", null)) {
      assertThatThrownBy(
              () ->
                  plain(it -> {
                    deposit(it);
                    failOnce("commit", error(state, 0));
                    FencedTransaction.quietly(it::commit);
                  }),
              "%s",
              state)
          .isInstanceOf(CommitUnknownException.class);
    }
    SQLException refusal = error("40001", 0);
    FencedDatabase.Action<RuntimeException> refused =
        it -> {
          deposit(it);
          failOnce("commit", refusal);
        };
    assertThatThrownBy(() -> plain(refused)).isSameAs(refusal);
    assertThat(finalBalance()).isZero();

    assertThatThrownBy(() ->
            plain(it -> {
              deposit(it);
              it.commit();
              refused.run(it);
            }))
        .isInstanceOf(PartlyCommittedException.class);
    assertThat(finalBalance()).isOne();
  }

  /** MariaDB's driver may have replayed the writes in a new session, without their check. */
  @Test
  void failedCommitOnMariadb_leavesNothingOpen() throws Exception {
    start(Setup.MARIADB);
    SQLException error = error("08000", 0);

    assertThatThrownBy(() ->
            transactionalMethod(it -> {
              deposit(it);
              failOnce("commit", error);
            }))
        .isSameAs(error);
    assertThat(finalBalance()).isZero();
  }

  @ParameterizedTest
  @EnumSource(names = {"MARIADB", "MARIADB_LOCK_ROW"})
  void checkedTransaction_isNotReplayedOverASuccessor(Setup setup) throws Exception {
    start(setup);
    pool =
        closeLater(
            new CarelessPool(
                ledger.url.replace("mariadb:", "mariadb:sequential:") + "&transactionReplay=true"));
    long session = pool.session().unwrap(org.mariadb.jdbc.Connection.class).getThreadId();
    beginUnseen();
    pool.breakpoint =
        step -> {
          if (step.equals(Ledger.DEPOSIT)) {
            ledger.admin.execute("KILL " + session);
            // Waits for the row until that session has ended.
            ledger.supersede(lease);
          }
        };

    assertThatThrownBy(() ->
            method(it -> {
              deposit(it);
              pool.commitUnseen();
            }))
        .hasMessageContaining("cannot be replayed");
    assertThat(finalBalance()).isZero();
  }

  @Test
  void timeoutAfterACommit_doesNotClaimThatNothingWasCommitted() throws Exception {
    start(Setup.POSTGRESQL);

    assertThatThrownBy(() ->
            plain(it -> {
              deposit(it);
              it.commit();
              failOnce(".*holdfast_guard.*", error("55P03", 0));
              deposit(it);
            }))
        .isInstanceOf(PartlyCommittedException.class);
    assertThat(finalBalance()).isOne();
  }

  @Test
  void lock_isHeldAtEveryStep_andReleasedHoweverTheCallEnds() throws Exception {
    start(Setup.H2);
    DistributedLock lock = newLock().writeLock();
    for (String failing : List.of("no step", "commit", Ledger.DEPOSIT, "")) {
      List<Boolean> held = new ArrayList<>();
      pool.breakpoint =
          step -> {
            held.add(lock.isLocked());
            if (step.startsWith(failing)) {
              throw error("58030", 0);
            }
          };

      Throwable failure = catchThrowable(() -> database.run(lock, FenceFixture::deposit));

      assertThat(failure == null).isEqualTo(failing.equals("no step"));
      assertThat(held).containsOnly(true);
      assertThat(lock.isLocked()).isFalse();
      assertThat(pool.loans()).isZero();
    }
  }

  @Test
  void commitInABatch_isCheckedAgain_whenTheBatchIsRetried() throws Exception {
    start(Setup.H2);
    SQLException error = error("58030", 0);

    assertThatThrownBy(() ->
            plain(it -> {
              try (Statement statement = it.createStatement()) {
                statement.addBatch(Ledger.DEPOSIT);
                statement.addBatch("COMMIT");
                // A batch is a step without SQL. It fails above the driver, which keeps it.
                failOnce("", error);
                assertThatThrownBy(statement::executeBatch).isSameAs(error);
                it.rollback();
                read(it);
                ledger.supersede(lease);
                statement.executeBatch();
              }
            }))
        .hasRootCauseInstanceOf(StaleTokenException.class);

    assertThat(finalBalance()).isZero();
  }

  @Test
  void uncheckedExceptionOfACommit_leavesItsOutcomeUnknown() throws Exception {
    start(Setup.H2);

    assertThatThrownBy(() ->
            plain(it -> {
              deposit(it);
              pool.breakpoint =
                  step -> {
                    if (step.equals("commit")) {
                      pool.session().commit();
                      throw new IllegalStateException("Injected");
                    }
                  };
            }))
        .isInstanceOf(CommitUnknownException.class);
    assertThat(finalBalance()).isOne();
  }
}
