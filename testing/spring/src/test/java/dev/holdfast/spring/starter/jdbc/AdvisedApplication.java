package dev.holdfast.spring.starter.jdbc;

import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.spring.HoldfastTemplate;
import dev.holdfast.spring.Locked;
import dev.holdfast.spring.Locked.Release;
import dev.holdfast.spring.Locks;
import dev.holdfast.spring.boot.HoldfastAutoConfiguration;
import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import jakarta.persistence.Id;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.Lock;
import java.util.function.Consumer;
import java.util.function.Supplier;
import javax.sql.DataSource;
import org.apache.ibatis.annotations.Select;
import org.apache.ibatis.mapping.Environment;
import org.apache.ibatis.session.Configuration;
import org.apache.ibatis.session.SqlSessionFactoryBuilder;
import org.mybatis.spring.SqlSessionTemplate;
import org.mybatis.spring.transaction.SpringManagedTransactionFactory;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** Increments a counter and inserts a receipt, in the way that a set of traits describes. */
final class AdvisedApplication implements AutoCloseable {
  enum Trait {
    // How the lock is taken.
    LOCKED,
    FUTURE,
    TEMPLATE,
    UNLOCK,
    CLOSE,
    FOR_TRANSACTION,
    GET_LOCK,
    FENCED,
    /** The lock is kept until the transaction ends. */
    KEEP,
    AFTER_METHOD,
    REQUIRES_NEW,
    NO_TRANSACTION,
    // The caller, which by default begins a transaction, reads the counter and then locks.
    NO_CALLER,
    OUTSIDE,
    LOCKS_FIRST,
    READ_COMMITTED,
    REPEATABLE_READ,
    READ_ONLY,
    AFTER_COMMIT,
    AFTER_COMPLETION,
    MYBATIS,
    // The application context.
    JPA,
    STRICT,
    MANAGER_SUBCLASS,
    TWO_MANAGERS,
    POOL_IS_NO_BEAN,
    KEEP_BY_DEFAULT,
    TRANSACTION_ADVICE_FIRST,
    LOWER_LOCK_ORDER
  }

  enum Point {
    CALLER_HAS_READ,
    WORK_HAS_READ,
    BEFORE_COMMIT
  }

  @Entity(name = "counter")
  static class Counter {
    @Id int id;
    int amount;
  }

  interface CounterMapper {
    @Select("SELECT amount FROM counter")
    int amount();
  }

  static class Service {
    @Locked("counter")
    public void bare(Runnable work) {
      work.run();
    }

    @Locked("counter")
    @Transactional
    public void joining(Runnable work) {
      work.run();
    }

    @Locked(name = "counter", release = Release.AFTER_TRANSACTION)
    @Transactional
    public void keeping(Runnable work) {
      work.run();
    }

    @Locked("counter")
    @Transactional(propagation = Propagation.REQUIRES_NEW)
    public void separate(Runnable work) {
      work.run();
    }

    @Locked(name = "counter", release = Release.AFTER_TRANSACTION)
    @Transactional(propagation = Propagation.REQUIRES_NEW)
    public void separateAndKeeping(Runnable work) {
      work.run();
    }

    @Locked("counter")
    public CompletableFuture<Void> future(Runnable work) {
      return CompletableFuture.runAsync(work, Runnable::run);
    }

    @Locked(name = "counter", release = Release.AFTER_METHOD)
    public CompletableFuture<Void> confirmedFuture(Runnable work) {
      return CompletableFuture.runAsync(work, Runnable::run);
    }
  }

  static class FencedService {
    @Locked(name = "counter", fenced = true)
    public void bare(Runnable work) {
      work.run();
    }

    @Locked(name = "counter", fenced = true)
    @Transactional
    public void joining(Runnable work) {
      work.run();
    }

    @Locked(name = "counter", fenced = true, release = Release.AFTER_TRANSACTION)
    @Transactional
    public void keeping(Runnable work) {
      work.run();
    }

    @Locked(name = "counter", fenced = true)
    @Transactional(propagation = Propagation.REQUIRES_NEW)
    public void separate(Runnable work) {
      work.run();
    }
  }

  /** Cannot be created. */
  static class ContradictoryService {
    @Locked(name = "counter", fenced = true, release = Release.AFTER_TRANSACTION)
    @Transactional(propagation = Propagation.REQUIRES_NEW)
    public void separateAndKeeping(Runnable work) {
      work.run();
    }
  }

  @EnableTransactionManagement
  @Import(FencedService.class)
  static class UsualOrder {}

  @EnableTransactionManagement(order = 0)
  static class TransactionFirst {}

  @ImportAutoConfiguration(HoldfastAutoConfiguration.class)
  static class AutoConfigured {}

