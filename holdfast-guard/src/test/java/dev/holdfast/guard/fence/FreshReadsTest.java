package dev.holdfast.guard.fence;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.guard.fence.call.FencedTransaction;
import dev.holdfast.guard.jdbc.FencedDatabase;
import dev.holdfast.guard.jdbc.JdbcGuard;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** An earlier holder cannot change what a call has read, unless that call then fails. */
class FreshReadsTest extends FenceFixture {

  private static final String SETTING = "SET LOCAL app.tenant = 1";
  private static final String SNAPSHOT = "SET TRANSACTION ISOLATION LEVEL REPEATABLE READ";

  private void readBehindTheToken(Connection connection) throws SQLException {
    read(connection);
    assertThat(ledger.token(lease)).isEqualTo(lease.fencingToken());
  }

  @ParameterizedTest
  @CsvSource({
    "H2, true",
    "POSTGRESQL, true",
    "POSTGRESQL, false",
    "MARIADB, true",
    "MARIADB, false"
  })
  void noReadPrecedesTheCommitOfItsToken_whicheverStepFails(Setup setup, boolean firstCall)
      throws Exception {
    start(setup);
    plain(this::readBehindTheToken);
    for (String state : List.of("58030", "40001")) {
      AtomicInteger stepsLeft = new AtomicInteger(-1);
      for (int index = 0; stepsLeft.get() < 0; index++) {
        nextHolder();
        if (firstCall) {
          forgetHints();
        }
        stepsLeft.set(index);
        pool.breakpoint =
            step -> {
              if (stepsLeft.getAndDecrement() == 0) {
                throw new SQLException("Injected", state);
              }
            };
        try {
          plain(it -> {
            // A failed attempt must not count as the proof for the next.
            FencedTransaction.quietly(() -> readBehindTheToken(it));
            readBehindTheToken(it);
          });
        } catch (SQLException failure) {
          assertThat(failure.getMessage()).isEqualTo("Injected");
        }
        pool.commitLeftovers();
      }
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"POSTGRESQL", "MARIADB"})
  void readOnlyTransaction_recordsItsTokenToo(Setup setup) throws Exception {
    start(setup);
    database = FencedDatabase.of(wellKnownPool());
    for (int call = 0; call < 2; call++) {
      nextHolder();
      plain(it -> {
        it.setReadOnly(true);
        readBehindTheToken(it);
      });
    }
  }

  @Test
  void predecessorThatIsStillCommitting_keepsTheCallFromReading() throws Exception {
    start(Setup.POSTGRESQL);
    method(FenceFixture::read);
    nextHolder();
    maxWait = Duration.ofMillis(10);
    try (Connection predecessor = DriverManager.getConnection(ledger.url)) {
      predecessor.setAutoCommit(false);
      JdbcGuard.create().check(predecessor, lease.name(), 1);

      assertRetryable("has locked its row", () -> method(FenceFixture::read));
      forgetHints();
      assertRetryable("has locked its row", () -> method(FenceFixture::read));
      beginUnseen(SETTING);
      assertRetryable("has locked its row", () -> transactionalMethod(FenceFixture::read));
      beginUnseen(SETTING, "SET TRANSACTION READ ONLY");
      assertRetryable("has locked its row", () -> transactionalMethod(FenceFixture::read));
    }
  }

  @Test
  void tokenThatIsNeverStored_failsTheCall() throws Exception {
    startAlone(Setup.POSTGRESQL);
    plain(FenceFixture::read);
    nextHolder();
    ledger.admin.execute(
        "CREATE FUNCTION skip() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NULL; END'");
    ledger.admin.execute(
        "CREATE TRIGGER skip BEFORE UPDATE ON holdfast_guard FOR EACH ROW EXECUTE FUNCTION skip()");

    assertRetryable("was not stored", () -> plain(FenceFixture::read));
    beginUnseen("UPDATE account SET id = 1");
    assertRetryable("was not stored", () -> method(FenceFixture::read));
  }

  @Test
  void columnThatWouldRoundTheToken_failsTheCall() throws Exception {
    startAlone(Setup.H2);
    ledger.admin.execute("ALTER TABLE holdfast_guard ALTER token SET DATA TYPE REAL");
    ledger.locks.raiseTokens(1L << 60);
    nextHolder();

    assertThatThrownBy(() -> plain(FenceFixture::read)).hasMessageContaining("make it BIGINT");
    beginUnseen("UPDATE account SET id = 1");
    assertThatThrownBy(() -> method(FenceFixture::read)).hasStackTraceContaining("make it BIGINT");
  }

  @ParameterizedTest
  @EnumSource(names = {"POSTGRESQL", "MARIADB"})
  void snapshotOfQueriesBeforeTheMethod_isEnded(Setup setup) throws Exception {
    start(setup);
    try (Connection early = borrow(pool)) {
      early.setTransactionIsolation(Connection.TRANSACTION_REPEATABLE_READ);
      early.setAutoCommit(false);
      read(early);
      ledger.depositAsPredecessor(lease);

      call().run(() -> assertThat(read(early)).isOne());
    }
  }

  /** The predecessor's token is already stored, so only the row's counter shows its commit. */
  @Test
  void wrappersSnapshotThatMissesACommit_failsTheCall() throws Exception {
    start(Setup.MARIADB);
    FencedDatabase predecessor = FencedDatabase.of(wellKnownPool());
    predecessor.run(
        lease,
        it -> {
          deposit(it);
          beginUnseen(Ledger.BALANCE);
        });
    lease.close();
    lease = ledger.locks.lock(lease.name()).acquire();

    assertRetryable("since its snapshot", () -> method(FenceFixture::read));
  }

