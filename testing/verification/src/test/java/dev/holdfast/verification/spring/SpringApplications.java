package dev.holdfast.verification.spring;

import dev.holdfast.LockClient;
import dev.holdfast.spring.EnableLocked;
import dev.holdfast.spring.HoldfastTemplate;
import dev.holdfast.spring.Locked;
import dev.holdfast.spring.Locks;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.IntConsumer;
import javax.sql.DataSource;
import org.springframework.aop.config.AopConfigUtils;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.beans.factory.config.AutowireCapableBeanFactory;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.context.ApplicationListener;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.context.event.ContextRefreshedEvent;
import org.springframework.core.env.MapPropertySource;
import org.springframework.dao.DataAccessException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.SimpleDriverDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.EnableAsync;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.scheduling.config.ScheduledTaskHolder;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** Small applications that store invoices. */
@SuppressWarnings("NullAway.Init") // Spring sets the fields.
public final class SpringApplications {

  private static final long NEVER = 86_400_000;

  private SpringApplications() {}

  /** Starts an application, and runs each of its jobs and handlers once on this thread. */
  public static void run(
      Class<?> bean,
      boolean proxyClasses,
      String databaseUrl,
      String storeUri,
      Map<String, Object> properties)
      throws SQLException {
    DataSource database =
        new SimpleDriverDataSource(DriverManager.getDriver(databaseUrl), databaseUrl);
    try (var context = new AnnotationConfigApplicationContext()) {
      context
          .getEnvironment()
          .getPropertySources()
          .addFirst(new MapPropertySource("test", properties));
      context.registerBean(DataSource.class, () -> database);
      context.registerBean(LockClient.class, () -> LockClient.connect(storeUri));
      context.register(Infrastructure.class, Invoices.class, Handlers.class, bean);
      if (proxyClasses) {
        AopConfigUtils.registerAutoProxyCreatorIfNecessary(context);
        AopConfigUtils.forceAutoProxyCreatorToUseClassProxying(context);
      }
      context.refresh();
      // Spring 6.2 starts without a bean whose circular reference it has refused.
      List.of(context.getBeanDefinitionNames()).forEach(context::getBean);
      context
          .getBean(ScheduledTaskHolder.class)
          .getScheduledTasks()
          .forEach(job -> job.getTask().getRunnable().run());
      context.getBean(Handlers.class).registered.forEach(it -> billAll(it::bill));
    }
  }

  private static void billAll(IntConsumer billing) {
    for (int id = 1; id <= 5; id++) {
      try {
        billing.accept(id);
      } catch (DataAccessException | ArithmeticException failure) {
        // A batch continues with its next item.
      }
    }
  }

  @EnableLocked
  @EnableScheduling
  @EnableTransactionManagement
  @Configuration(proxyBeanMethods = false)
  static class Infrastructure {
    @Bean
    JdbcTransactionManager transactionManager(DataSource database) {
      return new JdbcTransactionManager(database);
    }
  }

  static class Invoices {
    @Autowired DataSource database;

    void insert(int id) {
      new JdbcTemplate(database)
          .update(
              "INSERT INTO invoice VALUES (?, ?, ?)",
              id,
              Locks.currentLease().isPresent(),
              TransactionSynchronizationManager.isActualTransactionActive());
    }

    void insertAndFailThird(int id) {
      insert(id);
      if (id == 3) {
        throw new ArithmeticException("The amount overflows");
      }
    }
  }

  @Retention(RetentionPolicy.RUNTIME)
  @interface FoundOnClass {}

  @Retention(RetentionPolicy.RUNTIME)
  @interface FoundOnTargetClass {}

  static class Handlers implements BeanPostProcessor {
    final List<Billing> registered = new ArrayList<>();

    @Override
    public Object postProcessAfterInitialization(Object bean, String name) {
      if (bean.getClass().isAnnotationPresent(FoundOnClass.class)
          || AopUtils.getTargetClass(bean).isAnnotationPresent(FoundOnTargetClass.class)) {
        registered.add((Billing) bean);
      }
      return bean;
    }
  }

