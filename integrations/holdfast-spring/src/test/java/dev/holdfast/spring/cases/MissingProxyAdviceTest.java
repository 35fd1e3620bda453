package dev.holdfast.spring.cases;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.LockClient;
import dev.holdfast.spring.EnableLocked;
import dev.holdfast.spring.FencedRollbackException;
import dev.holdfast.spring.Locked;
import dev.holdfast.spring.Locked.Release;
import dev.holdfast.testing.LogCapture;
import java.util.UUID;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.beans.factory.FactoryBean;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Lazy;
import org.springframework.context.annotation.Scope;
import org.springframework.core.Ordered;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;

/** The warning for a data source without a proxy names its cause, and the remedy works. */
class MissingProxyAdviceTest {

  private static final String DECLARE = "Declare the data source as a bean";

  interface Work {
    void run(Runnable work);
  }

  static class FencedWork implements Work {
    @Override
    @Locked(name = "work", fenced = true, release = Release.AFTER_TRANSACTION)
    public void run(Runnable work) {
      work.run();
    }
  }

  static class AsSingleton {
    @Bean
    Work work(DataSource createdFirst) {
      return new FencedWork();
    }
  }

  static class AsLazyBean {
    @Bean
    @Lazy
    Work work() {
      return new FencedWork();
    }
  }

  static class AsPrototype {
    @Bean
    @Scope("prototype")
    Work work() {
      return new FencedWork();
    }
  }

  static class AsProduct implements FactoryBean<Work> {
    @Override
    public Work getObject() {
      return new FencedWork();
    }

    @Override
    public Class<?> getObjectType() {
      return Work.class;
    }
  }

  /** The ways to create a fenced object whose class no bean definition shows. */
  enum Hidden {
    CREATE_BEAN(Object.class),
    SINGLETON(AsSingleton.class),
    LAZY(AsLazyBean.class),
    PROTOTYPE(AsPrototype.class),
    PRODUCT(AsProduct.class);

    final Class<?> bean;

    Hidden(Class<?> bean) {
      this.bean = bean;
    }
  }

  static final class FinalSource extends DelegatingDataSource {
    FinalSource(DataSource target) {
      super(target);
    }
  }

  static class EagerProcessor implements BeanPostProcessor, Ordered {
    EagerProcessor(DataSource source) {}

    @Override
    public int getOrder() {
      return 0;
    }
  }

  static class LazyProcessor extends EagerProcessor {
    LazyProcessor(@Lazy DataSource source) {
      super(source);
    }
  }

  @EnableLocked
  static class Application {}

  private final DataSource pool =
      new DriverManagerDataSource("jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1");
  private final JdbcTemplate outside = new JdbcTemplate(pool);
  private final AnnotationConfigApplicationContext context =
      new AnnotationConfigApplicationContext();
  private final LogCapture warnings = LogCapture.of("dev.holdfast.spring.report");

  @AfterEach
  void close() {
    warnings.close();
    context.close();
    outside.execute("SHUTDOWN");
  }

  @ParameterizedTest
  @EnumSource
  void hiddenFencedMethod_isFenced(Hidden hidden) {
    declare(() -> pool);
    start(hidden.bean);

    assertFenced();
  }

  @Test
  void lazyPrototypeOfAKnownClass_isFenced() {
    declare(() -> pool);
    context.registerBean(
        FencedWork.class, it -> it.setLazyInit(true), it -> it.setScope("prototype"));
    start(Object.class);

    assertFenced();
  }

  @Test
  void wrapperOfABean_needNotBeDeclared() {
    declare(() -> pool);
    start(DelegatingDataSource::new, Object.class);

    assertFenced();
  }

  @Test
  void sourceThatIsNoBean_isToldToBecomeOne() {
    start(FencedWork.class);

    assertThat(advice()).contains(DECLARE);
  }

  @Test
  void finalBean_isToldToBeWrapped() {
    declare(() -> new FinalSource(pool));
    start(FencedWork.class);

    assertThat(advice()).contains("DelegatingDataSource").doesNotContain(DECLARE);
  }

  @Test
  void finalSource_inTheAdvisedWrapper_isFenced() {
    declare(() -> new DelegatingDataSource(new FinalSource(pool)));
    start(FencedWork.class);

    assertFenced();
  }

  @Test
  void beanOfAPostProcessor_isToldToBeLazy() {
    declare(() -> pool);
    start(FencedWork.class, EagerProcessor.class);

    assertThat(advice()).contains("@Lazy").doesNotContain(DECLARE);
  }

  @Test
  void beanOfAPostProcessor_withTheAdvisedAnnotation_isFenced() {
    declare(() -> pool);
    start(FencedWork.class, LazyProcessor.class);

    assertFenced();
  }

  private void declare(Supplier<DataSource> source) {
    context.registerBean("source", DataSource.class, source);
  }

  private void start(Class<?>... beans) {
    start(UnaryOperator.identity(), beans);
  }

  private void start(UnaryOperator<DataSource> managersWrapper, Class<?>... beans) {
    outside.execute("CREATE TABLE note (id INT)");
    context.registerBean(LockClient.class, () -> LockClient.connect("memory:"));
    context.registerBean(
        JdbcTransactionManager.class,
        () -> new JdbcTransactionManager(managersWrapper.apply(source())));
    context.register(Application.class);
    context.register(beans);
    context.refresh();
  }

  private DataSource source() {
    return context.getBeanProvider(DataSource.class).getIfAvailable(() -> pool);
  }

  private void insert() {
    Work work = context.getBeanProvider(Work.class).getIfAvailable(() -> create(FencedWork.class));
    work.run(() -> new JdbcTemplate(source()).update("INSERT INTO note VALUES (1)"));
  }

  /** The result is a proxy, which may have only the interface. */
  private Work create(Class<? extends Work> type) {
    return context.getBeanFactory().createBean(type);
  }

  private String advice() {
    insert();
    assertThat(warnings.messages())
        .isNotEmpty()
        .allMatch(it -> it.contains("has no fencing proxy"));
    return String.join("\n", warnings.messages());
  }

  private void assertFenced() {
    insert();
    assertThat(warnings.messages()).isEmpty();
    outside.update("UPDATE holdfast_guard SET token = ?", Long.MAX_VALUE);

    assertThatThrownBy(this::insert).isInstanceOf(FencedRollbackException.class);
    assertThat(outside.queryForList("SELECT id FROM note")).hasSize(1);
  }
}
