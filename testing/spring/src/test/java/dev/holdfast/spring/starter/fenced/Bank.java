package dev.holdfast.spring.starter.fenced;

import com.zaxxer.hikari.HikariDataSource;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.guard.testing.AbstractBank;
import dev.holdfast.guard.testing.Cluster.Target;
import dev.holdfast.guard.testing.ProgramRun.Invoker;
import dev.holdfast.guard.testing.Site;
import dev.holdfast.guard.testing.Store;
import dev.holdfast.guard.testing.Traits.Trait;
import dev.holdfast.guard.testing.Wrapper;
import dev.holdfast.spring.FencedRollbackException;
import dev.holdfast.spring.Locks;
import dev.holdfast.spring.PartialCommitException;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import javax.sql.DataSource;
import org.apache.ibatis.annotations.Param;
import org.apache.ibatis.annotations.Select;
import org.apache.ibatis.annotations.Update;
import org.apache.ibatis.mapping.Environment;
import org.apache.ibatis.session.Configuration;
import org.apache.ibatis.session.SqlSessionFactoryBuilder;
import org.mybatis.spring.SqlSessionTemplate;
import org.mybatis.spring.transaction.SpringManagedTransactionFactory;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.boot.Banner;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.context.annotation.ImportCandidates;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Import;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;
import org.springframework.scheduling.annotation.EnableAsync;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.AbstractPlatformTransactionManager;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * A Spring Boot application for the tests of fenced methods, whose transactions are checked against
 * the lock's fencing token. It keeps account balances through JDBC, MyBatis or Hibernate.
 */
final class Bank extends AbstractBank {

  enum Access {
    JDBC,
    MYBATIS,
    JPA
  }

  /** A builder for a {@link Bank}. Unset options keep Spring Boot's defaults. */
  static final class Setup {
    private final String url;
    private final Access access;
    private final List<String> arguments = new ArrayList<>();
    private final List<Object> beans = new ArrayList<>();
    private String store = "memory:";
    private Store kind = Store.MEMORY;
    private boolean manuallyWired;
    private boolean direct;
    private UnaryOperator<DataSource> wrapper;
    private Consumer<GenericApplicationContext> initializer = app -> {};

    Setup(String url, Access access) {
      this.url = url;
      this.access = access;
    }

    /** An application on one server of a site. */
    static Setup on(Site site, Target target) {
      return on(site, target, Access.JDBC);
    }

    static Setup on(Site site, Target target, Access access) {
      return new Setup(site.url(target), access).store(site.store).store(site.storeAddress());
    }

    Setup store(String address) {
      store = address;
      return this;
    }

    Setup store(Store newKind) {
      kind = newKind;
      return kind == Store.MEMORY ? this : store(url);
    }

    Setup with(String... properties) {
      List.of(properties).forEach(it -> arguments.add("--" + it));
      return this;
    }

    Setup beans(Object... extraBeans) {
      beans.addAll(List.of(extraBeans));
      return this;
    }

    /**
     * If enabled, neither the data source nor the JPA factory is a bean, so Holdfast cannot proxy
     * them.
     */
    Setup manuallyWired(boolean enabled) {
      manuallyWired = enabled;
      return this;
    }

    /** If enabled, Boot's pool holds the driver's own connections, and the spy sees nothing. */
    Setup direct(boolean enabled) {
      direct = enabled;
      return this;
    }

    /** Wraps the pool to form the application's data source. */
    Setup wrapped(UnaryOperator<DataSource> decorator) {
      wrapper = decorator;
      return this;
    }

    /** Makes the library's data source that of the application. */
    Setup through(Wrapper library) {
      Map<Target, Supplier<DataSource>> lenders = new EnumMap<>(Target.class);
      return initializer(
              app -> {
                library.pools.targets().forEach(it -> lenders.put(it, lender(app, library, it)));
                if (library.traits.has(Trait.HIBERNATE_PROVIDER)) {
                  TenantProvider.install(app, library.tenancy);
                }
              })
          .wrapped(_ -> library.dataSource(target -> lenders.get(target).get()));
    }

    private static Supplier<DataSource> lender(
        GenericApplicationContext app, Wrapper library, Target target) {
      if (!library.traits.has(Trait.POOL_IS_BEAN)) {
        return () -> library.pools.get(target);
      }
      app.registerBean(target.name(), DataSource.class, () -> library.pools.get(target));
      return () -> app.getBean(target.name(), DataSource.class);
    }

    /** Runs before the context creates any bean. */
    Setup initializer(Consumer<GenericApplicationContext> action) {
      initializer = action;
      return this;
    }

    Bank start() {
      return new Bank(this);
    }
  }

  interface Mapper {
    @Select("SELECT balance FROM account WHERE id = #{id}")
    int balance(String id);

    @Update("UPDATE account SET balance = #{balance} WHERE id = #{id}")
    void store(@Param("id") String id, @Param("balance") int balance);
  }

