package dev.holdfast.spring.starter.fenced;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.guard.testing.Database;
import dev.holdfast.spring.FencedRollbackException;
import dev.holdfast.spring.LockedDeclarationException;
import dev.holdfast.spring.starter.fenced.Bank.Access;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.TransactionDefinition;

/**
 * Tests fenced methods with PostgreSQL statements and connections for which checking the fencing
 * token before {@code commit()} is not enough.
 */
@Tag("slow")
class PostgresqlStatementsTest {

  private static Bank bank;

  private final String id = bank.openAccount();

  @BeforeAll
  static void start() {
    bank =
        new Bank.Setup(Database.POSTGRESQL.create(), Access.JDBC)
            .with("holdfast.fencing.idle-timeout=1m")
            .start();
    bank.externalJdbc.execute(
        "CREATE FUNCTION deposit(text) RETURNS int LANGUAGE sql"
            + " AS 'UPDATE account SET balance = balance + 1 WHERE id = $1 RETURNING balance'");
  }

  @AfterAll
  static void stop() {
    bank.close();
  }

  @AfterEach
  void assertNothingLeaks() {
    bank.assertNothingLeaks();
  }

  @Test
  void queryThatWrites_isFenced_andPureQueryDoesNotCountAsCommit() {
    bank.calls.programmatic(id, () -> bank.jdbc.queryForList("SELECT deposit(?)", id));
    assertThatThrownBy(() ->
            bank.calls.programmatic(
                id,
                () -> {
                  bank.jdbc.queryForList("SELECT md5(?)", id);
                  bank.transaction(() -> {
                    bank.jdbc.queryForList("SELECT deposit(?)", id);
                    bank.recordHigherToken(id);
                  });
                }))
        .isInstanceOf(FencedRollbackException.class);
    assertThat(bank.committedBalance(id)).isOne();
  }

  @Test
  void procedureThatCommits_isRefused() {
    bank.externalJdbc.execute(
        "CREATE PROCEDURE commits() LANGUAGE plpgsql"
            + " AS 'BEGIN UPDATE account SET balance = 5; COMMIT; END'");
    assertThatThrownBy(() -> bank.calls.programmatic(id, () -> bank.jdbc.execute("CALL commits()")))
        .isInstanceOf(LockedDeclarationException.class);
    assertThat(bank.committedBalance(id)).isZero();
  }

  @Test
  void deferredTrigger_seesTheApplicationsLockTimeout() {
    bank.externalJdbc.execute(
        "CREATE TABLE seen (setting TEXT); CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql"
            + " AS $$BEGIN UPDATE seen SET setting = current_setting('lock_timeout'); RETURN NULL;"
            + " END$$; CREATE CONSTRAINT TRIGGER note AFTER INSERT ON seen INITIALLY DEFERRED"
            + " FOR EACH ROW EXECUTE FUNCTION note()");
    bank.calls.transactional(id, () -> bank.jdbc.update("INSERT INTO seen VALUES ('')"));
    assertThat(bank.externalJdbc.queryForObject("SELECT setting FROM seen", String.class))
        .isEqualTo("0");
  }

  @Test
  void queryWithAFetchSize_returnsAllRows() {
    JdbcTemplate jdbc = new JdbcTemplate(bank.jdbc.getDataSource());
    jdbc.setFetchSize(2);
    bank.calls.programmatic(
        id, () -> assertThat(jdbc.queryForList("SELECT generate_series(1, 9)")).hasSize(9));
  }

  @Test
  void vacuumAndConcurrentIndexCreation_runOutsideATransaction() {
    bank.calls.programmatic(
        id,
        () -> {
          bank.jdbc.execute("VACUUM account");
          bank.jdbc.execute("CREATE INDEX CONCURRENTLY by_balance ON account (balance)");
        });
    assertThat(
            bank.externalJdbc.queryForObject(
                "SELECT to_regclass('by_balance')::text", String.class))
        .isNotNull();
  }

  @Test
  void transactionSettingsInSql_apply() {
    bank.calls.transactional(
        id,
        () -> {
          bank.jdbc.execute("SET TRANSACTION ISOLATION LEVEL SERIALIZABLE");
          bank.jdbc.execute("SET LOCAL idle_in_transaction_session_timeout = '30s'");
          bank.deposit(id, 1);
          assertThat(
                  bank.jdbc.queryForObject(
                      "SHOW idle_in_transaction_session_timeout", String.class))
              .isEqualTo("30s");
        });
    assertThat(bank.committedBalance(id)).isOne();
  }

  @Test
  void serializableCallsUnderDifferentNames_doNotConflict() {
    String other = bank.openAccount();
    bank.externalJdbc.execute("ANALYZE holdfast_guard");
    Runnable overlapping =
        () ->
            CompletableFuture.runAsync(
                    () -> serializable(other, () -> {}), task -> new Thread(task).start())
                .join();
    serializable(id, overlapping);
    assertThat(bank.committedBalance(id + "'")).isZero();
    assertThat(bank.committedBalance(other + "'")).isZero();
  }

  private static void serializable(String name, Runnable afterInsert) {
    bank.calls.programmatic(
        name,
        () ->
            bank.transaction(
                it -> it.setIsolationLevel(TransactionDefinition.ISOLATION_SERIALIZABLE),
                () -> {
                  bank.jdbc.update("INSERT INTO account VALUES (?, 0)", name + "'");
                  afterInsert.run();
                }));
  }

  @Test
  void connectionWithWritesFromBeforeLock_isRejected_withoutRollback() throws SQLException {
    try (Connection connection = bank.jdbc.getDataSource().getConnection()) {
      connection.setAutoCommit(false);
      write(connection);
      assertThatThrownBy(() -> bank.calls.programmatic(id, () -> write(connection)))
          .isInstanceOf(LockedDeclarationException.class)
          .hasMessageContaining("began before the lock");
      connection.commit();
    }
    assertThat(bank.committedBalance(id)).isOne();
  }

  @Test
  void writeLeftUncommittedOnTheCallersConnection_isRolledBackAndReported() throws SQLException {
    try (Connection connection = bank.jdbc.getDataSource().getConnection()) {
      connection.setAutoCommit(false);
      assertThatThrownBy(() -> bank.calls.programmatic(id, () -> write(connection)))
          .hasMessageContaining("still open");
      connection.commit();
    }
    assertThat(bank.committedBalance(id)).isZero();
  }

  private void write(Connection connection) {
    try (var update =
        connection.prepareStatement("UPDATE account SET balance = balance + 1 WHERE id = ?")) {
      update.setString(1, id);
      update.executeUpdate();
    } catch (SQLException failure) {
      throw new AssertionError(failure);
    }
  }
}
