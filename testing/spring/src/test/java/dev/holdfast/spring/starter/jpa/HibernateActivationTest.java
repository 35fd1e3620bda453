package dev.holdfast.spring.starter.jpa;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.LockClient;
import dev.holdfast.spring.Locked;
import dev.holdfast.spring.Locks;
import dev.holdfast.spring.boot.HoldfastAutoConfiguration;
import dev.holdfast.spring.jpa.HibernateIntegrator;
import dev.holdfast.spring.jpa.PersistenceContexts;
import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import jakarta.persistence.Id;
import java.lang.reflect.Proxy;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.hibernate.engine.spi.SessionFactoryImplementor;
import org.hibernate.event.spi.EventType;
import org.hibernate.service.spi.SessionFactoryServiceContributor;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.aop.support.AopUtils;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.core.io.DefaultResourceLoader;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;
import org.springframework.test.util.ReflectionTestUtils;
import org.springframework.transaction.support.TransactionTemplate;

/** Hibernate is observed only for an application that refreshes entities. */
class HibernateActivationTest {

  private static final String COMPUTE = "SELECT id, 7 AS amount FROM item";

  @Entity(name = "item")
  static class Item {
    @Id int id;
    int amount;
  }

  static class Service {
    @Locked("item")
    public void run() {}
  }

  private final ApplicationContextRunner runner =
      new ApplicationContextRunner()
          .withConfiguration(AutoConfigurations.of(HoldfastAutoConfiguration.class))
          .withPropertyValues("holdfast.url=memory:")
          .withBean(EntityManagerFactory.class, HibernateActivationTest::newFactory);

  @BeforeEach
  @AfterEach
  void resetAsInANewJvm() {
    ReflectionTestUtils.setField(HibernateIntegrator.class, "active", false);
    ReflectionTestUtils.setField(HibernateIntegrator.class, "failed", false);
  }

  @Test
  void withoutLockedMethods_hibernateIsNotObserved() {
    runner.run(context -> assertObserved(context, false));
  }

  @Test
  void disabled_hibernateIsNotObserved() {
    runner
        .withBean(Service.class)
        .withPropertyValues("holdfast.enabled=false")
        .run(context -> assertObserved(context, false));
  }

  @Test
  void lazyBean_isFoundBeforeItIsCreated() {
    runner
        .withBean(Service.class, Service::new, definition -> definition.setLazyInit(true))
        .run(context -> assertObserved(context, true));
  }

  @Test
  void beanCreatedAfterStartup_keepsComputedValues_despiteACachedPlan() {
    runner.run(context -> {
      EntityManager entities =
          SharedEntityManagerCreator.createSharedEntityManager(
              context.getBean(EntityManagerFactory.class));
      transactions(context).executeWithoutResult(status -> entities.persist(new Item()));
      assertThat(compute(entities).amount).isEqualTo(7);
      Service service = context.getAutowireCapableBeanFactory().createBean(Service.class);
      transactions(context)
          .executeWithoutResult(status -> {
            Item item = compute(entities);
            service.run();
            assertThat(item.amount).isEqualTo(7);
          });
      assertObserved(context, true);
    });
  }

  @Test
  void lockWithoutAnnotation_startsTheObservation() {
    runner.run(context -> {
      var manager = new JpaTransactionManager(context.getBean(EntityManagerFactory.class));
      var transaction = manager.getTransaction(null);
      try {
        var _ = Locks.acquireForTransaction(context.getBean(LockClient.class), "a", Duration.ZERO);
      } finally {
        manager.rollback(transaction);
      }
      assertObserved(context, true);
    });
  }

  @Test
  void factoryBuiltBeforeAPlainSpringContext_keepsComputedValues() {
    try (Shop shop = new Shop(Shop.inMemoryUrl(), true, Map.of(), List.of(Item.class))) {
      shop.execute("INSERT INTO item (id, amount) VALUES (1, 0)");
      shop.openView();
      Item item = compute(shop.entities);
      shop.service.locked(() -> assertThat(item.amount).isEqualTo(7));
    }
  }