  @EnableAutoConfiguration
  @EnableAsync
  @Import({
    Calls.class,
    JoiningCalls.class,
    Service.Unlocked.class,
    Service.Plain.class,
    Service.Fenced.class
  })
  static class Application {}

  /** A stale holder with two connections and its successor can wait for each other this long. */
  static final String SHORT_WAIT = "holdfast.fencing.max-wait=1s";

  private static final List<String> AUTO_CONFIGURATIONS =
      ImportCandidates.load(AutoConfiguration.class, null).getCandidates();

  final ConfigurableApplicationContext context;
  final Calls calls;
  private final Access access;
  private final Mapper mapper;
  private EntityManagerFactory factory;
  private EntityManager entities;
  private DataSource source;

  private Bank(Setup setup) {
    super(setup.url, setup.kind);
    access = setup.access;
    List<String> arguments = new ArrayList<>(setup.arguments);
    arguments.add(exclusions(access == Access.JPA && !setup.manuallyWired));
    context =
        new SpringApplicationBuilder(Application.class)
            .web(WebApplicationType.NONE)
            .bannerMode(Banner.Mode.OFF)
            .registerShutdownHook(false)
            .properties(
                "holdfast.url=" + setup.store,
                "holdfast.jdbc.initialize-schema=always",
                "logging.level.root=warn",
                "spring.datasource.url=" + setup.url,
                "spring.datasource.hikari.minimum-idle=0")
            .initializers(app -> register((GenericApplicationContext) app, setup))
            .run(arguments.toArray(String[]::new));
    if (!setup.manuallyWired) {
      source = context.getBean("dataSource", DataSource.class);
      factory = access == Access.JPA ? context.getBean(EntityManagerFactory.class) : null;
    }
    jdbc = new JdbcTemplate(source);
    manager = context.getBean("transactionManager", AbstractPlatformTransactionManager.class);
    calls = context.getBean(Calls.class);
    entities =
        factory == null ? null : SharedEntityManagerCreator.createSharedEntityManager(factory);
    var mybatis =
        new Configuration(new Environment("bank", new SpringManagedTransactionFactory(), source));
    mybatis.addMapper(Mapper.class);
    mapper =
        new SqlSessionTemplate(new SqlSessionFactoryBuilder().build(mybatis))
            .getMapper(Mapper.class);
  }

  /** Most of the time to start would go to libraries that only other tests use. */
  private static String exclusions(boolean jpa) {
    Pattern needed =
        Pattern.compile(
            "dev\\.holdfast\\..*|.*\\.(Aop|PropertyPlaceholder|ConfigurationProperties|TaskExecution"
                + "|DataSource|JdbcTemplate|DataSourceTransactionManager|Transaction"
                + "|TransactionManagerCustomization%s)AutoConfiguration"
                    .formatted(jpa ? "|HibernateJpa" : ""));
    return AUTO_CONFIGURATIONS.stream()
        .filter(needed.asMatchPredicate().negate())
        .collect(Collectors.joining(",", "--spring.autoconfigure.exclude=", ""));
  }

  private void register(GenericApplicationContext app, Setup setup) {
    setup.initializer.accept(app);
    PersistenceManagedTypes types = PersistenceManagedTypes.of(Account.class.getName());
    app.registerBean(PersistenceManagedTypes.class, () -> types);
    if (setup.manuallyWired || setup.wrapper != null) {
      pool = new HikariDataSource();
      pool.setDataSource(spy);
      pool.setMinimumIdle(0);
      pool.setMaximumPoolSize(
          app.getEnvironment()
              .getProperty("spring.datasource.hikari.maximum-pool-size", Integer.class, 10));
      source = setup.wrapper == null ? pool : setup.wrapper.apply(pool);
    }
    if (setup.manuallyWired) {
      if (access == Access.JPA) {
        var builder = new LocalContainerEntityManagerFactoryBean();
        builder.setDataSource(source);
        builder.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
        builder.setManagedTypes(types);
        builder.afterPropertiesSet();
        factory = builder.getObject();
      }
      PlatformTransactionManager bean =
          factory == null ? new JdbcTransactionManager(source) : new JpaTransactionManager(factory);
      app.registerBean("transactionManager", PlatformTransactionManager.class, () -> bean);
    } else if (setup.wrapper != null) {
      DataSource bean = source;
      app.registerBean("dataSource", DataSource.class, () -> bean, it -> it.setPrimary(true));
    } else {
      app.getBeanFactory()
          .addBeanPostProcessor(
              new BeanPostProcessor() {
                @Override
                public Object postProcessBeforeInitialization(Object bean, String name) {
                  if (bean instanceof HikariDataSource autoConfigured) {
                    pool = autoConfigured;
                    pool.setDataSource(setup.direct ? null : spy);
                  }
                  return bean;
                }
              });
    }
    // Register the test's extra beans late, so that Spring Boot still auto-configures its own data
    // source and transaction manager.
    app.getBeanFactory()
        .addBeanPostProcessor(
            new BeanPostProcessor() {
              @Override
              public Object postProcessBeforeInitialization(Object bean, String name) {
                if (bean instanceof Calls) {
                  for (int i = 0; i < setup.beans.size(); i++) {
                    app.getBeanFactory().registerSingleton("more" + i, setup.beans.get(i));
                  }
                }
                return bean;
              }
            });
    app.addBeanFactoryPostProcessor(beans -> {
      beans.getBeanDefinition("transactionManager").setPrimary(true);
      beans.getBeanDefinition("dataSource").setPrimary(true);
    });
  }