  interface Billing {
    void bill(int id);
  }

  static class Service implements Billing {
    @Autowired Invoices invoices;

    @Override
    @Locked("invoice:#{#p0}")
    @Transactional
    public void bill(int id) {
      invoices.insert(id);
    }
  }

  @FoundOnTargetClass
  static class FailingService extends Service {
    @Override
    public void bill(int id) {
      invoices.insertAndFailThird(id);
    }
  }

  @FoundOnTargetClass
  static class FencedService extends Service {
    @Override
    @Locked(name = "invoice:#{#p0}", fenced = true)
    public void bill(int id) {
      invoices.insertAndFailThird(id);
    }
  }

  @FoundOnTargetClass
  static class TemplateService implements Billing {
    @Autowired Invoices invoices;
    @Autowired HoldfastTemplate holdfast;
    @Autowired JdbcTransactionManager transactions;

    @Override
    public void bill(int id) {
      holdfast
          .lock("invoice:" + id)
          .inTransaction(new TransactionTemplate(transactions))
          .run(() -> invoices.insertAndFailThird(id));
    }
  }

  /** Startup needs an exemption for its self-call, although nothing calls that method. */
  @FoundOnTargetClass
  static class ExemptService extends Service {
    public void billFirst() {
      bill(1);
    }
  }

  static class SelfInjectingService extends Service {
    @Autowired Billing self;
  }

  @Transactional(readOnly = true)
  static class ReadOnlyJob extends SelfInjectingService implements Runnable {
    @Override
    @Scheduled(initialDelay = NEVER, fixedDelay = NEVER)
    public void run() {
      billAll(self::bill);
    }
  }

  @Transactional
  static class FailingJob extends SelfInjectingService implements Runnable {
    @Override
    @Scheduled(initialDelay = NEVER, fixedDelay = NEVER)
    public void run() {
      billAll(self::bill);
    }

    @Override
    public void bill(int id) {
      invoices.insertAndFailThird(id);
    }
  }

  interface Summary {
    void summarize();
  }

  static class MixedJobs extends ReadOnlyJob implements Summary {
    @Override
    @Scheduled(initialDelay = NEVER, fixedDelay = NEVER)
    @Locked(name = "summary", atLeast = "0")
    @Transactional
    public void summarize() {
      invoices.insert(6);
    }
  }

  @Import(Partner.class)
  static class LockedJob {
    @Autowired Partner partner;

    @Scheduled(initialDelay = NEVER, fixedDelay = NEVER)
    @Locked(name = "job", atLeast = "0")
    @Transactional
    public void run() {
      partner.invoices.insert(1);
    }
  }

  static class Partner {
    @Autowired LockedJob job;
    @Autowired Invoices invoices;
  }

  @EnableAsync
  static class JobWithAsyncMethod extends SelfInjectingService implements Runnable {
    @Override
    @Scheduled(initialDelay = NEVER, fixedDelay = NEVER)
    @Transactional
    public void run() {
      invoices.insert(1);
    }

    @Async
    public void remind() {}
  }

  @FoundOnClass
  static class HandlerByClass extends SelfInjectingService {}

  @FoundOnTargetClass
  static class HandlerByTargetClass extends SelfInjectingService {}

  static class EventListener extends SelfInjectingService
      implements ApplicationListener<ContextRefreshedEvent> {
    @Override
    @Transactional
    public void onApplicationEvent(ContextRefreshedEvent event) {
      invoices.insert(1);
    }
  }

  static class JobFactory {
    @Autowired AutowireCapableBeanFactory beans;

    @Scheduled(initialDelay = NEVER, fixedDelay = NEVER)
    @SuppressWarnings("NullAway") // As some Quartz job factories do.
    public void run() {
      Service job = new Service();
      beans.autowireBean(job);
      ((Billing) beans.initializeBean(job, null)).bill(1);
    }
  }
}
