package dev.holdfast.spring.boot4;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.spring.boot.HoldfastAutoConfiguration;
import dev.holdfast.spring.boot.HoldfastConfigurationException;
import dev.holdfast.spring.boot.store.RedisDetails;
import dev.holdfast.spring.boot.store.StoreChoice;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.container.ContainerImageMetadata;
import org.springframework.boot.data.redis.autoconfigure.DataRedisAutoConfiguration;
import org.springframework.boot.data.redis.autoconfigure.DataRedisConnectionDetails;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

/** The address that the starter derives from Spring Boot's settings. Nothing connects to it. */
class RedisDetailsAutoConfigurationTest {

  private final ApplicationContextRunner runner =
      new ApplicationContextRunner()
          .withConfiguration(
              AutoConfigurations.of(
                  DataRedisAutoConfiguration.class, RedisDetailsAutoConfiguration.class));

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          port=1 | database=2 | redis://localhost:1/2
          port=1 | ssl.enabled=true | rediss://localhost:1
          port=1 | url=rediss://localhost:2 | rediss://localhost:2
          sentinel.nodes=localhost:1 | sentinel.master=main | redis-sentinel://localhost:1/main
          cluster.nodes[0]=localhost:1 | cluster.nodes[1]=[::1]:2 | redis-cluster://localhost:1,[::1]:2
          """)
  void address_keepsTheTopologyAndTls(String first, String second, String url) {
    runner
        .withPropertyValues("spring.data.redis." + first, "spring.data.redis." + second)
        .run(it -> assertThat(it.getBean(RedisDetails.class).address().url()).isEqualTo(url));
  }

  /** Testcontainers and Docker Compose register their details with the name of the image. */
  @ParameterizedTest
  @CsvSource({"true, redis://localhost:1?local=true", "false, redis://localhost:1"})
  void onlyAServiceConnection_isLocal(boolean container, String url) {
    DataRedisConnectionDetails details =
        new DataRedisConnectionDetails() {
          @Override
          public Standalone getStandalone() {
            return Standalone.of("localhost", 1);
          }
        };
    runner
        .withConfiguration(AutoConfigurations.of(HoldfastAutoConfiguration.class))
        .withPropertyValues("holdfast.fail-fast=false")
        .withBean(
            DataRedisConnectionDetails.class,
            () -> details,
            definition -> {
              if (container) {
                new ContainerImageMetadata("redis:8").addTo(definition);
              }
            })
        .run(it -> {
          StoreChoice choice = it.getBean(StoreChoice.class);
          assertThat(choice.withLocal(choice.get(), it.getBeanFactory()).url()).isEqualTo(url);
        });
  }

  @Test
  void staticPrimaryAndReplicas_areRefused() {
    runner
        .withPropertyValues("spring.data.redis.masterreplica.nodes=localhost:1,localhost:2")
        .run(it ->
            assertThatThrownBy(() -> it.getBean(RedisDetails.class).address())
                .isInstanceOf(HoldfastConfigurationException.class)
                .hasMessageContaining("cannot find the primary after a failover"));
  }
}
