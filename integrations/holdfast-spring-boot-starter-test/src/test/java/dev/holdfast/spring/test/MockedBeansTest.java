package dev.holdfast.spring.test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mockito.Mockito.mock;

import dev.holdfast.spring.Locked;
import dev.holdfast.spring.boot.HoldfastAutoConfiguration;
import java.util.ArrayList;
import java.util.List;
import java.util.logging.Logger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

/** A mock has no proxy, and its class may have no class file. Neither is a mistake. */
class MockedBeansTest {

  interface Payments {
    @Locked("a")
    void pay();
  }

  static class Orders {
    @Locked("a")
    public void pay() {}
  }

  private final Logger logger = Logger.getLogger("dev.holdfast.spring.report.Reporter");
  private final List<String> warnings = new ArrayList<>();

  @BeforeEach
  void captureWarnings() {
    logger.setFilter(entry -> warnings.add(entry.getMessage()));
  }

  @AfterEach
  void stopCapturing() {
    logger.setFilter(null);
  }

  @ParameterizedTest
  @ValueSource(classes = {Payments.class, Orders.class})
  void mock_causesNoWarning(Class<?> type) {
    replace(type, mock(type)).run(context -> assertThat(context).hasNotFailed());

    assertThat(warnings).isEmpty();
  }

  @Test
  void realObjectInItsPlace_failsStartup() {
    replace(Orders.class, new Orders())
        .run(context -> assertThat(context).getFailure().hasMessageContaining("and no proxy"));
  }

  /** Replaces a bean as {@code @MockitoBean} does, in a context whose startup may fail. */
  private static ApplicationContextRunner replace(Class<?> type, Object replacement) {
    return new ApplicationContextRunner()
        .withConfiguration(
            AutoConfigurations.of(
                MemoryLocksAutoConfiguration.class, HoldfastAutoConfiguration.class))
        .withPropertyValues("holdfast.spring.strict=true")
        .withInitializer(context -> {
          var beans = context.getBeanFactory();
          ((BeanDefinitionRegistry) beans)
              .registerBeanDefinition("service", new RootBeanDefinition(type));
          beans.registerSingleton("service", replacement);
        });
  }
}
