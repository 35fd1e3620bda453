package dev.holdfast.spring.guarantees;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.spring.HoldfastTemplate;
import dev.holdfast.spring.Locked;
import dev.holdfast.spring.TestApplication;
import dev.holdfast.spring.boot.TestContexts;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;

/** An application whose fenced work would run unchecked is refused. */
class UnfenceableApplicationTest {
  static class Service {
    @Locked(name = "a", fenced = true)
    @Transactional
    public void run() {}
  }

  static class CallsItself extends Service {
    public void caller() {
      run();
    }
  }

  @EnableTransactionManagement(order = 0)
  static class CommitsAfterTheRelease extends Service {}

  static class FinalMethod {
    @Locked(name = "a", fenced = true)
    public final void run() {}
  }

  static class Asynchronous {
    @Locked(name = "a", fenced = true)
    public CompletableFuture<String> run() {
      return CompletableFuture.completedFuture("done");
    }
  }

  static class Manager {
    @Bean
    JdbcTransactionManager transactionManager() {
      return new JdbcTransactionManager(new DriverManagerDataSource("jdbc:h2:mem:"));
    }
  }

  @ParameterizedTest
  @ValueSource(
      classes = {
        CallsItself.class,
        CommitsAfterTheRelease.class,
        FinalMethod.class,
        Asynchronous.class
      })
  void methodThatEscapesTheFence_failsStartup(Class<?> bean) {
    assertThatThrownBy(() -> TestApplication.start("memory:", Manager.class, bean).close())
        .hasMessageContaining("cannot be fenced");
  }

  @Test
  void ordinaryMethod_needsOnlyATransactionManager() {
    TestApplication.start("memory:", Manager.class, Service.class).close();

    assertThatThrownBy(() -> TestApplication.start("memory:", Service.class).close())
        .hasMessageContaining("no JDBC or JPA transaction manager");
  }

  @Test
  void disabledHoldfast_refusesFencedMethodsAndTemplateCalls() {
    var disabled =
        new ApplicationContextRunner().withUserConfiguration(TestContexts.DISABLED_CONFIGURATION);

    disabled
        .withBean(Service.class)
        .run(it -> assertThat(it).getFailure().hasMessageContaining("Holdfast is disabled"));
    disabled.run(it -> {
      HoldfastTemplate.Call call = it.getBean(HoldfastTemplate.class).lock("a").fenced();
      assertThatThrownBy(() -> call.run(LockFixture::mustNotRun))
          .hasMessageContaining("Holdfast is disabled");
    });
  }
}
