package dev.holdfast.spring.starter.getlock;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.guard.testing.Database;
import dev.holdfast.spring.HoldfastLock;
import dev.holdfast.spring.HoldfastTemplate;
import dev.holdfast.spring.Locked;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import java.util.List;
import java.util.UUID;
import java.util.regex.Pattern;
import javax.sql.DataSource;
import org.apache.ibatis.annotations.Param;
import org.apache.ibatis.annotations.Select;
import org.apache.ibatis.annotations.Update;
import org.apache.ibatis.mapping.Environment;
import org.apache.ibatis.session.Configuration;
import org.apache.ibatis.session.SqlSessionFactoryBuilder;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.mybatis.spring.SqlSessionTemplate;
import org.mybatis.spring.transaction.SpringManagedTransactionFactory;
import org.springframework.boot.Banner;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.context.annotation.ImportCandidates;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.dao.InvalidDataAccessApiUsageException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.annotation.Isolation;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.util.ReflectionUtils;

/** A Spring Boot application that counts the sales of each product. Its id names its lock. */
public final class Shop implements AutoCloseable {

  static final String STRICT = "holdfast.spring.strict=true";
  public static final String TABLE =
      "CREATE TABLE IF NOT EXISTS product (id VARCHAR(40) PRIMARY KEY, sold INT NOT NULL)";

  public enum Access {
    JDBC,
    JPA,
    MYBATIS
  }

  public interface Products {
    @Select("SELECT sold FROM product WHERE id = #{id}")
    int sold(String id);

    @Update("UPDATE product SET sold = #{sold} WHERE id = #{id}")
    void store(@Param("id") String id, @Param("sold") int sold);
  }

  @EnableAutoConfiguration
  static class Application {
    @Bean
    PersistenceManagedTypes types() {
      return PersistenceManagedTypes.of(ShopProduct.class.getName());
    }

    @Bean
    Products products(DataSource source) {
      var mybatis =
          new Configuration(new Environment("shop", new SpringManagedTransactionFactory(), source));
      mybatis.addMapper(Products.class);
      return new SqlSessionTemplate(new SqlSessionFactoryBuilder().build(mybatis))
          .getMapper(Products.class);
    }
  }

  /** Not in every shop, because a fenced method makes startup prepare fencing. */
  static class Methods {
    @Locked(name = "#{#id}", waitFor = "60s")
    public void locked(String id, Runnable work) {
      work.run();
    }

    @Locked(name = "#{#id}", waitFor = "60s", fenced = true)
    @Transactional
    public void fenced(String id, Runnable work) {
      work.run();
    }
  }

  public final HoldfastTemplate holdfast;
  private final ConfigurableApplicationContext context;
  private final Access access;
  private final JdbcTemplate committed;
  private final JdbcTemplate jdbc;
  private volatile boolean fenced;

  /** Starts an instance with its data at the JDBC URL, and with further beans. */
  public Shop(String url, Access access, List<Class<?>> beans, String... properties) {
    this.access = access;
    committed = Database.jdbc(url);
    committed.execute(TABLE);
    context =
        new SpringApplicationBuilder(Application.class)
            .sources(beans.toArray(Class<?>[]::new))
            .web(WebApplicationType.NONE)
            .bannerMode(Banner.Mode.OFF)
            .registerShutdownHook(false)
            .properties(
                "spring.datasource.url=" + url,
                "spring.datasource.hikari.minimum-idle=0",
                "holdfast.jdbc.initialize-schema=always",
                "logging.level.root=warn")
            .properties(properties)
            .run(exclusions(access));
    holdfast = bean(HoldfastTemplate.class);
    jdbc = new JdbcTemplate(bean(DataSource.class));
  }

  Shop(String url, Access access, String... properties) {
    this(url, access, List.of(), properties);
  }

  /** Most of the time to start would go to libraries that only other tests use. */
  private static String exclusions(Access access) {
    Pattern needed =
        Pattern.compile(
            "dev\\.holdfast\\..*|.*\\.(Aop|PropertyPlaceholder|ConfigurationProperties|DataSource"
                + "|DataSourceTransactionManager|Transaction|TransactionManagerCustomization"
                + "|DispatcherServlet|WebMvc|ServletWebServerFactory|TomcatServletWebServer"
                + "|EmbeddedWebServerFactoryCustomizer|TaskExecution|TaskScheduling"
                + (access == Access.JPA ? "|HibernateJpa" : "")
                + ")AutoConfiguration");
    return ImportCandidates.load(AutoConfiguration.class, null).getCandidates().stream()
        .filter(needed.asMatchPredicate().negate())
        .collect(joining(",", "--spring.autoconfigure.exclude=", ""));
  }

  public <T> T bean(Class<T> type) {
    return context.getBean(type);
  }