  @Test
  void snapshotThatLacksTheGrant_isRefused() throws Exception {
    start(Setup.MARIADB_LOCK_ROW);
    beginUnseen(Ledger.BALANCE);
    nextHolder();

    assertRefused("snapshot lacks the lock", () -> method(FenceFixture::read));
  }

  @Test
  void keptSnapshotThatMissesACommit_isRenewed_unlessThatEndsASetting() throws Exception {
    start(Setup.POSTGRESQL);
    beginUnseen(SNAPSHOT, Ledger.BALANCE);
    ledger.depositAsPredecessor(lease);
    transactionalMethod(it -> assertThat(read(it)).isOne());

    nextHolder();
    beginUnseen(SNAPSHOT, "SET LOCAL work_mem = '5MB'", Ledger.BALANCE);
    ledger.depositAsPredecessor(lease);
    assertRetryable("old snapshot", () -> transactionalMethod(FenceFixture::read));
  }

  /** A transaction that is kept for its setting cannot commit the token before it reads. */
  @ParameterizedTest
  @ValueSource(strings = {Ledger.DEPOSIT, Ledger.BALANCE})
  void keptTransaction_failsIfAPredecessorCommitsAfterItsRead(String next) throws Exception {
    start(Setup.POSTGRESQL);
    beginUnseen(SETTING);

    assertRetryable(
        "earlier holder's commit",
        () ->
            transactionalMethod(it -> {
              read(it);
              ledger.depositAsPredecessor(lease);
              execute(it, next);
            }));
    assertThat(finalBalance()).isOne();
  }

  @Test
  void keptTransaction_noticesAPredecessorThatHasOnlyLockedTheRow() throws Exception {
    start(Setup.POSTGRESQL);
    beginUnseen(SETTING);

    assertRetryable(
        "earlier holder's commit",
        () ->
            transactionalMethod(it -> {
              read(it);
              ledger.admin.queryForList(
                  "SELECT deposit() FROM holdfast_guard WHERE resource = ? FOR SHARE",
                  lease.name());
              deposit(it);
            }));
    assertThat(finalBalance()).isOne();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void tokenThatASavepointHasUndone_isStoredAgainBeforeTheNextRead(boolean inSql) throws Exception {
    start(Setup.POSTGRESQL);
    try (Connection callers = borrow(pool)) {
      callers.setAutoCommit(false);
      Savepoint early = callers.setSavepoint("early");
      call().join(callers, () -> read(callers));
      // The check before a schema switch stores the token.
      execute(callers, "SET LOCAL search_path = " + ledger.schema(), Ledger.BALANCE);
      if (inSql) {
        execute(callers, "ROLLBACK TO early");
      } else {
        callers.rollback(early);
      }
      read(callers);

      assertThat(ledger.keepsSuccessorOut(lease)).isTrue();
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"POSTGRESQL", "MARIADB"})
  void schemaSwitch_checksTheGuardRowsOfBothSchemas(Setup setup) throws Exception {
    start(setup);
    Ledger other = closeLater(new Ledger(setup));
    other.addGuardRow(lease);

    plain(it -> {
      deposit(it);
      if (setup == Setup.POSTGRESQL) {
        it.setSchema(other.schema());
      } else {
        it.setCatalog(other.schema());
      }
      read(it);
      assertThat(ledger.keepsSuccessorOut(lease)).isTrue();
      assertThat(other.keepsSuccessorOut(lease)).isTrue();
    });
  }

  /** Another store's tables look like those of a replica that has yet to receive the grant. */
  @Test
  void lockTablesThatLackAHeldGrant_allowNeitherReadsNorWrites() throws Exception {
    startAlone(Setup.POSTGRESQL_LOCK_ROW);
    method(FenceFixture::read);
    lease = shared(Setup.POSTGRESQL_LOCK_ROW).locks.lock(lease.name()).acquire();
    maxWait = Duration.ofMillis(5);

    assertRetryable("has not caught up", () -> method(FenceFixture::read));
    assertRefused("is missing", () -> method(FenceFixture::deposit));
    beginUnseen(SETTING);
    assertRetryable("has not caught up", () -> transactionalMethod(FenceFixture::read));
  }

  @Test
  void userThatMayNotStoreItsToken_cannotRead() throws Exception {
    start(Setup.POSTGRESQL);
    execute(pool.session(), "SET ROLE pg_read_all_data");

    assertRefused("cannot write the guard table", () -> plain(FenceFixture::read));
  }

  @ParameterizedTest
  @ValueSource(strings = {SETTING, "UPDATE account SET id = 1"})
  void openTransaction_doesNotReadPastACommittingPredecessor_whicheverStepFails(String earlier)
      throws Exception {
    start(Setup.POSTGRESQL);
    method(FenceFixture::read);
    // Only a write can find the predecessor's uncommitted guard row.
    lease = newLock().writeLock().acquire();
    maxWait = Duration.ofMillis(10);
    Connection predecessor = closeLater(DriverManager.getConnection(ledger.url));
    predecessor.setAutoCommit(false);
    JdbcGuard.create().check(predecessor, lease.name(), 1);

    AtomicInteger stepsLeft = new AtomicInteger(-1);
    for (int index = 0; stepsLeft.get() < 0; index++) {
      beginUnseen(earlier);
      stepsLeft.set(index);
      pool.breakpoint =
          step -> {
            assertThat(step).isNotEqualTo(Ledger.BALANCE);
            if (stepsLeft.getAndDecrement() == 0) {
              throw new SQLException("Injected", "58030");
            }
          };
      assertThatThrownBy(() -> method(FenceFixture::read)).isInstanceOf(Exception.class);
      pool.commitLeftovers();
    }
  }
}
