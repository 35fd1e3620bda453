package dev.holdfast.spring.starter.jpa;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.spring.EnableLocked;
import dev.holdfast.spring.HoldfastLock;
import dev.holdfast.spring.HoldfastTemplate;
import dev.holdfast.spring.Locked;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import org.hibernate.resource.jdbc.spi.StatementInspector;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/**
 * A JPA application whose pool has one connection, so that code that needs a second connection
 * fails.
 */
final class Shop implements AutoCloseable {

  @EnableLocked
  @EnableTransactionManagement
  static class Application {}

  static class Service {
    @Locked("shop")
    @Transactional
    public void locked(Runnable body) {
      body.run();
    }

    @Locked("shop")
    @Transactional
    public <T> void lockedWith(T argument, Consumer<T> body) {
      body.accept(argument);
    }

    @Locked(name = "other", refreshEntities = false)
    public void withoutRefresh() {}

    @Locked("other")
    public void withoutTransaction(Runnable body) {
      body.run();
    }

    @Locked("shop")
    public <T> void programmaticWith(T argument, Consumer<T> body) {
      body.accept(argument);
    }

    @Locked("shop")
    public CompletionStage<String> stage(Runnable body) {
      body.run();
      return CompletableFuture.completedFuture("done");
    }

    @Locked("shop")
    @Transactional(propagation = Propagation.REQUIRES_NEW)
    public void requiresNew(Runnable body) {
      body.run();
    }

    @Locked("shop")
    @jakarta.transaction.Transactional(jakarta.transaction.Transactional.TxType.NOT_SUPPORTED)
    public void notSupported(Runnable body) {
      body.run();
    }
  }

  final HikariDataSource pool = new HikariDataSource();

  /** Uses separate connections, to simulate the lock's previous holder and to check results. */
  final JdbcTemplate externalJdbc;

  /** The SQL statements that Hibernate has sent. */
  final List<String> statements = new CopyOnWriteArrayList<>();

  final EntityManager entities;
  final Service service;
  final EntityManagerFactory factory;
  private final TransactionTemplate transactions;
  private final AnnotationConfigApplicationContext context =
      new AnnotationConfigApplicationContext();

  static Shop inMemory() {
    return new Shop(inMemoryUrl(), true, Map.of());
  }

  static String inMemoryUrl() {
    return "jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1";
  }

  Shop(String url, boolean autoCommit, Map<String, Object> settings) {
    this(url, autoCommit, settings, Model.TYPES);
  }

  Shop(String url, boolean autoCommit, Map<String, Object> settings, List<Class<?>> types) {
    pool.setJdbcUrl(url);
    pool.setMaximumPoolSize(1);
    pool.setAutoCommit(autoCommit);
    externalJdbc = new JdbcTemplate(new DriverManagerDataSource(url));
    StatementInspector recorder =
        sql -> {
          statements.add(sql);
          return sql;
        };
    Map<String, Object> properties = new HashMap<>(settings);
    properties.put("hibernate.hbm2ddl.auto", "create-only");
    properties.put("hibernate.session_factory.statement_inspector", recorder);
    var bean = new LocalContainerEntityManagerFactoryBean();
    bean.setDataSource(pool);
    bean.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
    bean.setJpaPropertyMap(properties);
    bean.setManagedTypes(
        PersistenceManagedTypes.of(types.stream().map(Class::getName).toArray(String[]::new)));
    bean.afterPropertiesSet();
    factory = bean.getObject();
    entities = SharedEntityManagerCreator.createSharedEntityManager(factory);
    JpaTransactionManager manager = new JpaTransactionManager(factory);
    transactions = new TransactionTemplate(manager);
    context.registerBean(PlatformTransactionManager.class, () -> manager);
    context.registerBean(LockClient.class, () -> LockClient.connect("memory:"));
    context.register(Application.class, Service.class);
    context.refresh();
    service = context.getBean(Service.class);
  }

  /** Binds an entity manager to the thread, as open-in-view does before a request. */
  void openView() {
    TransactionSynchronizationManager.bindResource(
        factory, new EntityManagerHolder(factory.createEntityManager()));
  }

  void closeView() {
    if (TransactionSynchronizationManager.unbindResourceIfPossible(factory)
        instanceof EntityManagerHolder holder) {
      holder.getEntityManager().close();
    }
  }

  void transaction(Runnable work) {
    transactions.executeWithoutResult(status -> work.run());
  }

  void readOnlyTransaction(Runnable work) {
    TransactionTemplate readOnly = new TransactionTemplate(transactions.getTransactionManager());
    readOnly.setReadOnly(true);
    readOnly.executeWithoutResult(status -> work.run());
  }

  HoldfastLock getLock(String name) {
    return context.getBean(HoldfastTemplate.class).getLock(name);
  }

  /** Returns once the holder knows of the loss. */
  void revoke(Lease lease) {
    assertThat(context.getBean(LockClient.class).lock(lease.name()).forceUnlock()).isTrue();
    await().until(() -> !lease.isHeld());
  }

  void execute(String... sql) {
    for (String statement : sql) {
      externalJdbc.execute(statement);
    }
  }

  int queryInt(String query) {
    return externalJdbc.queryForObject(query, Integer.class);
  }

  List<String> queryColumn(String query) {
    return externalJdbc.queryForList(query, String.class);
  }

  List<String> statementsOf(Runnable work) {
    statements.clear();
    work.run();
    return List.copyOf(statements);
  }

  /** Deletes all rows of an in-memory database. */
  void reset() {
    closeView();
    execute("SET REFERENTIAL_INTEGRITY FALSE");
    queryColumn("SELECT table_name FROM information_schema.tables WHERE table_schema = 'PUBLIC'")
        .forEach(table -> execute("DELETE FROM " + table));
    execute("SET REFERENTIAL_INTEGRITY TRUE");
  }

  @Override
  public void close() {
    closeView();
    context.close();
    factory.close();
    pool.close();
  }
}
