package dev.holdfast.spring.starter;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.LockClient;
import dev.holdfast.spring.boot.store.RedisDetails;
import org.junit.jupiter.api.Test;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/** Applications with less common configurations also start. */
class UncommonSetupsTest {

  @Configuration(proxyBeanMethods = false)
  @EnableAutoConfiguration
  static class Plain {}

  @Configuration(proxyBeanMethods = false)
  @EnableAutoConfiguration
  static class TwoClients {
    @Bean
    LockClient one() {
      return LockClient.connect("memory:");
    }

    @Bean
    LockClient other() {
      return LockClient.connect("memory:");
    }
  }

  private static SpringApplicationBuilder application(Class<?> type) {
    return new SpringApplicationBuilder(type).web(WebApplicationType.NONE);
  }

  @Test
  void twoClientsWithoutAPrimary_startWithoutAHealthIndicator() {
    try (var context = application(TwoClients.class).run()) {
      assertThat(context.getBeansOfType(LockClient.class)).hasSize(2);
      assertThat(context.containsBean("holdfastHealthIndicator")).isFalse();
    }
  }

  @Test
  void ipv6RedisHost_isBracketed() {
    try (var context =
        application(Plain.class).run("--spring.data.redis.host=::1", "--holdfast.url=memory:")) {
      assertThat(context.getBean(RedisDetails.class).address().url())
          .isEqualTo("redis://[::1]:6379");
    }
  }
}
