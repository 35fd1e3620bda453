package dev.holdfast.spring.guarantees;

import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import java.util.Map;
import java.util.UUID;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.support.DefaultTransactionDefinition;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** An application with transactions, and one account in an H2 database. */
abstract class DatabaseFixture extends LockFixture {
  /** Holdfast cannot replace a data source that is not a bean, and fences it in other ways. */
  enum Setup {
    JDBC,
    JDBC_WITHOUT_BEAN,
    JPA,
    JPA_WITHOUT_BEAN
  }

  static final String BALANCE = "SELECT balance FROM account WHERE id = 1";

  @EnableTransactionManagement
  static class Transactions {}

  private final DataSource driver = new DriverManagerDataSource("jdbc:h2:mem:" + UUID.randomUUID());
  final HikariDataSource pool = new HikariDataSource();

  /** Has its own connections, like another instance. */
  final JdbcTemplate outside = new JdbcTemplate(driver);

  JdbcTemplate jdbc;
  PlatformTransactionManager manager;
  EntityManagerFactory factory;
  EntityManager entities;

  void start(Setup setup, Class<?>... beans) {
    pool.setDataSource(interceptions.wrap(DataSource.class, driver));
    new JdbcTemplate(pool)
        .execute("CREATE TABLE account (id INT PRIMARY KEY, balance INT, credit INT)");
    outside.execute("CREATE TABLE account_tags (account_id INT, tags VARCHAR)");
    if (setup == Setup.JDBC || setup == Setup.JPA) {
      context.registerBean(DataSource.class, () -> pool);
    }
    context.registerBean(PlatformTransactionManager.class, () -> createManager(setup));
    context.register(Transactions.class);
    start(client, beans);
    manager = context.getBean(PlatformTransactionManager.class);
  }

  private PlatformTransactionManager createManager(Setup setup) {
    DataSource source = context.getBeanProvider(DataSource.class).getIfAvailable(() -> pool);
    jdbc = new JdbcTemplate(source);
    if (setup == Setup.JDBC || setup == Setup.JDBC_WITHOUT_BEAN) {
      return new JdbcTransactionManager(source);
    }
    factory = createFactory(source);
    entities = SharedEntityManagerCreator.createSharedEntityManager(factory);
    return new JpaTransactionManager(factory);
  }

  static EntityManagerFactory createFactory(DataSource source) {
    var builder = new LocalContainerEntityManagerFactoryBean();
    builder.setDataSource(source);
    builder.setManagedTypes(PersistenceManagedTypes.of(Account.class.getName()));
    builder.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
    builder.setJpaPropertyMap(Map.of("jakarta.persistence.validation.mode", "none"));
    builder.afterPropertiesSet();
    return builder.getObject();
  }

  @BeforeEach
  void resetAccount() {
    outside.execute("DELETE FROM account; DELETE FROM account_tags");
    outside.update("INSERT INTO account VALUES (1, 0, 0)");
  }

  @AfterEach
  void noConnectionIsLeftBehind() {
    assertThat(TransactionSynchronizationManager.getResourceMap()).isEmpty();
    until(() -> pool.getHikariPoolMXBean().getActiveConnections() == 0);
  }

  @AfterAll
  void closeDatabase() {
    try (pool) {
      if (factory != null) {
        factory.close();
      }
    }
  }

  Account account() {
    return entities.find(Account.class, 1);
  }

  int read() {
    return entities == null ? jdbc.queryForObject(BALANCE, Integer.class) : account().balance;
  }

  /** Adds 1, through JPA if the application has it. */
  void deposit() {
    if (entities == null) {
      depositWithSql();
    } else {
      account().balance++;
    }
  }

  void depositWithSql() {
    jdbc.update("UPDATE account SET balance = balance + 1");
  }

  int committed() {
    return outside.queryForObject(BALANCE, Integer.class);
  }

  TransactionTemplate template(Propagation propagation) {
    return new TransactionTemplate(manager, new DefaultTransactionDefinition(propagation.value()));
  }

  /** Returns work that runs the steps in a transaction of its own. */
  Runnable transaction(Runnable... steps) {
    return () ->
        template(Propagation.REQUIRES_NEW).executeWithoutResult(status -> steps(steps).run());
  }

  static Runnable afterCommit(Runnable callback) {
    return () ->
        TransactionSynchronizationManager.registerSynchronization(
            new TransactionSynchronization() {
              @Override
              public void afterCommit() {
                callback.run();
              }
            });
  }

  static Runnable afterCompletion(Runnable callback) {
    return () ->
        TransactionSynchronizationManager.registerSynchronization(
            new TransactionSynchronization() {
              @Override
              public void afterCompletion(int status) {
                callback.run();
              }
            });
  }

  /** Keeps one persistence context open, as open-in-view does for a request. */
  void inView(Runnable... steps) {
    try (EntityManager view = factory.createEntityManager()) {
      TransactionSynchronizationManager.bindResource(factory, new EntityManagerHolder(view));
      steps(steps).run();
    } finally {
      TransactionSynchronizationManager.unbindResource(factory);
    }
  }
}