  @Test
  void activationAfterTheBuild_keepsTheFactorysInterpreter() {
    runner.run(context -> {
      var factory = context.getBean(EntityManagerFactory.class);
      var engine = factory.unwrap(SessionFactoryImplementor.class).getQueryEngine();
      Object finalField = engine.getNativeQueryInterpreter();
      assertObserved(context, false);

      context.getAutowireCapableBeanFactory().createBean(Service.class);

      assertObserved(context, true);
      assertThat(engine.getNativeQueryInterpreter()).isSameAs(finalField);
    });
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void applicationsOwnInterpreter_isUsed_andWrappedOnlyAfterTheActivation(
      boolean activeAtTheBuild, @TempDir Path classes) throws Exception {
    Files.writeString(
        Files.createDirectories(classes.resolve("META-INF/services"))
            .resolve(SessionFactoryServiceContributor.class.getName()),
        OwnInterpreter.Contributor.class.getName());
    URL[] path = {classes.toUri().toURL()};
    PersistenceContexts.observeIf(() -> activeAtTheBuild);
    try (var loader = new URLClassLoader(path, getClass().getClassLoader());
        var factory = newFactory(loader);
        var entities = factory.createEntityManager()) {
      var engine = factory.unwrap(SessionFactoryImplementor.class).getQueryEngine();
      assertThat(engine.getNativeQueryInterpreter() instanceof OwnInterpreter)
          .isNotEqualTo(activeAtTheBuild);

      PersistenceContexts.observeIf(() -> true);

      assertThat(AopUtils.isAopProxy(engine.getNativeQueryInterpreter())).isTrue();
      assertThat(entities.createNativeQuery("any query").getSingleResult())
          .isEqualTo("injected configured started");
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void hibernateThatCannotBeLinked_warns_andEveryCallRereadsEverything(boolean active) {
    var incompatible =
        (SessionFactoryImplementor)
            Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {SessionFactoryImplementor.class},
                (proxy, method, args) ->
                    switch (method.getName()) {
                      case "hashCode" -> 1;
                      default -> throw new NoSuchMethodError(method.getName());
                    });
    List<String> warnings = new ArrayList<>();
    Logger logger = Logger.getLogger("dev.holdfast.spring.report.Reporter");
    logger.setLevel(Level.WARNING);
    try (Shop shop = new Shop(Shop.inMemoryUrl(), true, Map.of(), List.of(Item.class))) {
      logger.setFilter(record -> !warnings.add(record.getMessage()));
      ReflectionTestUtils.setField(HibernateIntegrator.class, "active", active);
      new HibernateIntegrator().integrate(null, null, incompatible);
      shop.execute("INSERT INTO item (id, amount) SELECT x, 0 FROM SYSTEM_RANGE(1, 150)");
      shop.openView();
      List<Item> items = shop.entities.createQuery("FROM item", Item.class).getResultList();
      shop.service.locked(() -> {});
      shop.execute("UPDATE item SET amount = 5");
      shop.service.locked(() -> assertThat(items).allMatch(item -> item.amount == 5));
    } finally {
      new HibernateIntegrator().disintegrate(incompatible, null);
      logger.setFilter(null);
      logger.setLevel(null);
    }
    assertThat(warnings).singleElement().asString().contains("NoSuchMethodError");
  }

  private static Item compute(EntityManager entities) {
    return (Item) entities.createNativeQuery(COMPUTE, Item.class).getSingleResult();
  }

  private static TransactionTemplate transactions(ApplicationContext context) {
    return new TransactionTemplate(
        new JpaTransactionManager(context.getBean(EntityManagerFactory.class)));
  }

  private static void assertObserved(ApplicationContext context, boolean observed) {
    var factory =
        context.getBean(EntityManagerFactory.class).unwrap(SessionFactoryImplementor.class);
    assertThat(marksComputedEntities(context)).isEqualTo(observed);
    var listeners = factory.getEventEngine().getListenerRegistry();
    for (EventType<?> type :
        List.of(EventType.LOAD, EventType.AUTO_FLUSH, EventType.FLUSH, EventType.POST_LOAD)) {
      assertThat(listeners.getEventListenerGroup(type).count() > 1).isEqualTo(observed);
    }
  }

  /** A session gets a property of ours when the first entity is marked. */
  private static boolean marksComputedEntities(ApplicationContext context) {
    try (var entities = context.getBean(EntityManagerFactory.class).createEntityManager()) {
      entities.createNativeQuery("SELECT 1 AS id, 7 AS amount", Item.class).getSingleResult();
      return entities.getProperties().keySet().stream().anyMatch(it -> it.contains("holdfast"));
    }
  }

  private static EntityManagerFactory newFactory() {
    return newFactory(HibernateActivationTest.class.getClassLoader());
  }

  private static EntityManagerFactory newFactory(ClassLoader loader) {
    var bean = new LocalContainerEntityManagerFactoryBean();
    bean.setResourceLoader(new DefaultResourceLoader(loader));
    bean.setDataSource(new DriverManagerDataSource(Shop.inMemoryUrl()));
    bean.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
    bean.setJpaPropertyMap(Map.of("hibernate.hbm2ddl.auto", "create-only"));
    bean.setManagedTypes(PersistenceManagedTypes.of(Item.class.getName()));
    bean.afterPropertiesSet();
    return bean.getObject();
  }
}
