package dev.holdfast.guard.fence;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.guard.jdbc.PartlyCommittedException;
import dev.holdfast.jdbc.JdbcFence;
import dev.holdfast.sql.SqlDialect;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The less common forms of a check's SQL must protect as much as the usual one. */
class CheckStatementsTest extends FenceFixture {

  /** As an SQL firewall does. The fence then sends plain statements. */
  private static void refuseBatch(String step) throws SQLException {
    if (step.contains("; ")) {
      throw new SQLException("Only one statement is allowed", "42601");
    }
  }

  private void assertCommitKeepsSuccessorsOut(CarelessPool.Breakpoint wrapper) throws SQLException {
    List<Lease> locked = new ArrayList<>();
    pool.breakpoint =
        step -> {
          wrapper.before(step);
          if (step.equals("commit")) {
            locked.clear();
            lease.members().stream().filter(ledger::keepsSuccessorOut).forEach(locked::add);
          }
        };
    plain(FenceFixture::deposit);
    assertThat(locked).isNotEmpty().containsExactlyElementsOf(lease.members());
  }

  @ParameterizedTest
  @EnumSource(names = {"POSTGRESQL_LOCK_ROW", "MARIADB_LOCK_ROW"})
  void checkWithoutBatches_locksTheLocksRow(Setup setup) throws Exception {
    start(setup);

    assertCommitKeepsSuccessorsOut(CheckStatementsTest::refuseBatch);
  }

  @Test
  void checkThatTakesSeveralRoundTrips_locksEveryRow() throws Exception {
    start(Setup.POSTGRESQL_LOCK_ROW);
    lease =
        acquire(
            ledger.locks.multiLock(
                Stream.generate(() -> newLock().writeLock())
                    .limit(66)
                    .toArray(DistributedLock[]::new)));

    assertCommitKeepsSuccessorsOut(CarelessPool.Breakpoint.NONE);
  }

  @ParameterizedTest
  @EnumSource(names = {"H2", "POSTGRESQL", "MARIADB"})
  void token_isCommittedBeforeTheFirstRead_althoughAWrapperIgnoresCommits(Setup setup)
      throws Exception {
    start(setup);
    beginUnseen();
    pool.breakpoint = CheckStatementsTest::refuseBatch;
    pool.ignoredMethod = "commit";

    method(it -> {
      read(it);
      assertThat(ledger.token(lease)).isEqualTo(lease.fencingToken());
    });
  }

  @Test
  void grantOfAnotherRequestWithTheSameNumber_rejectsTheCommit() throws Exception {
    start(Setup.MARIADB_LOCK_ROW);

    assertRolledBack(() ->
        plain(it -> {
          deposit(it);
          ledger.giveGrantToAnotherRequest(lease);
        }));
  }

  @Test
  void checkWhoseSavepointIsGone_stillReadsTheLocksRow() throws Exception {
    start(Setup.MARIADB_LOCK_ROW);

    assertThatThrownBy(() ->
            plain(it -> {
              deposit(it);
              pool.commitUnseen();
              deposit(it);
              ledger.supersede(lease);
            }))
        .isInstanceOf(PartlyCommittedException.class);
    assertThat(finalBalance()).isOne();
  }

  /** InnoDB's locking read shows the grant, although the transaction's other reads are older. */
  @Test
  void snapshotOlderThanTheGrant_failsALockingCheck() throws Exception {
    start(Setup.MARIADB_LOCK_ROW);
    beginUnseen(Ledger.BALANCE);
    nextHolder();

    try (JdbcFence fence = JdbcFence.begin(pool.session(), lease)) {
      assertThatThrownBy(fence::commit)
          .hasMessageContaining("Begin the transaction after acquiring");
    }
  }

  private static OptionalLong countWrites(Connection session) throws SQLException {
    return SqlDialect.of(session).countWrites(session);
  }

  /** A transaction whose count is unchanged may commit without a check. */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "INSERT INTO account VALUES (2, 0)",
        "INSERT INTO account SELECT 2, 0",
        "REPLACE INTO account VALUES (1, 1)",
        "REPLACE INTO account SELECT 1, 1",
        "UPDATE account a JOIN account b USING (id) SET a.balance = 1",
        "DELETE FROM account",
        "DELETE a FROM account a JOIN account b USING (id)",
        "SELECT deposit()"
      })
  void countOfWrites_includesEachKind(String write) throws Exception {
    start(Setup.MARIADB);
    OptionalLong before = countWrites(pool.session());

    beginUnseen(write);

    assertThat(countWrites(pool.session())).isPresent().isNotEqualTo(before);
  }

  @Test
  void countOfWrites_isUnknownIfTheSessionLimitsItsResults() throws Exception {
    start(Setup.MARIADB);
    Connection session = pool.session();
    execute(session, "SET sql_select_limit = 1");

    assertThat(countWrites(session)).isEmpty();
  }
}
