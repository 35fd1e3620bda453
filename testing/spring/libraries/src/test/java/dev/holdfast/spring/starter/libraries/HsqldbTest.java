package dev.holdfast.spring.starter.libraries;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.LockClient;
import dev.holdfast.spring.EnableLocked;
import dev.holdfast.spring.Locked;
import dev.holdfast.spring.LockedDeclarationException;
import dev.holdfast.spring.fence.TestTransactions;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;

/** An unsupported in-memory database can be written only under the test starter. */
@Tag("slow")
class HsqldbTest {

  @EnableLocked
  static class Application {}

  static class Service {
    @Locked(name = "notes", fenced = true)
    public void run(Runnable work) {
      work.run();
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void write_needsTheTestStartersBean(boolean inTest) {
    try (var context = new AnnotationConfigApplicationContext()) {
      context.register(Application.class, Service.class);
      context.registerBean(LockClient.class, () -> LockClient.connect("memory:"));
      context.registerBean(
          DataSource.class, () -> new DriverManagerDataSource("jdbc:hsqldb:mem:" + inTest));
      context.registerBean(
          JdbcTransactionManager.class,
          () -> new JdbcTransactionManager(context.getBean(DataSource.class)));
      if (inTest) {
        context.registerBean(TestTransactions.class, () -> () -> false);
      }
      context.refresh();
      JdbcTemplate jdbc = new JdbcTemplate(context.getBean(DataSource.class));
      jdbc.execute("CREATE TABLE note (id INT)");
      Runnable call =
          () ->
              context.getBean(Service.class).run(() -> jdbc.update("INSERT INTO note VALUES (1)"));
      if (inTest) {
        call.run();
      } else {
        assertThatThrownBy(call::run).isInstanceOf(LockedDeclarationException.class);
      }
      assertThat(jdbc.queryForList("SELECT id FROM note")).hasSize(inTest ? 1 : 0);
    }
  }
}
