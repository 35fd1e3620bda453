package dev.holdfast.spring.starter.calls;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.LockClient;
import dev.holdfast.LockSummary;
import dev.holdfast.spring.HoldfastTemplate;
import dev.holdfast.spring.LockedDeclarationException;
import dev.holdfast.spring.boot.BootClasses.AutoConfigured;
import dev.holdfast.testing.LogCapture;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.h2.jdbcx.JdbcDataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.util.ReflectionUtils;

/** An application with one table, and a second client that stands for another instance. */
abstract class CallsFixture {
  static final String STRICT = "holdfast.spring.strict=true";

  @RegisterExtension final LogCapture log = LogCapture.warningsInEachTest("dev.holdfast.spring");

  final String store = "memory://" + UUID.randomUUID();
  final LockClient other = LockClient.connect(store);
  final JdbcDataSource database = new JdbcDataSource();
  final AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext();
  HoldfastTemplate holdfast;
  TransactionTemplate transaction;
  TransactionTemplate newTransaction;

  @EnableTransactionManagement
  static class Transactions {
    @Bean
    JdbcTransactionManager transactionManager(DataSource source) {
      return new JdbcTransactionManager(source);
    }
  }

  void start(String... properties) {
    database.setUrl("jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1");
    new JdbcTemplate(database).execute("CREATE TABLE sale (id INT)");
    TestPropertyValues.of("holdfast.url=" + store).and(properties).applyTo(context);
    context.registerBean(
        DataSource.class, () -> new DriverManagerDataSource(database.getUrl(), "", ""));
    context.register(Transactions.class, AutoConfigured.class);
    context.refresh();
    holdfast = context.getBean(HoldfastTemplate.class);
    transaction = new TransactionTemplate(context.getBean(JdbcTransactionManager.class));
    newTransaction = new TransactionTemplate(transaction.getTransactionManager());
    newTransaction.setPropagationBehavior(TransactionDefinition.PROPAGATION_REQUIRES_NEW);
  }

  @AfterEach
  void close() {
    context.close();
    other.close();
    new JdbcTemplate(database).execute("DROP ALL OBJECTS");
  }

  LockClient locks() {
    return context.getBean(LockClient.class);
  }

  void sell() {
    new JdbcTemplate(context.getBean(DataSource.class)).update("INSERT INTO sale VALUES (1)");
  }

  void query() {
    new JdbcTemplate(context.getBean(DataSource.class)).queryForList("SELECT id FROM sale");
  }

  void queryAndSell() {
    query();
    sell();
  }

  int sales() {
    return new JdbcTemplate(database).queryForObject("SELECT count(*) FROM sale", Integer.class);
  }

  void inTransaction(ThrowingCallable work) {
    transaction.executeWithoutResult(status -> {
      try {
        work.call();
      } catch (Throwable failure) {
        ReflectionUtils.rethrowRuntimeException(failure);
      }
    });
  }

  List<String> held() {
    try (Stream<LockSummary> all = other.list("*")) {
      return all.map(LockSummary::name).sorted().toList();
    }
  }

  static void assertStrictFailure(ThrowingCallable call, String problem) {
    assertThatThrownBy(call)
        .isInstanceOf(LockedDeclarationException.class)
        .hasMessageContainingAll(problem, "holdfast.spring.strict-exempt");
  }
}