  private final AnnotationConfigApplicationContext context =
      new AnnotationConfigApplicationContext();
  private final JdbcTemplate jdbc;
  private final EntityManager entities;
  private final CounterMapper mapper;

  AdvisedApplication(DataSource pool, String store, Set<Trait> setup) {
    TestPropertyValues.of(
            "holdfast.url=" + store,
            "holdfast.jdbc.initialize-schema=always",
            "holdfast.spring.strict=" + setup.contains(Trait.STRICT))
        .applyTo(context);
    if (setup.contains(Trait.KEEP_BY_DEFAULT)) {
      TestPropertyValues.of("holdfast.default-release=after-transaction").applyTo(context);
    }
    if (setup.contains(Trait.LOWER_LOCK_ORDER)) {
      TestPropertyValues.of("holdfast.spring.order=-1").applyTo(context);
    }
    if (!setup.contains(Trait.POOL_IS_NO_BEAN)) {
      context.registerBean(
          "pool",
          DataSource.class,
          () -> new DelegatingDataSource(pool),
          it -> it.setPrimary(true));
    }
    Supplier<DataSource> source =
        () -> context.getBeanProvider(DataSource.class).getIfAvailable(() -> pool);
    boolean jpa = setup.contains(Trait.JPA);
    if (jpa) {
      context.registerBean(
          LocalContainerEntityManagerFactoryBean.class, () -> factory(source.get()));
    }
    context.registerBean(
        "manager",
        PlatformTransactionManager.class,
        () ->
            jpa
                ? new JpaTransactionManager(context.getBean(EntityManagerFactory.class))
                : setup.contains(Trait.MANAGER_SUBCLASS)
                    ? new JdbcTransactionManager(source.get()) {}
                    : new JdbcTransactionManager(source.get()),
        it -> it.setPrimary(true));
    if (setup.contains(Trait.TWO_MANAGERS)) {
      context.registerBean("secondPool", DataSource.class, () -> new DelegatingDataSource(pool));
      context.registerBean(
          "second",
          PlatformTransactionManager.class,
          () -> new JdbcTransactionManager(context.getBean("secondPool", DataSource.class)));
    }
    context.register(
        setup.contains(Trait.TRANSACTION_ADVICE_FIRST) ? TransactionFirst.class : UsualOrder.class,
        Service.class,
        AutoConfigured.class);
    context.refresh();
    jdbc = new JdbcTemplate(source.get());
    mapper = mapper(source.get());
    entities =
        jpa
            ? SharedEntityManagerCreator.createSharedEntityManager(
                context.getBean(EntityManagerFactory.class))
            : null;
  }

  private static LocalContainerEntityManagerFactoryBean factory(DataSource source) {
    var bean = new LocalContainerEntityManagerFactoryBean();
    bean.setDataSource(source);
    bean.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
    bean.setManagedTypes(PersistenceManagedTypes.of(Counter.class.getName()));
    return bean;
  }

  private static CounterMapper mapper(DataSource source) {
    var settings =
        new Configuration(
            new Environment("counter", new SpringManagedTransactionFactory(), source));
    settings.addMapper(CounterMapper.class);
    return new SqlSessionTemplate(new SqlSessionFactoryBuilder().build(settings))
        .getMapper(CounterMapper.class);
  }

  DistributedLock lock() {
    return context.getBean(LockClient.class).lock("counter");
  }

  void call(Set<Trait> traits, Consumer<Point> observer) {
    new Call(traits, observer).run();
  }

  @Override
  public void close() {
    context.close();
  }

  private final class Call implements TransactionSynchronization {
    private final Set<Trait> traits;
    private final Consumer<Point> observer;
    private RuntimeException failure;

    Call(Set<Trait> traits, Consumer<Point> observer) {
      this.traits = traits;
      this.observer = observer;
    }

    private boolean has(Trait trait) {
      return traits.contains(trait);
    }

    void run() {
      if (has(Trait.NO_CALLER)) {
        step();
      } else if (has(Trait.OUTSIDE)) {
        locked(this::caller);
      } else {
        caller();
      }
      if (failure != null) {
        throw failure;
      }
    }

    private TransactionTemplate transaction(String manager) {
      return new TransactionTemplate(context.getBean(manager, PlatformTransactionManager.class));
    }

    private void caller() {
      TransactionTemplate caller = transaction("manager");
      caller.setReadOnly(has(Trait.READ_ONLY));
      if (has(Trait.READ_COMMITTED)) {
        caller.setIsolationLevel(TransactionDefinition.ISOLATION_READ_COMMITTED);
      } else if (has(Trait.REPEATABLE_READ)) {
        caller.setIsolationLevel(TransactionDefinition.ISOLATION_REPEATABLE_READ);
      }
      Runnable body = () -> caller.executeWithoutResult(status -> readAndStep());
      if (has(Trait.TWO_MANAGERS)) {
        transaction("second").executeWithoutResult(status -> body.run());
      } else {
        body.run();
      }
    }

