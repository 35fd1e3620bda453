package dev.holdfast.spring.starter.libraries;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.LockClient;
import dev.holdfast.guard.jdbc.FencedDatabase;
import dev.holdfast.spring.EnableLocked;
import dev.holdfast.spring.Locked;
import dev.holdfast.testing.server.DatabaseProgram;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.support.JdbcTransactionManager;

/** Spring does not know these JTA transactions, so Holdfast cannot refuse them in advance. */
@Tag("slow")
@ExtendWith(SuiteServers.Resolver.class)
class JtaInFencedMethodTest {

  @EnableLocked
  static class Application {}

  static class Service {
    @Locked(name = "account", fenced = true)
    public void runNested(Runnable outer, Runnable inner) throws Exception {
      Jta.MANAGER.begin();
      outer.run();
      var suspended = Jta.MANAGER.suspend();
      Jta.MANAGER.begin();
      inner.run();
      Jta.MANAGER.commit();
      Jta.MANAGER.resume(suspended);
      Jta.MANAGER.commit();
    }
  }

  @ParameterizedTest
  @CsvSource({"POSTGRESQL, false", "POSTGRESQL, true", "MARIADB, false"})
  void committedWrites_areKept(DatabaseProgram program, boolean xa, SuiteServers servers)
      throws Exception {
    AccountDatabase rows = new AccountDatabase(servers.primary(program), "account");
    long first = rows.openAccount(0);
    long second = rows.openAccount(0);
    FencedDatabase.of(rows.jdbc.getDataSource()).createGuardTable();
    try (var pool = Jta.pool(program, rows, xa);
        var context = new AnnotationConfigApplicationContext()) {
      context.register(Application.class, Service.class);
      context.registerBean(LockClient.class, () -> LockClient.connect("memory:"));
      context.registerBean(DataSource.class, () -> pool);
      context.registerBean(
          JdbcTransactionManager.class,
          () -> new JdbcTransactionManager(context.getBean(DataSource.class)));
      context.refresh();
      JdbcTemplate jdbc = new JdbcTemplate(context.getBean(DataSource.class));
      String add = "UPDATE account SET balance = balance + 1 WHERE id = ?";

      context
          .getBean(Service.class)
          .runNested(() -> jdbc.update(add, first), () -> jdbc.update(add, second));
    }

    assertThat(rows.balance(first)).isOne();
    assertThat(rows.balance(second)).isOne();
  }
}
