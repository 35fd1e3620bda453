package dev.holdfast.guard.fence;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.holdfast.guard.jdbc.RolledBackException;
import java.io.ByteArrayInputStream;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.sql.Types;
import java.util.concurrent.atomic.AtomicReference;
import org.h2.jdbc.JdbcConnection;
import org.h2.jdbc.JdbcResultSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The less common JDBC methods do not let a stale holder past the check. */
class JdbcMethodsTest extends FenceFixture {
  @ParameterizedTest
  @ValueSource(strings = {"prepareCall", "executeLargeUpdate", "generated keys"})
  void write_isChecked(String form) throws Exception {
    start(Setup.H2);
    ledger.supersede(lease);

    assertRolledBack(
        () ->
            method(
                it -> {
                  switch (form) {
                    case "prepareCall" -> closeLater(it.prepareCall(Ledger.DEPOSIT)).execute();
                    case "executeLargeUpdate" ->
                        closeLater(it.createStatement()).executeLargeUpdate(Ledger.DEPOSIT);
                    default ->
                        closeLater(it.prepareStatement(Ledger.DEPOSIT, new String[] {"id"}))
                            .execute();
                  }
                }));
  }

  @ParameterizedTest
  @ValueSource(strings = {"getResultSet", "getGeneratedKeys", "getSchemas"})
  void commitThroughAResultSetsConnection_isChecked(String getter) throws Exception {
    start(Setup.POSTGRESQL);

    assertRolledBack(
        () ->
            plain(
                it -> {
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

    assertRolledBack(
        () ->
            plain(
                it -> {
                  deposit(it);
                  ledger.supersede(lease);
                  it.setTransactionIsolation(Connection.TRANSACTION_SERIALIZABLE);
                }));
  }

  @ParameterizedTest
  @ValueSource(ints = {Connection.TRANSACTION_READ_COMMITTED, Connection.TRANSACTION_SERIALIZABLE})
  void changeOfIsolation_underAHeldLock_keepsEveryWrite(int level) throws Exception {
    start(Setup.H2);

    plain(
        it -> {
          deposit(it);
          it.setTransactionIsolation(level);
          deposit(it);
        });
    method(
        it -> {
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

    assertRolledBack(
        () ->
            plain(
                it -> {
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

    assertRolledBack(
        () ->
            transactionalMethod(
                it -> {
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

  @Test
  void driversWriteAfterACommit_isCheckedBeforeTheIsolationLevelChanges() throws Exception {
    start(Setup.H2);

    assertThatThrownBy(
            () ->
                transactionalMethod(
                    it -> {
                      Connection driver = it.unwrap(JdbcConnection.class);
                      it.commit();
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

    assertRolledBack(
        () ->
            transactionalMethod(
                it -> {
                  int level = it.getTransactionIsolation();
                  deposit(it);
                  lease.close();
                  thrown.set(catchThrowable(() -> it.setTransactionIsolation(level)));
                }));
    assertThat(thrown.get()).isInstanceOf(SQLException.class);
  }

  @Test
  void resetOfIsolationAfterALoss_passesIfAFunctionHasWrittenNothing() throws Exception {
    start(Setup.H2);

    method(
        it -> {
          it.setAutoCommit(false);
          deposit(it);
          it.commit();
          execute(it, "SELECT SQRT(balance) FROM account");
          lease.close();
          it.setTransactionIsolation(Connection.TRANSACTION_READ_COMMITTED);
        });

    assertThat(finalBalance()).isOne();
  }

  /** H2 commits when the level is set. */
  @Test
  void driversWriteWithAutoCommit_isCheckedBeforeTheIsolationLevelChanges() throws Exception {
    start(Setup.H2);

    assertRolledBack(
        () ->
            method(
                it -> {
                  deposit(it.unwrap(JdbcConnection.class));
                  ledger.supersede(lease);
                  it.setTransactionIsolation(Connection.TRANSACTION_SERIALIZABLE);
                }));
  }
}
