package dev.holdfast.guard.fence;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.zaxxer.hikari.HikariDataSource;
import dev.holdfast.guard.jdbc.FencedDatabase;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;

/** Unchecked work must not commit if its rollback throws while the session stays alive. */
class FailedRollbackTest extends FenceFixture {

  private void failEveryRollback() {
    pool.breakpoint =
        step -> {
          if (step.equalsIgnoreCase("rollback")) {
            throw new SQLException("Injected", "58030");
          }
        };
  }

  @ParameterizedTest
  @EnumSource(names = {"POSTGRESQL", "MARIADB"})
  void workThatCannotBeRolledBack_isNotLeftToTheNextBorrower(Setup setup) throws Exception {
    start(setup);
    RuntimeException own = new IllegalArgumentException();
    Connection session = pool.session();

    assertThatThrownBy(() ->
            plain(it -> {
              deposit(it);
              failEveryRollback();
              throw own;
            }))
        .isSameAs(own);
    assertThat(session.isClosed()).isTrue();
    assertThat(finalBalance()).isZero();
  }

  @ParameterizedTest
  @EnumSource(names = {"H2", "POSTGRESQL", "MARIADB"})
  void rejectedWriteThatCannotBeRolledBack_isNotCommittedByTurningAutoCommitOn(Setup setup)
      throws Exception {
    start(setup);

    assertRolledBack(() ->
        plain(it -> {
          deposit(it);
          ledger.supersede(lease);
          failEveryRollback();
          it.setAutoCommit(true);
        }));
  }

  @Test
  void rejectedWriteThatNoRollbackReaches_endsItsSession() throws Exception {
    start(Setup.POSTGRESQL);
    // Unwrapping this connection to the interface does not lead to the driver.
    database = FencedDatabase.of(new SingleConnectionDataSource(pool.getConnection(), true));

    assertRolledBack(() ->
        plain(it -> {
          deposit(it);
          ledger.supersede(lease);
          failEveryRollback();
          it.setAutoCommit(true);
        }));
  }

  @Test
  void writeWhoseRollbackHasFailed_doesNotCommitUnchecked() throws Exception {
    start(Setup.POSTGRESQL);

    method(it -> {
      it.setAutoCommit(false);
      deposit(it);
      ledger.supersede(lease);
      failEveryRollback();
      assertThatThrownBy(it::rollback).isInstanceOf(SQLException.class);
      // Spring resets the connection like this, also after a failed rollback.
      it.setAutoCommit(true);
    });

    assertThat(finalBalance()).isZero();
  }

  @Test
  void failedAutoCommitBatch_isNotCommitted_evenIfItsRollbackFails() throws Exception {
    start(Setup.H2);
    for (boolean rollbackFails : List.of(false, true)) {
      method(it -> failBatch(it, rollbackFails));
      assertThat(finalBalance()).isZero();
    }
  }

  private void failBatch(Connection connection, boolean rollbackFails) throws SQLException {
    pool.breakpoint =
        step -> {
          // A batch has no SQL of its own.
          if (rollbackFails && step.isEmpty()) {
            failEveryRollback();
          }
        };
    try (Statement batch = connection.createStatement()) {
      batch.addBatch(Ledger.DEPOSIT);
      batch.addBatch(Ledger.DEPOSIT + " / 0");
      assertThatThrownBy(batch::executeBatch).hasMessageContaining("Division by");
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"H2", "POSTGRESQL", "MARIADB"})
  void ownerThatRefusesRollbacks_canCommitTheCheckedWriteOfAMethodThatThrows(Setup setup)
      throws Exception {
    start(setup);
    beginUnseen();
    try (Connection owners = borrow(pool)) {
      depositAndThrow(owners);
      assertThat(ledger.keepsSuccessorOut(lease)).isTrue();
      pool.commitUnseen();
    }
    assertThat(finalBalance()).isOne();
  }

  @Test
  void uncheckedWriteOfAMethodThatThrows_isDiscarded() throws Exception {
    start(Setup.POSTGRESQL);
    try (Connection connection = borrow(pool)) {
      connection.setAutoCommit(false);
      depositAndThrow(connection);
    }
    assertThat(finalBalance()).isZero();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void pooledWrite_isDiscarded_unlessItsTransactionMayBelongToJta(boolean lentWithAutoCommit)
      throws Exception {
    start(Setup.POSTGRESQL);
    Connection connection = borrow(behindWellKnownPool(lentWithAutoCommit));
    connection.setAutoCommit(false);

    depositAndThrow(connection);

    assertThat(finalBalance()).isEqualTo(lentWithAutoCommit ? 0 : 1);
  }

  @Test
  void pooledAutoCommitBatch_doesNotCommitAfterItsRollbackHasFailed() throws Exception {
    start(Setup.MARIADB);
    Connection connection = borrow(behindWellKnownPool(true));

    call().run(() -> failBatch(connection, /* rollbackFails= */ true));

    assertThat(finalBalance()).isZero();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void pooledWriteOfAPlainCall_doesNotCommitAfterItsRollbackHasFailed(boolean lentWithAutoCommit)
      throws Exception {
    start(Setup.POSTGRESQL);
    database = FencedDatabase.of(behindWellKnownPool(lentWithAutoCommit));

    assertThatThrownBy(() ->
            plain(it -> {
              deposit(it);
              failEveryRollback();
              assertThatThrownBy(it::rollback).hasStackTraceContaining("Injected");
              it.setAutoCommit(true);
            }))
        .isInstanceOf(SQLException.class);
    assertThat(finalBalance()).isZero();
  }

  private HikariDataSource behindWellKnownPool(boolean autoCommit) throws SQLException {
    HikariDataSource hikari = wellKnownPool();
    hikari.setDataSource(new SingleConnectionDataSource(pool.getConnection(), false));
    hikari.setAutoCommit(autoCommit);
    return hikari;
  }

  private void depositAndThrow(Connection staysOpen) {
    RuntimeException own = new IllegalArgumentException();
    assertThatThrownBy(() ->
            call()
                .run(() -> {
                  deposit(staysOpen);
                  failEveryRollback();
                  throw own;
                }))
        .isSameAs(own);
  }

  @Test
  void ownerThatRefusesRollbacks_keepsItsSession_ifTheLeaseEndsAfterTheLastCommit()
      throws Exception {
    start(Setup.POSTGRESQL);
    beginUnseen();
    try (Connection owners = borrow(new SingleConnectionDataSource(pool.getConnection(), true))) {
      call()
          .run(() -> {
            deposit(owners);
            owners.commit();
            read(owners);
            failEveryRollback();
            lease.close();
          });
      assertThat(read(owners)).isOne();
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void uncheckedExceptionOfARollback_leavesNothingToCommit(boolean afterRejection)
      throws Exception {
    start(Setup.POSTGRESQL);
    Connection opaque =
        closeLater(borrow(new SingleConnectionDataSource(pool.getConnection(), true)));
    opaque.setAutoCommit(false);
    call().join(opaque, () -> deposit(opaque));
    ledger.supersede(lease);
    pool.breakpoint =
        step -> {
          if (step.equalsIgnoreCase("rollback")) {
            throw new IllegalStateException("Injected");
          }
        };

    assertThatThrownBy(afterRejection ? opaque::commit : opaque::rollback)
        .isInstanceOf(RuntimeException.class);
    assertThat(finalBalance()).isZero();
  }
}
