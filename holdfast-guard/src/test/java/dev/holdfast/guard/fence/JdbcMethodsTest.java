package dev.holdfast.guard.fence;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.holdfast.Lease;
import dev.holdfast.guard.jdbc.PartlyCommittedException;
import dev.holdfast.guard.jdbc.RolledBackException;
import dev.holdfast.spi.StoreLease;
import java.io.ByteArrayInputStream;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.sql.Types;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import org.h2.jdbc.JdbcConnection;
import org.h2.jdbc.JdbcResultSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The less common JDBC methods do not let a stale holder past the check. */
class JdbcMethodsTest extends FenceFixture {

  private static final String LOCK_ROWS = "SELECT balance FROM account FOR UPDATE";

  @ParameterizedTest
  @ValueSource(strings = {"prepareCall", "executeLargeUpdate", "generated keys"})
  void write_isChecked(String form) throws Exception {
    start(Setup.H2);
    ledger.supersede(lease);

    assertRolledBack(() ->
        method(it -> {
          switch (form) {
            case "prepareCall" -> closeLater(it.prepareCall(Ledger.DEPOSIT)).execute();
            case "executeLargeUpdate" ->
                closeLater(it.createStatement()).executeLargeUpdate(Ledger.DEPOSIT);
            default ->
                closeLater(it.prepareStatement(Ledger.DEPOSIT, new String[] {"id"})).execute();
          }
        }));
  }

  @ParameterizedTest
  @ValueSource(strings = {"getResultSet", "getGeneratedKeys", "getSchemas"})
  void commitThroughAResultSetsConnection_isChecked(String getter) throws Exception {
    start(Setup.POSTGRESQL);

    assertRolledBack(() ->
        plain(it -> {
          deposit(it);
          Statement statement = closeLater(it.createStatement());
          statement.execute(Ledger.BALANCE);
          ResultSet rows =
              switch (getter) {
                case "getResultSet" -> statement.getResultSet();
                case "getGeneratedKeys" -> statement.getGeneratedKeys();
                default -> it.getMetaData().getSchemas();
              };
          ledger.supersede(lease);
          rows.getStatement().getConnection().commit();
        }));
  }

  @Test
  void changeOfIsolation_isChecked_becauseH2Commits() throws Exception {
    start(Setup.H2);

    assertRolledBack(() ->
        plain(it -> {
          deposit(it);
          ledger.supersede(lease);
          it.setTransactionIsolation(Connection.TRANSACTION_SERIALIZABLE);
        }));
  }

  @ParameterizedTest
  @ValueSource(ints = {Connection.TRANSACTION_READ_COMMITTED, Connection.TRANSACTION_SERIALIZABLE})
  void changeOfIsolation_underAHeldLock_keepsEveryWrite(int level) throws Exception {
    start(Setup.H2);

    plain(it -> {
      deposit(it);
      it.setTransactionIsolation(level);
      deposit(it);
    });
    method(it -> {
      it.setAutoCommit(false);
      deposit(it);
      it.setTransactionIsolation(level);
      it.commit();
      it.setTransactionIsolation(Connection.TRANSACTION_READ_COMMITTED);
      it.setAutoCommit(true);
    });

    assertThat(ledger.balance()).isEqualTo(3);
  }

  @Test
  void writeThroughAResultSetFromBeforeTheCall_isChecked() throws Exception {
    start(Setup.H2);
    try (Connection early = borrow(pool);
        Statement statement =
            early.createStatement(ResultSet.TYPE_FORWARD_ONLY, ResultSet.CONCUR_UPDATABLE);
        ResultSet row = statement.executeQuery("SELECT * FROM account")) {
      row.next();
      row.updateInt("balance", 1);
      ledger.supersede(lease);

      assertRolledBack(() -> call().run(row::updateRow));
    }
  }

  @Test
  void writeBehindTheDriversResultSet_isChecked() throws Exception {
    start(Setup.H2);

    assertRolledBack(() ->
        plain(it -> {
          it.setAutoCommit(true);
          ResultSet rows = closeLater(it.createStatement()).executeQuery(Ledger.BALANCE);
          Statement driver = rows.unwrap(JdbcResultSet.class).getStatement();
          read(it);
          ledger.supersede(lease);
          driver.execute(Ledger.DEPOSIT);
        }));
  }

