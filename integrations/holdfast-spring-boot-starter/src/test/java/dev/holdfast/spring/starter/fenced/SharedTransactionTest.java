package dev.holdfast.spring.starter.fenced;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.spring.FencedRollbackException;
import dev.holdfast.spring.PartialCommitException;
import dev.holdfast.spring.starter.fenced.Bank.Access;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A wrapper lends a fenced call the connection on which its caller has already written. */
@Tag("slow")
class SharedTransactionTest {

  private static final Traits TRAITS = new Traits(Set.copyOf(Traits.DYNAMIC_DATASOURCE));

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

      // A write that has passed its check counts as possibly committed.
      Class<?> expected =
          use.equals("bind to an update")
              ? PartialCommitException.class
              : FencedRollbackException.class;

      wrapper.inScope(
          () -> {
            bank.add(id, 1);
            assertThatThrownBy(() -> bank.calls.programmatic(id, work)).isInstanceOf(expected);
          });

      assertThat(bank.committedBalance(id)).isOne();
    }
  }
}
