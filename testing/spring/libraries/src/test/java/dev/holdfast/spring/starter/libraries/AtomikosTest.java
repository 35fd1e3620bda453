package dev.holdfast.spring.starter.libraries;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.fail;

import com.atomikos.icatch.jta.UserTransactionManager;
import com.atomikos.jdbc.AtomikosDataSourceBean;
import dev.holdfast.LockClient;
import dev.holdfast.guard.jdbc.FencedDatabase;
import dev.holdfast.testing.server.DatabaseProgram;
import java.sql.Statement;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.postgresql.xa.PGXADataSource;
import org.springframework.jdbc.core.JdbcTemplate;

/** Atomikos lends a connection with auto-commit on, and enlists it at its first statement. */
@Tag("slow")
@ExtendWith(SuiteServers.Resolver.class)
class AtomikosTest {

  private static final String ADD = "UPDATE account SET balance = balance + 1";

  @Test
  void plainCall_isRefusedInAnEmptyJtaTransaction_andWorksOutside(SuiteServers servers)
      throws Exception {
    AccountDatabase rows =
        new AccountDatabase(servers.primary(DatabaseProgram.POSTGRESQL), "account");
    long account = rows.openAccount(0);
    System.setProperty("com.atomikos.icatch.enable_logging", "false");
    System.setProperty("com.atomikos.icatch.registered", "true");
    System.setProperty("com.atomikos.icatch.tm_unique_name", "test");
    System.setProperty("com.atomikos.icatch.default_jta_timeout", "120000");
    UserTransactionManager manager = new UserTransactionManager();
    AtomikosDataSourceBean pool = new AtomikosDataSourceBean();
    pool.setUniqueResourceName(rows.name);
    PGXADataSource driver = new PGXADataSource();
    driver.setUrl(rows.url());
    pool.setXaDataSource(driver);
    pool.setLocalTransactionMode(true);
    manager.init();
    try (LockClient locks = LockClient.connect("memory:")) {
      FencedDatabase database = FencedDatabase.of(pool);
      database.createGuardTable();

      manager.begin();
      try {
        assertThatThrownBy(() -> database.run(locks.lock("a"), it -> fail("The work has run")))
            .isInstanceOf(IllegalStateException.class)
            .hasMessageContaining("JTA");
        new JdbcTemplate(pool).update(ADD);
        assertThat(rows.balance(account)).isZero();
      } finally {
        manager.commit();
      }

      database.run(
          locks.lock("a"),
          it -> {
            try (Statement statement = it.createStatement()) {
              statement.executeUpdate(ADD);
            }
          });
      assertThat(rows.balance(account)).isEqualTo(2);
    } finally {
      pool.close();
      manager.close();
    }
  }
}
