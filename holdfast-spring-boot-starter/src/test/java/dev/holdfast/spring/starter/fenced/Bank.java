package dev.holdfast.spring.starter.fenced;

import com.zaxxer.hikari.HikariDataSource;
import dev.holdfast.LockClient;
import dev.holdfast.spring.EnableLocked;
import dev.holdfast.spring.FencingSettings;
import dev.holdfast.spring.FencingSettings.InitializeSchema;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import org.jspecify.annotations.Nullable;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;
import org.springframework.scheduling.annotation.EnableAsync;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.support.AbstractPlatformTransactionManager;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** An application that keeps account balances through JDBC or Hibernate. */
final class Bank implements AutoCloseable {

  @EnableLocked
  @EnableAsync
  @EnableTransactionManagement
  static class Application {}

  final AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext();
  final HikariDataSource pool = new HikariDataSource();
  final JdbcTemplate jdbc = new JdbcTemplate(pool);
  final AbstractPlatformTransactionManager manager;
  final Calls calls;
  private final @Nullable EntityManager entities;

  /** {@code more} are further beans. */
  Bank(String store, String url, boolean jpa, Object... more) {
    pool.setJdbcUrl(url);
    pool.setMinimumIdle(0);
    jdbc.execute("CREATE TABLE IF NOT EXISTS account (id VARCHAR(80) PRIMARY KEY, balance INT)");
    if (jpa) {
      var factory = new LocalContainerEntityManagerFactoryBean();
      factory.setDataSource(pool);
      factory.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
      factory.setManagedTypes(PersistenceManagedTypes.of(Account.class.getName()));
      factory.afterPropertiesSet();
      context.registerBean(EntityManagerFactory.class, () -> factory.getObject());
      manager = new JpaTransactionManager(factory.getObject());
      entities = SharedEntityManagerCreator.createSharedEntityManager(factory.getObject());
    } else {
      manager = new JdbcTransactionManager(pool);
      entities = null;
    }
    context.registerBean(
        PlatformTransactionManager.class, () -> manager, bean -> bean.setPrimary(true));
    context.registerBean(LockClient.class, () -> LockClient.connect(store));
    context.registerBean(FencingSettings.class, () -> new FencingSettings(InitializeSchema.ALWAYS));
    for (int i = 0; i < more.length; i++) {
      context.getBeanFactory().registerSingleton("more" + i, more[i]);
    }
    context.register(Application.class, Calls.class);
    context.refresh();
    calls = context.getBean(Calls.class);
  }

  void open(String id) {
    jdbc.update("INSERT INTO account VALUES (?, 0)", id);
  }

  int balance(String id) {
    return jdbc.queryForObject("SELECT balance FROM account WHERE id = ?", Integer.class, id);
  }

  void deposit(String id, int amount) {
    deposit(id, amount, () -> {});
  }

  /** Reads, then writes. With JPA the write, and the callback before it, happen at the flush. */
  void deposit(String id, int amount, Runnable beforeWrite) {
    if (entities == null) {
      int balance = balance(id);
      beforeWrite.run();
      jdbc.update("UPDATE account SET balance = ? WHERE id = ?", balance + amount, id);
    } else {
      Account account = entities.find(Account.class, id);
      account.balance += amount;
      account.onFlush = beforeWrite;
    }
  }

  void transaction(Runnable work) {
    transaction(Propagation.REQUIRED, false, work);
  }

  void transaction(Propagation propagation, boolean readOnly, Runnable work) {
    TransactionTemplate template = new TransactionTemplate(manager);
    template.setPropagationBehavior(propagation.value());
    template.setReadOnly(readOnly);
    template.executeWithoutResult(status -> work.run());
  }

  static void beforeCommit(Runnable work) {
    TransactionSynchronizationManager.registerSynchronization(
        new TransactionSynchronization() {
          @Override
          public void beforeCommit(boolean readOnly) {
            work.run();
          }
        });
  }

  static void afterCommit(Runnable work) {
    TransactionSynchronizationManager.registerSynchronization(
        new TransactionSynchronization() {
          @Override
          public void afterCommit() {
            work.run();
          }
        });
  }

  @Override
  public void close() {
    context.close();
    pool.close();
  }
}
