package dev.holdfast.spring.starter.fenced;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.guard.testing.Database;
import dev.holdfast.guard.testing.Traits;
import dev.holdfast.guard.testing.Wrapper;
import dev.holdfast.spring.FencedRollbackException;
import dev.holdfast.spring.PartialCommitException;
import dev.holdfast.spring.starter.fenced.Bank.Access;
import java.sql.Connection;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.postgresql.PGConnection;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceUtils;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;

/** A wrapper commits while the application still has the connection, so that no close is seen. */
@Tag("slow")
class UnseenCommitTest {

  private static final Traits TRAITS = new Traits(Set.copyOf(Traits.DYNAMIC_DATASOURCE));
  private static final String UPDATE = "UPDATE account SET balance = 5";
  private static final String FUNCTION = "CREATE FUNCTION pay() RETURNS INT ";
  private static final String POSTGRESQL_BODY = "LANGUAGE sql AS '" + UPDATE + "; SELECT 1'";

  @ParameterizedTest
  @CsvSource({"POSTGRESQL, function", "MYSQL, function", "POSTGRESQL, driver", "H2, update"})
  void staleWrite_isNotCommitted(Database database, String way) {
    String url = database.create();
    try (Wrapper wrapper = new Wrapper(TRAITS, target -> url);
        Bank bank =
            new Bank.Setup(url, Access.JDBC).wrapped(pool -> wrapper.dataSource()).start()) {
      String id = bank.openAccount();
      if (way.equals("function")) {
        bank.externalJdbc.execute(
            FUNCTION
                + (database.isPostgresql()
                    ? POSTGRESQL_BODY
                    : "DETERMINISTIC BEGIN " + UPDATE + "; RETURN 1; END"));
      }
      Runnable work =
          () -> {
            JdbcTemplate kept = on(DataSourceUtils.getConnection(bank.jdbc.getDataSource()));
            kept.execute("SELECT balance FROM account");
            bank.recordHigherToken(id);
            switch (way) {
              case "function" -> kept.execute("SELECT pay()");
              case "driver" ->
                  kept.execute((Connection it) ->
                      on((Connection) it.unwrap(PGConnection.class)).update(UPDATE));
              default -> kept.update(UPDATE);
            }
          };
      assertThatThrownBy(() -> bank.calls.programmatic(id, () -> wrapper.inScope(work)))
          .isInstanceOf(FencedRollbackException.class);
      assertThat(bank.committedBalance(id)).isZero();
    }
  }

  @Test
  void functionThatWasCommittedBeneathTheProxy_isNotReportedAsRolledBack() {
    try (Bank bank = new Bank.Setup(Database.POSTGRESQL.create(), Access.JDBC).start()) {
      String id = bank.openAccount();
      bank.externalJdbc.execute(FUNCTION + POSTGRESQL_BODY);
      AtomicReference<Connection> driver = new AtomicReference<>();
      bank.spy.listener = (step, connection) -> driver.set(connection);
      Runnable work =
          () -> {
            bank.transaction(() -> {
              bank.jdbc.execute("SELECT pay()");
              on(driver.get()).execute("COMMIT");
            });
            bank.loseLock();
            bank.add(id, 1);
          };
      assertThatThrownBy(() -> bank.calls.programmatic(id, work))
          .isInstanceOf(PartialCommitException.class);
      assertThat(bank.committedBalance(id)).isEqualTo(5);
    }
  }

  private static JdbcTemplate on(Connection connection) {
    return new JdbcTemplate(new SingleConnectionDataSource(connection, true));
  }
}
