package dev.holdfast.spring.boot;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.spring.Locked;
import dev.holdfast.spring.LockedDeclarationException;
import dev.holdfast.spring.startup.LockedBeans;
import dev.holdfast.testing.LogCapture;
import java.io.ByteArrayInputStream;
import java.io.InputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.core.OverridingClassLoader;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** A startup check that cannot read a class says so, and does not assume that all is well. */
class UninspectableBeansTest {

  public static class Unfenced {
    @Locked("a")
    public void run() {}
  }

  public static class Fenced {
    @Locked(name = "a", fenced = true)
    public void run() {}
  }

  public static class Missing {}

  public static class NeedsMissingClass extends Fenced {
    public void use(Missing missing) {}
  }

  public interface Job {
    @Locked("job")
    void run();
  }

  /** Defines a copy of a class, whose file is then absent or corrupt, and hides {@link Missing}. */
  private static Class<?> copy(Class<?> type, boolean corrupt) throws ClassNotFoundException {
    return new OverridingClassLoader(type.getClassLoader()) {
      @Override
      protected boolean isEligibleForOverriding(String name) {
        return name.startsWith(UninspectableBeansTest.class.getName());
      }

      @Override
      protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
        if (name.equals(Missing.class.getName())) {
          throw new ClassNotFoundException(name);
        }
        return super.loadClass(name, resolve);
      }

      @Override
      public InputStream getResourceAsStream(String name) {
        return corrupt ? new ByteArrayInputStream(new byte[3]) : null;
      }
    }.loadClass(type.getName());
  }

  /** Registers the bean late, because Spring's parser of configuration classes would reject it. */
  private static ApplicationContextRunner withLazyBean(Class<?> type) {
    var bean = new RootBeanDefinition(type);
    bean.setLazyInit(true);
    return TestContexts.runner()
        .withInitializer(context ->
            context.addBeanFactoryPostProcessor(beans ->
                ((DefaultListableBeanFactory) beans).registerBeanDefinition("service", bean)));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void unreadableClassFile_causesAWarning(boolean corrupt) throws Exception {
    try (LogCapture warnings = LogCapture.of("dev.holdfast.spring.report")) {
      withLazyBean(copy(Unfenced.class, corrupt)).run(it -> assertThat(it).hasNotFailed());
      assertThat(warnings.messages())
          .singleElement()
          .asString()
          .contains("$Unfenced cannot be checked for self-invocation");
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void unreadableClassFile_ofAFencedMethod_failsStartup(boolean corrupt) throws Exception {
    withLazyBean(copy(Fenced.class, corrupt))
        .withBean(
            DataSourceTransactionManager.class,
            () -> new DataSourceTransactionManager(new DriverManagerDataSource()))
        .run(context ->
            assertThat(context.getStartupFailure())
                .isInstanceOf(LockedDeclarationException.class)
                .hasMessageContaining("cannot be checked for self-invocation"));
  }

  @Test
  void lambda_hasNoClassFile_andCausesNoWarning() {
    try (LogCapture warnings = LogCapture.of("dev.holdfast.spring.report")) {
      TestContexts.runner()
          .withBean(Job.class, () -> () -> {})
          .run(context -> assertThat(context).hasNotFailed());
      assertThat(warnings.messages()).isEmpty();
    }
  }

  @Test
  void uninspectableBean_countsAsFenced() throws Exception {
    var beans = new DefaultListableBeanFactory();
    beans.registerBeanDefinition(
        "service", new RootBeanDefinition(copy(NeedsMissingClass.class, false)));
    assertThat(LockedBeans.findFenced(beans)).isPresent();
  }

  @Test
  void uninspectableBean_failsStartupIfHoldfastIsDisabled() throws Exception {
    withLazyBean(copy(NeedsMissingClass.class, false))
        .withConfiguration(AutoConfigurations.of(HoldfastDisabledAutoConfiguration.class))
        .withPropertyValues("holdfast.enabled=false")
        .run(context ->
            assertThat(context.getStartupFailure())
                .hasMessageContainingAll(
                    "'service', which cannot be inspected", "Missing", "disabled"));
  }
}
