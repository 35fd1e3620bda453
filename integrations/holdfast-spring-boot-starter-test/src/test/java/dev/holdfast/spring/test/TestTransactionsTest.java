package dev.holdfast.spring.test;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.spring.fence.TestTransactions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

class TestTransactionsTest {

  private final ApplicationContextRunner runner =
      new ApplicationContextRunner()
          .withConfiguration(
              AutoConfigurations.of(
                  MemoryLocksAutoConfiguration.class, TestTransactionsAutoConfiguration.class));

  @Test
  void bean_existsWithARealStoreToo() {
    runner
        .withPropertyValues("holdfast.test.memory=false")
        .run(context -> assertThat(context.getBean(TestTransactions.class).isActive()).isFalse());
  }

  @ParameterizedTest
  @ValueSource(strings = {"org.springframework.test", "org.springframework.transaction"})
  void bean_isAbsentWithoutItsLibraries(String missing) {
    runner
        .withClassLoader(new FilteredClassLoader(missing))
        .run(context -> assertThat(context).hasNotFailed().doesNotHaveBean(TestTransactions.class));
  }
}