  /** PostgreSQL's driver stores it at once, even if the statement never runs. */
  @ParameterizedTest
  @ValueSource(strings = {"setBlob", "setClob", "setObject"})
  void boundLargeObject_isChecked(String setter) throws Exception {
    start(Setup.POSTGRESQL);
    ledger.supersede(lease);

    assertRolledBack(() ->
        transactionalMethod(it -> {
          PreparedStatement update =
              closeLater(it.prepareStatement("UPDATE account SET balance = ?"));
          var content = new ByteArrayInputStream(new byte[1]);
          switch (setter) {
            case "setBlob" -> update.setBlob(1, content);
            case "setClob" ->
                update.setClob(1, shared(Setup.H2).admin.execute(Connection::createClob));
            default -> update.setObject(1, content, Types.BLOB);
          }
        }));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void driversWriteAfterACommit_isCheckedBeforeTheIsolationLevelChanges(boolean locksRows)
      throws Exception {
    start(Setup.H2);

    assertThatThrownBy(() ->
            transactionalMethod(it -> {
              Connection driver = it.unwrap(JdbcConnection.class);
              it.commit();
              if (locksRows) {
                execute(it, LOCK_ROWS);
              }
              deposit(driver);
              ledger.supersede(lease);
              it.setTransactionIsolation(Connection.TRANSACTION_SERIALIZABLE);
            }))
        .hasCauseInstanceOf(RolledBackException.class);
    assertThat(finalBalance()).isZero();
  }

  @Test
  void resetOfIsolationAfterALoss_throwsWhatCleanupCodeCatches() throws Exception {
    start(Setup.H2);
    AtomicReference<Throwable> thrown = new AtomicReference<>();

    assertRolledBack(() ->
        transactionalMethod(it -> {
          int level = it.getTransactionIsolation();
          deposit(it);
          lease.close();
          thrown.set(catchThrowable(() -> it.setTransactionIsolation(level)));
        }));
    assertThat(thrown.get()).isInstanceOf(SQLException.class);
  }

  @ParameterizedTest
  @ValueSource(strings = {"SELECT SQRT(balance) FROM account", LOCK_ROWS})
  void resetOfIsolationAfterALoss_passesIfAQueryHasWrittenNothing(String query) throws Exception {
    start(Setup.H2);

    method(it -> {
      it.setAutoCommit(false);
      deposit(it);
      it.commit();
      execute(it, query);
      lease.close();
      it.setTransactionIsolation(Connection.TRANSACTION_READ_COMMITTED);
      if (query.equals(LOCK_ROWS)) {
        it.rollback();
      }
    });

    assertThat(finalBalance()).isOne();
  }

  @ParameterizedTest
  @CsvSource({
    "SELECT add_one(), true",
    "SELECT n FROM adding, true",
    "SELECT n FROM adding, false"
  })
  void querysWriteAfterALoss_isNotCommittedByAnIsolationChange(String query, boolean locksRows)
      throws Exception {
    start(Setup.H2);
    createWritingView();

    assertRolledBack(() ->
        method(it -> {
          it.setAutoCommit(false);
          execute(it, query);
          if (locksRows) {
            execute(it, LOCK_ROWS);
          }
          lease.close();
          int level = Connection.TRANSACTION_READ_COMMITTED;
          Throwable refusal = catchThrowable(() -> it.setTransactionIsolation(level));
          assertThat(refusal == null).isEqualTo(locksRows);
          it.setAutoCommit(true);
        }));
  }

  @Test
  void transactionDiscardedByAnIsolationChange_cannotCommitOnceTheLeaseIsConfirmed()
      throws Exception {
    start(Setup.H2);
    Lease real = lease;
    AtomicBoolean held = new AtomicBoolean(true);
    InvocationHandler suspendable =
        (proxy, called, args) ->
            called.getName().equals("isHeld") ? held.get() : called.invoke(real, args);
    lease =
        (Lease)
            Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {Lease.class, StoreLease.class},
                suspendable);

    assertThatThrownBy(() ->
            method(it -> {
              it.setAutoCommit(false);
              execute(it, LOCK_ROWS);
              held.set(false);
              it.setTransactionIsolation(Connection.TRANSACTION_READ_COMMITTED);
              held.set(true);
              deposit(it);
              it.commit();
            }))
        .hasStackTraceContaining("while the lock was in doubt");
    assertThat(finalBalance()).isZero();
  }

  @Test
  void viewsWriteThatAnIsolationChangeHasCommitted_isReported() throws Exception {
    start(Setup.H2);
    createWritingView();

    assertThatThrownBy(() ->
            method(it -> {
              it.setAutoCommit(false);
              execute(it, "SELECT n FROM adding");
              it.setTransactionIsolation(Connection.TRANSACTION_READ_COMMITTED);
              lease.close();
              it.commit();
            }))
        .isInstanceOf(PartlyCommittedException.class);
    assertThat(finalBalance()).isOne();
  }

  @Test
  void resetOfIsolationAfterALoss_passesIfOnlyTheFenceHasWritten() throws Exception {
    start(Setup.H2);

    method(it -> {
      it.setAutoCommit(false);
      deposit(it);
      it.commit();
      read(it);
      it.setSchema(it.getSchema());
      read(it);
      lease.close();
      it.setTransactionIsolation(Connection.TRANSACTION_READ_COMMITTED);
      it.rollback();
    });

    assertThat(finalBalance()).isOne();
  }

  private static void createWritingView() {
    String alias = "CREATE ALIAS IF NOT EXISTS add_one FOR '%s.addOne'";
    shared(Setup.H2).admin.execute(alias.formatted(Functions.class.getName()));
    shared(Setup.H2).admin.execute("CREATE VIEW IF NOT EXISTS adding AS SELECT add_one() n");
  }

  /** Public, so that H2 can call it. */
  public static final class Functions {
    private Functions() {}

    public static int addOne(Connection connection) throws SQLException {
      try (Statement statement = connection.createStatement()) {
        return statement.executeUpdate(Ledger.DEPOSIT);
      }
    }
  }

  /** H2 commits when the level is set. */
  @Test
  void driversWriteWithAutoCommit_isCheckedBeforeTheIsolationLevelChanges() throws Exception {
    start(Setup.H2);

    assertRolledBack(() ->
        method(it -> {
          deposit(it.unwrap(JdbcConnection.class));
          ledger.supersede(lease);
          it.setTransactionIsolation(Connection.TRANSACTION_SERIALIZABLE);
        }));
  }
}
