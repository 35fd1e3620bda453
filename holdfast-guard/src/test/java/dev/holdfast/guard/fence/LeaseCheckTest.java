package dev.holdfast.guard.fence;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.Lease;
import dev.holdfast.LockLostException;
import dev.holdfast.guard.jdbc.FencedDatabase;
import dev.holdfast.guard.jdbc.PartlyCommittedException;
import dev.holdfast.guard.jdbc.RolledBackException;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;

/** A commit needs every lease of its call, both in the client and in the database's rows. */
class LeaseCheckTest extends FenceFixture {

  private void endLeaseDuringNextCheck(Lease ending) {
    pool.breakpoint =
        step -> {
          if (step.contains("holdfast_guard")) {
            ending.close();
          }
        };
  }

  /** The successor may have read without recording a token yet. */
  @Test
  void leaseThatEndsWhileTheCheckWaits_doesNotCommit() throws Exception {
    start(Setup.H2);

    assertRolledBack(() ->
        plain(it -> {
          deposit(it);
          endLeaseDuringNextCheck(lease);
        }));
  }

  @Test
  void leaseThatEndsAfterAnEarlyCheck_doesNotCommit() throws Exception {
    start(Setup.POSTGRESQL);

    assertRolledBack(() ->
        plain(it -> {
          deposit(it);
          it.setSchema("pg_catalog");
          lease.close();
        }));
  }

  @Test
  void endedLease_runsNoFurtherStatement_andFailsACallWithoutOne() throws Exception {
    start(Setup.H2);
    FencedDatabase.Action<RuntimeException> cannotRead =
        it -> assertThatThrownBy(() -> read(it)).isInstanceOf(RolledBackException.class);

    endLeaseDuringNextCheck(lease);
    assertRolledBack(() -> plain(cannotRead));
    assertRolledBack(() ->
        plain(it -> {
          throw new AssertionError("The work has started");
        }));
    nextHolder();
    assertRolledBack(() ->
        plain(it -> {
          read(it);
          lease.close();
          cannotRead.run(it);
        }));
    nextHolder();
    assertRolledBack(() -> plain(it -> lease.close()));
  }

