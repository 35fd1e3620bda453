package dev.holdfast.guard.fence;

import static dev.holdfast.guard.fence.FenceFixture.deposit;
import static dev.holdfast.guard.fence.FenceFixture.execute;
import static dev.holdfast.guard.fence.FenceFixture.read;
import static dev.holdfast.guard.fence.Ledger.BALANCE;
import static dev.holdfast.guard.fence.Ledger.DEPOSIT;
import static dev.holdfast.guard.fence.Setup.H2;
import static dev.holdfast.guard.fence.Setup.MARIADB;
import static dev.holdfast.guard.fence.Setup.MARIADB_LOCK_ROW;
import static dev.holdfast.guard.fence.Setup.POSTGRESQL;
import static dev.holdfast.guard.fence.Setup.POSTGRESQL_BOTH_ROWS;
import static dev.holdfast.guard.fence.Setup.POSTGRESQL_LOCK_ROW;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.sql.Statement;
import java.util.List;
import java.util.stream.Stream;
import org.postgresql.PGConnection;

/** The ways in which the work of a {@code FencedDatabase} call can get a write committed. */
final class PlainPaths {

  private PlainPaths() {}

  static Stream<CommitPath> all() {
    return Stream.of(
        CommitPath.plain(
            "return",
            1,
            List.of(
                H2,
                POSTGRESQL,
                MARIADB,
                POSTGRESQL_LOCK_ROW,
                MARIADB_LOCK_ROW,
                POSTGRESQL_BOTH_ROWS),
            it -> {
              deposit(it);
              read(it);
            }),
        CommitPath.plain(
            "two commits",
            2,
            List.of(H2),
            it -> {
              deposit(it);
              it.commit();
              deposit(it);
            }),
        CommitPath.plain(
            "after a rollback",
            1,
            List.of(POSTGRESQL),
            it -> {
              deposit(it);
              it.rollback();
              deposit(it);
            }),
        CommitPath.plain(
            "turning auto-commit on",
            1,
            List.of(POSTGRESQL, MARIADB),
            it -> {
              deposit(it);
              it.setAutoCommit(true);
            }),
        CommitPath.plain(
            "auto-commit",
            2,
            List.of(POSTGRESQL, MARIADB),
            it -> {
              it.setAutoCommit(true);
              deposit(it);
              deposit(it);
            }),
        CommitPath.plain(
            "auto-commit with a fetch size",
            1,
            List.of(MARIADB),
            it -> {
              it.setAutoCommit(true);
              try (Statement statement = it.createStatement()) {
                statement.setFetchSize(1);
                statement.execute("SELECT deposit()");
              }
            }),
        CommitPath.plain(
            "prepared batch",
            1,
            List.of(POSTGRESQL),
            it -> {
              it.setAutoCommit(true);
              try (PreparedStatement statement = it.prepareStatement(DEPOSIT)) {
                statement.addBatch();
                statement.executeLargeBatch();
              }
            }),
        CommitPath.plain(
            "batch with a COMMIT",
            1,
            List.of(H2),
            it -> {
              try (Statement statement = it.createStatement()) {
                statement.addBatch(DEPOSIT);
                statement.addBatch("COMMIT");
                statement.addBatch("SET @done = 1");
                statement.executeLargeBatch();
              }
            }),
        CommitPath.plain(
            "COMMIT in SQL",
            2,
            List.of(POSTGRESQL, MARIADB),
            it -> execute(it, DEPOSIT, "COMMIT", DEPOSIT)),
        CommitPath.plain(
            "write after a COMMIT in one string",
            1,
            List.of(POSTGRESQL),
            it -> {
              execute(it, "COMMIT AND CHAIN; " + DEPOSIT);
            }),
        CommitPath.plain(
            "DDL",
            1,
            List.of(H2, MARIADB),
            it -> execute(it, DEPOSIT, "DROP TABLE IF EXISTS missing")),
        CommitPath.plain(
            "setting that commits", 1, List.of(H2), it -> execute(it, DEPOSIT, "SET MODE REGULAR")),
        CommitPath.plain(
            "setting after the write",
            1,
            List.of(POSTGRESQL),
            it -> execute(it, DEPOSIT, "SET app.tenant = 1")),
        CommitPath.plain(
            "function", 1, List.of(POSTGRESQL, MARIADB), it -> execute(it, "SELECT deposit()")),
        CommitPath.plain(
            "view", 1, List.of(POSTGRESQL), it -> execute(it, "SELECT * FROM depositing")),
        CommitPath.plain(
            "ignored read-only flag",
            1,
            List.of(H2),
            it -> {
              it.setReadOnly(true);
              deposit(it);
            }),
        CommitPath.plain(
            "updatable result set",
            1,
            List.of(POSTGRESQL),
            it -> {
              it.setAutoCommit(true);
              try (Statement statement =
                      it.createStatement(ResultSet.TYPE_FORWARD_ONLY, ResultSet.CONCUR_UPDATABLE);
                  ResultSet row = statement.executeQuery("SELECT * FROM account")) {
                row.next();
                row.updateInt("balance", 1);
                row.updateRow();
              }
            }),
        CommitPath.plain(
            "a result set's connection",
            1,
            List.of(H2),
            it -> {
              deposit(it);
              try (Statement statement = it.createStatement()) {
                statement.executeQuery(BALANCE).getStatement().getConnection().commit();
              }
            }),
        CommitPath.plain(
            "the metadata's connection",
            1,
            List.of(H2),
            it -> {
              deposit(it);
              it.getMetaData().getConnection().commit();
            }),
        CommitPath.plain(
            "unwrapping to the interface",
            1,
            List.of(H2),
            it -> {
              deposit(it);
              it.unwrap(Connection.class).commit();
            }),
        CommitPath.plain(
            "the driver's connection",
            1,
            List.of(POSTGRESQL, MARIADB),
            it -> deposit(driverOf(it))),
        CommitPath.plain(
            "the driver's connection with auto-commit",
            2,
            List.of(POSTGRESQL),
            it -> {
              it.setAutoCommit(true);
              Connection driver = driverOf(it);
              deposit(driver);
              read(it);
              deposit(driver);
            }),
        CommitPath.plain(
            "the driver's connection, kept across commits",
            3,
            List.of(POSTGRESQL),
            it -> {
              Connection driver = driverOf(it);
              it.commit();
              deposit(driver);
              it.commit();
              deposit(driver);
              it.setAutoCommit(true);
              it.setAutoCommit(false);
              deposit(driver);
            }),
        CommitPath.plain(
            "the driver's statement",
            1,
            List.of(H2),
            it -> {
              try (Statement statement = it.createStatement()) {
                statement.unwrap(org.h2.jdbc.JdbcStatement.class).execute(DEPOSIT);
              }
            }),
        CommitPath.plain(
            "savepoint before a check",
            1,
            List.of(POSTGRESQL),
            it -> {
              deposit(it);
              Savepoint unchecked = it.setSavepoint();
              it.setSchema(it.getSchema());
              it.rollback(unchecked);
            }),
        CommitPath.plain(
            "schema switch",
            1,
            List.of(POSTGRESQL),
            it -> execute(it, DEPOSIT, "SET LOCAL search_path = pg_catalog")));
  }

  private static Connection driverOf(Connection fenced) throws SQLException {
    return fenced.isWrapperFor(PGConnection.class)
        ? (Connection) fenced.unwrap(PGConnection.class)
        : fenced.unwrap(org.mariadb.jdbc.Connection.class);
  }
}