  @Override
  public LockClient locks() {
    return context.getBean(LockClient.class);
  }

  @Override
  protected Invoker unfenced() {
    return invoker(context.getBean(Service.Plain.class));
  }

  @Override
  protected Invoker fenced() {
    return invoker(context.getBean(Service.Fenced.class));
  }

  @Override
  protected Invoker transactional(boolean fenced) {
    return transactionalInvoker(
        fenced ? context.getBean(Service.Fenced.class) : context.getBean(Service.Plain.class));
  }

  @Override
  protected Map<String, Invoker> alternatives(boolean transactional) {
    if (!transactional) {
      return Map.of("TEMPLATE", invoker(Front.TEMPLATE_AROUND_BEAN.service(this)));
    }
    Map<String, Invoker> invokers = new LinkedHashMap<>();
    Front.TEMPLATES.forEach(it -> invokers.put(it.name(), transactionalInvoker(it.service(this))));
    return Collections.unmodifiableMap(invokers);
  }

  private static Invoker transactionalInvoker(Service service) {
    return (name, work) -> service.required(name, () -> work.accept(lease(), null));
  }

  private static Invoker invoker(Service service) {
    return (name, work) -> service.undeclared(name, () -> work.accept(lease(), null));
  }

  @Override
  protected void runFenced(String lockName, boolean transactional, Consumer<JdbcTemplate> work) {
    Runnable body = () -> work.accept(jdbc);
    context
        .getBean(Service.Fenced.class)
        .undeclared(lockName, transactional ? () -> transaction(body) : body);
  }

  @Override
  protected boolean claimsRollback(RuntimeException thrown) {
    return thrown instanceof FencedRollbackException || super.claimsRollback(thrown);
  }

  @Override
  protected boolean claimsPartialCommit(RuntimeException thrown) {
    return thrown instanceof PartialCommitException || super.claimsPartialCommit(thrown);
  }

  /** The balance that the application sees. */
  int balance(String id) {
    return switch (access) {
      case JDBC ->
          jdbc.queryForObject("SELECT balance FROM account WHERE id = ?", Integer.class, id);
      case MYBATIS -> mapper.balance(id);
      case JPA -> find(id).balance;
    };
  }

  private Account find(String id) {
    return entities.find(Account.class, id);
  }

  void deposit(String id, int amount) {
    deposit(id, amount, () -> {});
  }

  /**
   * Reads the balance, runs {@code beforeWrite}, and writes the new balance. With JPA, the callback
   * and the write happen at the flush.
   */
  void deposit(String id, int amount, Runnable beforeWrite) {
    store(id, balance(id) + amount, beforeWrite);
  }

  void store(String id, int balance, Runnable beforeWrite) {
    if (access == Access.JPA) {
      Account account = find(id);
      account.balance = balance;
      account.onFlush = beforeWrite;
      return;
    }
    beforeWrite.run();
    if (access == Access.MYBATIS) {
      mapper.store(id, balance);
    } else {
      jdbc.update("UPDATE account SET balance = ? WHERE id = ?", balance, id);
    }
  }

  void flush() {
    if (entities != null) {
      entities.flush();
    }
  }

  /** Simulates open-in-view around a request whose controller has already loaded the account. */
  void withOpenInView(String id, Runnable request) {
    EntityManager shared = factory.createEntityManager();
    TransactionSynchronizationManager.bindResource(factory, new EntityManagerHolder(shared));
    try {
      find(id);
      request.run();
    } finally {
      TransactionSynchronizationManager.unbindResource(factory);
      shared.close();
    }
  }

  static Lease lease() {
    return Locks.currentLease().orElseThrow();
  }

  /** Ends the current lease in the store, and waits until its holder has noticed. */
  void loseLock() {
    loseLock(lease());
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

  /**
   * Runs work in the phase of a {@code @TransactionalEventListener}, where Spring only logs
   * exceptions.
   */
  static void afterCompletion(Runnable work) {
    TransactionSynchronizationManager.registerSynchronization(
        new TransactionSynchronization() {
          @Override
          public void afterCompletion(int status) {
            if (status == STATUS_COMMITTED) {
              work.run();
            }
          }
        });
  }

  @Override
  public void close() {
    context.close();
    super.close();
    if (factory != null && factory.isOpen()) {
      factory.close();
    }
  }
}