  /** Decides whether {@link #ported} and {@link #withLock} add {@code fenced()} to a lock. */
  public Shop fenced(boolean enabled) {
    fenced = enabled;
    return this;
  }

  HoldfastLock ported(HoldfastLock lock) {
    return fenced ? lock.fenced() : lock;
  }

  public String newProduct() {
    String id = UUID.randomUUID().toString();
    committed.update("INSERT INTO product VALUES (?, 0)", id);
    return id;
  }

  /** The committed count, as a connection outside the application sees it. */
  public int stored(String id) {
    return committed.queryForObject("SELECT sold FROM product WHERE id = ?", Integer.class, id);
  }

  EntityManager entities() {
    return SharedEntityManagerCreator.createSharedEntityManager(bean(EntityManagerFactory.class));
  }

  /** Reads the count, which also puts it into the persistence context or the session cache. */
  public int read(String id) {
    return access == Access.JPA ? entities().find(ShopProduct.class, id).sold : select(id);
  }

  private int select(String id) {
    return access == Access.MYBATIS
        ? bean(Products.class).sold(id)
        : jdbc.queryForObject("SELECT sold FROM product WHERE id = ?", Integer.class, id);
  }

  /** Reads, adds one and writes. Only a lock keeps this from losing updates. */
  public void sell(String id) {
    sell(id, () -> {});
  }

  /** JPA cannot write outside a transaction, so its shop uses JDBC there. */
  public void sell(String id, ThrowingCallable afterRead) {
    if (access == Access.JPA && TransactionSynchronizationManager.isActualTransactionActive()) {
      ShopProduct product = entities().find(ShopProduct.class, id);
      run(afterRead);
      product.sold++;
      return;
    }
    int sold = select(id);
    run(afterRead);
    if (access == Access.MYBATIS) {
      bean(Products.class).store(id, sold + 1);
    } else {
      jdbc.update("UPDATE product SET sold = ? WHERE id = ?", sold + 1, id);
    }
  }

  public void sellUnderLock(String id) {
    withLock(id, () -> sell(id));
  }

  /** Redisson's idiom. */
  public void withLock(String name, ThrowingCallable work) {
    withLock(holdfast.getLock(name), work);
  }

  public void withLock(HoldfastLock plain, ThrowingCallable work) {
    HoldfastLock lock = ported(plain);
    run(() -> assertThat(lock.tryLock(60, SECONDS)).as("tryLock").isTrue());
    try {
      run(work);
    } finally {
      lock.unlock();
    }
  }

  /** The idiom with a lease time, which skips the unlock of a lost lock. */
  public void withLease(String name, long leaseMillis, ThrowingCallable work) {
    HoldfastLock lock = ported(holdfast.getLock(name));
    run(() -> assertThat(lock.tryLock(60_000, leaseMillis, MILLISECONDS)).as("tryLock").isTrue());
    try {
      run(work);
    } finally {
      if (lock.isHeldByCurrentThread()) {
        lock.unlock();
      }
    }
  }

  public void transaction(ThrowingCallable work) {
    transaction(Isolation.DEFAULT, work);
  }

  public void transaction(Isolation isolation, ThrowingCallable work) {
    execute(Propagation.REQUIRED, isolation, work);
  }

  public void requiresNew(ThrowingCallable work) {
    execute(Propagation.REQUIRES_NEW, Isolation.DEFAULT, work);
  }

  private void execute(Propagation propagation, Isolation isolation, ThrowingCallable work) {
    var template = new TransactionTemplate(bean(PlatformTransactionManager.class));
    template.setPropagationBehavior(propagation.value());
    template.setIsolationLevel(isolation.value());
    template.executeWithoutResult(status -> run(work));
  }

  /** Binds one persistence context for a whole request, as Spring's interceptor does. */
  void openInView(ThrowingCallable request) {
    EntityManagerFactory factory = bean(EntityManagerFactory.class);
    try (EntityManager shared = factory.createEntityManager()) {
      TransactionSynchronizationManager.bindResource(factory, new EntityManagerHolder(shared));
      run(request);
    } finally {
      TransactionSynchronizationManager.unbindResource(factory);
    }
  }

  /** Spring's JPA support translates a refusal, because it is an IllegalStateException. */
  public static Throwable withoutJpaWrapper(Throwable failure) {
    return failure instanceof InvalidDataAccessApiUsageException ? failure.getCause() : failure;
  }

  public static void run(ThrowingCallable work) {
    try {
      work.call();
    } catch (Throwable failure) {
      ReflectionUtils.rethrowRuntimeException(failure);
    }
  }

  /** Skips what a failed start has left null, so that the servers before it are still stopped. */
  public static void closeAll(AutoCloseable... resources) throws Exception {
    for (AutoCloseable resource : resources) {
      if (resource != null) {
        resource.close();
      }
    }
  }

  @Override
  public void close() {
    context.close();
  }
}
