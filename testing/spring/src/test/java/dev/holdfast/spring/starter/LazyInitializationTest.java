package dev.holdfast.spring.starter;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.spring.Locked;
import dev.holdfast.spring.LockedDeclarationException;
import dev.holdfast.spring.Locks;
import dev.holdfast.spring.shutdown.GuardedCalls;
import org.junit.jupiter.api.Test;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Configuration;

/** Locking and the startup checks work with lazy bean initialization. */
class LazyInitializationTest {

  @Configuration(proxyBeanMethods = false)
  @EnableAutoConfiguration
  static class Application {}

  static class LockedService {
    @Locked("guarded")
    public String name() {
      return Locks.currentLease().orElseThrow().name();
    }
  }

  static class Faulty {
    @Locked("order:#{#oderId}")
    public void pay(String orderId) {}
  }

  private static ConfigurableApplicationContext start(Class<?> bean) {
    return new SpringApplicationBuilder(Application.class, bean)
        .web(WebApplicationType.NONE)
        .lazyInitialization(true)
        .properties("holdfast.url=memory://LazyInitializationTest")
        .run();
  }

  @Test
  void lazyBean_isLocked_andTrackedForShutdown() {
    try (ConfigurableApplicationContext context = start(LockedService.class)) {
      assertThat(context.getBean(GuardedCalls.class).isRunning()).isTrue();
      assertThat(context.getBean(LockedService.class).name()).isEqualTo("guarded");
    }
  }

  @Test
  void invalidAnnotationOnALazyBean_failsStartup() {
    assertThatThrownBy(() -> start(Faulty.class).close())
        .isInstanceOf(LockedDeclarationException.class);
  }
}
