package dev.holdfast.spring.starter.fenced;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.spring.FencedRollbackException;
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
    "MARIADB, savepoint",
    "MARIADB, metadata"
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
                default -> connection.createStatement().execute("SELECT balance FROM account");
              }
              bank.loseLock();
            } catch (SQLException e) {
              throw new AssertionError(e);
            }
          };

      wrapper.inScope(
          () -> {
            bank.add(id, 1);
            assertThatThrownBy(() -> bank.calls.programmatic(id, work))
                .isInstanceOf(FencedRollbackException.class);
          });

      assertThat(bank.committedBalance(id)).isOne();
    }
  }
}
