package dev.holdfast.spring.starter.fenced;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.guard.testing.Database;
import dev.holdfast.guard.testing.Traits;
import dev.holdfast.guard.testing.Traits.Trait;
import dev.holdfast.guard.testing.Wrapper;
import dev.holdfast.spring.FencedRollbackException;
import dev.holdfast.spring.PartialCommitException;
import dev.holdfast.spring.starter.fenced.Bank.Access;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.jdbc.core.ConnectionCallback;
import org.springframework.transaction.annotation.Propagation;

/** A wrapper lends a fenced call the connection on which its caller has already written. */
@Tag("slow")
class SharedTransactionTest {

  private static final Traits TRAITS = new Traits(Set.copyOf(Traits.DYNAMIC_DATASOURCE));
  private static final String ADD_TO_BALANCE = "UPDATE account SET balance = balance + ?";

  @ParameterizedTest
  @CsvSource({
    "POSTGRESQL, query",
    "POSTGRESQL, savepoint",
    "POSTGRESQL, metadata",
    "POSTGRESQL, bind to a query",
    "POSTGRESQL, bind to an update",
    "MARIADB, savepoint",
    "MARIADB, metadata",
    "MARIADB, bind to a query",
    "MARIADB, bind to an update"
  })
  void lossWithoutAWrite_keepsTheCallersWrite(Database database, String use) {
    String url = database.create();
    try (Wrapper wrapper = new Wrapper(TRAITS, target -> url);
        Bank bank =
            new Bank.Setup(url, Access.JDBC).wrapped(pool -> wrapper.dataSource()).start()) {
      String id = bank.openAccount();
      Runnable work =
          () -> {
            try (Connection connection = bank.jdbc.getDataSource().getConnection()) {
              switch (use) {
                case "savepoint" -> connection.setSavepoint();
                case "metadata" ->
                    connection.getMetaData().getTables(null, null, "a", null).close();
                case "bind to a query" ->
                    connection
                        .prepareStatement("SELECT 1 FROM account WHERE id = ?")
                        .setObject(1, id);
                case "bind to an update" ->
                    connection.prepareStatement("UPDATE account SET balance = ?").setObject(1, 5);
                default -> connection.createStatement().execute("SELECT balance FROM account");
              }
              bank.loseLock();
            } catch (SQLException e) {
              throw new AssertionError(e);
            }
          };

      // On PostgreSQL a bind may write, and a checked write counts as possibly committed.
      Class<?> expected =
          database.isPostgresql() && use.equals("bind to an update")
              ? PartialCommitException.class
              : FencedRollbackException.class;

      wrapper.inScope(() -> {
        bank.add(id, 1);
        assertThatThrownBy(() -> bank.calls.programmatic(id, work)).isInstanceOf(expected);
      });

      assertThat(bank.committedBalance(id)).isOne();
    }
  }

  /** The second handle shows a read-only flag, which it has not seen being set. */
  @ParameterizedTest
  @CsvSource({"POSTGRESQL, false", "POSTGRESQL, true", "MARIADB, true"})
  void secondBorrowerInAReadOnlyTransaction_isFenced(Database database, boolean newHandles) {
    String url = database.create();
    Set<Trait> traits = EnumSet.copyOf(Traits.DYNAMIC_DATASOURCE);
    if (newHandles) {
      traits.add(Trait.NEW_HANDLES);
    }
    try (Wrapper wrapper = new Wrapper(new Traits(traits), target -> url);
        Bank bank =
            new Bank.Setup(url, Access.JDBC).wrapped(pool -> wrapper.dataSource()).start()) {
      String id = bank.openAccount();
      bank.calls.programmatic(id, () -> bank.add(id, 7));
      List<Integer> seen = new ArrayList<>();
      Runnable read =
          () -> {
            try (Connection connection = bank.jdbc.getDataSource().getConnection();
                Statement query = connection.createStatement();
                ResultSet row = query.executeQuery("SELECT balance FROM account")) {
              assertThat(row.next()).isTrue();
              seen.add(row.getInt(1));
              assertThat(connection.isReadOnly()).isTrue();
            } catch (SQLException e) {
              throw new AssertionError(e);
            }
          };

      bank.calls.programmatic(
          id, () -> wrapper.inScope(() -> bank.transaction(Propagation.REQUIRED, true, read)));

      assertThat(seen).containsExactly(7);
    }
  }

  @Test
  void bindWhileAResultIsStreaming_sendsNothing() {
    assertCallAddsToTheCallersWrite(
        Database.MYSQL,
        connection -> {
          try (Statement query = connection.createStatement();
              PreparedStatement update = connection.prepareStatement(ADD_TO_BALANCE)) {
            query.setFetchSize(Integer.MIN_VALUE);
            try (ResultSet rows = query.executeQuery("SELECT balance FROM account")) {
              while (rows.next()) {
                update.setObject(1, rows.getInt(1));
                update.addBatch();
              }
            }
            return update.executeBatch();
          }
        });
  }

  @ParameterizedTest
  @EnumSource(names = {"MARIADB", "MYSQL"})
  void bindBeforeFoundRows_keepsTheCount(Database database) {
    assertCallAddsToTheCallersWrite(
        database,
        connection -> {
          try (Statement query = connection.createStatement();
              PreparedStatement count = connection.prepareStatement("SELECT FOUND_ROWS(), ?");
              PreparedStatement update = connection.prepareStatement(ADD_TO_BALANCE)) {
            query.execute("SELECT SQL_CALC_FOUND_ROWS id FROM account LIMIT 0");
            count.setObject(1, "unused");
            try (ResultSet rows = count.executeQuery()) {
              assertThat(rows.next()).isTrue();
              update.setInt(1, rows.getInt(1));
            }
            return update.executeUpdate();
          }
        });
  }

  /** The caller and the call each add 1 to the only account. */
  private static void assertCallAddsToTheCallersWrite(
      Database database, ConnectionCallback<?> work) {
    String url = database.create();
    try (Wrapper wrapper = new Wrapper(TRAITS, target -> url);
        Bank bank =
            new Bank.Setup(url, Access.JDBC).wrapped(pool -> wrapper.dataSource()).start()) {
      String id = bank.openAccount();

      wrapper.inScope(() -> {
        bank.add(id, 1);
        bank.calls.programmatic(id, () -> bank.jdbc.execute(work));
      });

      assertThat(bank.committedBalance(id)).isEqualTo(2);
    }
  }
}