  @ParameterizedTest
  @EnumSource(names = {"POSTGRESQL", "MARIADB", "POSTGRESQL_LOCK_ROW"})
  void anyStaleMemberOfAMultiLock_rejectsTheCommit(Setup setup) throws Exception {
    start(setup);
    for (int stale : List.of(0, 1, 2)) {
      lease =
          acquire(
              ledger.locks.multiLock(
                  newLock().writeLock(), newLock().writeLock(), newLock().writeLock()));

      assertRolledBack(() ->
          plain(it -> {
            deposit(it);
            ledger.supersede(lease.members().get(stale));
          }));
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void nestedCall_needsTheOuterLeaseToo(boolean clientKnows) throws Exception {
    start(Setup.H2);
    Lease inner = acquire(newLock().writeLock());

    assertRolledBack(() ->
        plain(outer -> {
          database.run(inner, FenceFixture::read);
          database.run(
              inner,
              it -> {
                deposit(it);
                lose(lease, clientKnows);
              });
        }));
  }

  @Test
  void commitOfANestedCall_countsForTheOuterOne() throws Exception {
    start(Setup.H2);
    Lease inner = acquire(newLock().writeLock());

    assertThatThrownBy(() ->
            plain(outer -> {
              database.run(inner, FenceFixture::deposit);
              ledger.supersede(lease);
              deposit(outer);
            }))
        .isInstanceOf(PartlyCommittedException.class);
    assertThat(finalBalance()).isOne();
  }

  @ParameterizedTest
  @CsvSource({
    "H2, 0, true",
    "POSTGRESQL, 0, false",
    "POSTGRESQL, 1, false",
    "POSTGRESQL_LOCK_ROW, 0, false",
    "POSTGRESQL_LOCK_ROW, 1, false"
  })
  void callersCommit_needsTheLeaseOfEachMethodThatHasJoined(
      Setup setup, int lost, boolean clientKnows) throws Exception {
    start(setup);
    Lease second = acquire(newLock().writeLock());
    try (Connection callers = borrow(pool)) {
      callers.setAutoCommit(false);
      FrameworkCall first = call();
      first.join(callers, () -> deposit(callers));
      new FrameworkCall(second, maxWait, fencer, clock, first)
          .join(callers, () -> deposit(callers));
      lose(List.of(lease, second).get(lost), clientKnows);

      assertRolledBack(callers::commit);
    }
  }

  private void lose(Lease lost, boolean clientKnows) {
    if (clientKnows) {
      lost.close();
    } else {
      ledger.supersede(lost);
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"H2", "POSTGRESQL", "MARIADB"})
  void reader_storesNoToken_butKeepsWritersOutOfItsCommit(Setup setup) throws Exception {
    start(setup);
    lease = acquire(newLock().readLock());
    List<Boolean> keptOut = new ArrayList<>();

    plain(it -> {
      deposit(it);
      pool.breakpoint =
          step -> {
            if (step.equals("commit")) {
              keptOut.add(ledger.keepsSuccessorOut(lease));
            }
          };
    });
    assertThat(keptOut).containsExactly(true);
    assertThat(ledger.token(lease)).isOne();

    assertThatThrownBy(() ->
            plain(it -> {
              read(it);
              deposit(it);
              ledger.supersede(lease);
            }))
        .isInstanceOf(RolledBackException.class);
    assertThat(finalBalance()).isOne();
  }

  @ParameterizedTest
  @EnumSource(names = {"POSTGRESQL_LOCK_ROW", "MARIADB_LOCK_ROW", "POSTGRESQL_BOTH_ROWS"})
  void lockRowWithoutTheGrant_rejectsCommitsAndReads(Setup setup) throws Exception {
    start(setup);
    for (Consumer<Lease> loss :
        List.<Consumer<Lease>>of(ledger::supersedeInLockRow, ledger::deleteLockRow)) {
      assertRolledBack(() ->
          plain(it -> {
            deposit(it);
            loss.accept(lease);
          }));
      assertRolledBack(() -> plain(FenceFixture::read));
      beginUnseen("UPDATE account SET id = 1");
      assertRolledBack(() -> method(FenceFixture::deposit));
      nextHolder();
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"POSTGRESQL", "POSTGRESQL_LOCK_ROW", "MARIADB", "MARIADB_LOCK_ROW"})
  void successorThatTheSnapshotHides_rejectsTheCommit(Setup setup) throws Exception {
    start(setup);

    assertRolledBack(() ->
        plain(it -> {
          it.setTransactionIsolation(Connection.TRANSACTION_REPEATABLE_READ);
          read(it);
          ledger.supersede(lease);
          deposit(it);
        }));
  }

  @Test
  void queryThatOnlyLooksHarmless_isCheckedOnMariadb() throws Exception {
    start(Setup.MARIADB);

    assertRolledBack(() ->
        plain(it -> {
          execute(it, "SELECT * FROM depositing");
          ledger.supersede(lease);
        }));
  }

  @Test
  void directConnection_isCheckedLikeAnyOther() throws Exception {
    start(Setup.MARIADB);
    database = FencedDatabase.of(wellKnownPool());
    plain(FenceFixture::deposit);
    nextHolder();

    assertRolledBack(() ->
        plain(it -> {
          deposit(it);
          assertThat(ledger.token(lease)).isEqualTo(lease.fencingToken());
          ledger.supersede(lease);
        }));
  }

  @ParameterizedTest
  @EnumSource(names = {"POSTGRESQL_LOCK_ROW", "MARIADB_LOCK_ROW"})
  void guardTableThatAppearsBesideTheLockRows_isNotBypassed(Setup setup) throws Exception {
    startAlone(setup);

    assertRetryable(
        "was created",
        () ->
            plain(it -> {
              deposit(it);
              ledger.createGuardTable();
            }));
    assertThat(finalBalance()).isZero();

    plain(FenceFixture::read);
    assertThat(ledger.token(lease)).isEqualTo(lease.fencingToken());
  }

  @Test
  void writeThatAnEndedLeaseCannotCommit_isNotDroppedSilently() throws Exception {
    start(Setup.H2);

    assertThatThrownBy(() ->
            plain(it -> {
              deposit(it);
              it.commit();
              deposit(it);
              lease.close();
              it.setAutoCommit(true);
            }))
        .isInstanceOf(PartlyCommittedException.class);
    assertThat(finalBalance()).isOne();
  }

  @Test
  void guardRowThatHasDisappeared_isStoredAgainByTheCommit() throws Exception {
    start(Setup.MARIADB);

    plain(it -> {
      deposit(it);
      ledger.admin.update("DELETE FROM holdfast_guard");
    });

    assertThat(ledger.token(lease)).isEqualTo(lease.fencingToken());
  }

  /** Otherwise a holder that pauses after its check would keep the lock's row forever. */
  @Test
  void transactionThatWillLockTheLocksRow_getsTheSessionTtlAsItsIdleTimeout() throws Exception {
    start(Setup.POSTGRESQL_LOCK_ROW);
    JdbcTemplate session = new JdbcTemplate(new SingleConnectionDataSource(pool.session(), true));
    FencedDatabase.Action<RuntimeException> work =
        it -> {
          deposit(it);
          assertThat(
                  session.queryForObject("SHOW idle_in_transaction_session_timeout", String.class))
              .isEqualTo("30min");
        };

    plain(work);
    transactionalMethod(work);
  }

  @Test
  void rejectedCommit_alsoRollsBackATransactionThatAWrapperBegan() throws Exception {
    start(Setup.POSTGRESQL);
    beginUnseen("UPDATE account SET id = 1");

    assertThatThrownBy(() ->
            method(it -> {
              deposit(it);
              lease.close();
              it.commit();
            }))
        .hasCauseInstanceOf(LockLostException.class);
    assertThat(finalBalance()).isZero();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void staleHolder_neitherInsertsNorDeletesThroughAResultSet(boolean deletes) throws Exception {
    startAlone(Setup.POSTGRESQL);

    assertRolledBack(() ->
        method(it -> {
          try (Statement statement =
                  it.createStatement(ResultSet.TYPE_FORWARD_ONLY, ResultSet.CONCUR_UPDATABLE);
              ResultSet row = statement.executeQuery("SELECT * FROM account")) {
            row.next();
            ledger.supersede(lease);
            if (deletes) {
              row.deleteRow();
            } else {
              row.moveToInsertRow();
              row.updateInt("id", 2);
              row.insertRow();
            }
          }
        }));

    assertThat(ledger.admin.queryForList("SELECT id FROM account", Integer.class))
        .containsExactly(1);
  }
}