    private void readAndStep() {
      if (!has(Trait.LOCKS_FIRST)) {
        read(has(Trait.JPA));
      }
      observer.accept(Point.CALLER_HAS_READ);
      if (has(Trait.AFTER_COMMIT) || has(Trait.AFTER_COMPLETION)) {
        TransactionSynchronizationManager.registerSynchronization(this);
      } else {
        step();
      }
    }

    @Override
    public void afterCommit() {
      if (has(Trait.AFTER_COMMIT)) {
        step();
      }
    }

    @Override
    public void afterCompletion(int status) {
      if (has(Trait.AFTER_COMPLETION)) {
        try {
          step();
        } catch (RuntimeException swallowedBySpring) {
          failure = swallowedBySpring;
        }
      }
    }

    private void step() {
      if (has(Trait.OUTSIDE)) {
        work();
      } else {
        locked(this::work);
      }
      observer.accept(Point.BEFORE_COMMIT);
    }

    private Counter read(boolean entity) {
      if (entity) {
        return entities.find(Counter.class, 1);
      }
      Counter counter = new Counter();
      counter.amount =
          has(Trait.MYBATIS)
              ? mapper.amount()
              : jdbc.queryForObject("SELECT amount FROM counter", Integer.class);
      return counter;
    }

    private void work() {
      Counter counter = read(has(Trait.JPA));
      observer.accept(Point.WORK_HAS_READ);
      if (!has(Trait.READ_ONLY)) {
        counter.amount++;
        if (!has(Trait.JPA)) {
          jdbc.update("UPDATE counter SET amount = ?", counter.amount);
        }
        jdbc.update("INSERT INTO receipt VALUES (?)", counter.amount);
      }
    }

    private void locked(Runnable work) {
      boolean bare = has(Trait.OUTSIDE) || has(Trait.NO_TRANSACTION);
      Service service = context.getBean(Service.class);
      if (has(Trait.TEMPLATE)) {
        template(bare).run(work);
      } else if (has(Trait.FUTURE)) {
        (has(Trait.AFTER_METHOD) ? service.confirmedFuture(work) : service.future(work)).join();
      } else if (!has(Trait.LOCKED)) {
        byHand(work);
      } else if (has(Trait.FENCED)) {
        fenced(bare).accept(work);
      } else {
        unfenced(service, bare).accept(work);
      }
    }

    private Consumer<Runnable> unfenced(Service service, boolean bare) {
      if (has(Trait.REQUIRES_NEW)) {
        return has(Trait.KEEP) ? service::separateAndKeeping : service::separate;
      }
      return bare ? service::bare : has(Trait.KEEP) ? service::keeping : service::joining;
    }

    private Consumer<Runnable> fenced(boolean bare) {
      FencedService service = context.getBean(FencedService.class);
      if (has(Trait.REQUIRES_NEW)) {
        return has(Trait.KEEP)
            ? context.getBeanFactory().createBean(ContradictoryService.class)::separateAndKeeping
            : service::separate;
      }
      return bare ? service::bare : has(Trait.KEEP) ? service::keeping : service::joining;
    }

    private HoldfastTemplate.Call template(boolean bare) {
      var call =
          context
              .getBean(HoldfastTemplate.class)
              .lock("counter")
              .release(has(Trait.KEEP) ? Release.AFTER_TRANSACTION : Release.DEFAULT);
      if (has(Trait.FENCED)) {
        call = call.fenced();
      }
      TransactionTemplate own = transaction("manager");
      if (has(Trait.REQUIRES_NEW)) {
        own.setPropagationBehavior(TransactionDefinition.PROPAGATION_REQUIRES_NEW);
      }
      return bare && !has(Trait.REQUIRES_NEW) ? call : call.inTransaction(own);
    }

    private void byHand(Runnable work) {
      DistributedLock lock = lock();
      Runnable release;
      try {
        if (has(Trait.GET_LOCK)) {
          Lock kept = context.getBean(HoldfastTemplate.class).getLock("counter");
          kept.lockInterruptibly();
          release = kept::unlock;
        } else if (has(Trait.UNLOCK)) {
          lock.lockInterruptibly();
          release = lock::unlock;
        } else if (has(Trait.CLOSE)) {
          Lease lease = lock.acquire();
          release = lease::close;
        } else {
          var _ =
              Locks.acquireForTransaction(
                  context.getBean(LockClient.class), "counter", Duration.ofMinutes(1));
          release = () -> {};
        }
      } catch (InterruptedException interrupted) {
        throw new IllegalStateException(interrupted);
      }
      try {
        work.run();
      } finally {
        release.run();
      }
    }
  }
}
