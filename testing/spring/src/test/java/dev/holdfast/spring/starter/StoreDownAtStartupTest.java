package dev.holdfast.spring.starter;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.holdfast.StoreUnavailableException;
import dev.holdfast.spring.Locked;
import dev.holdfast.testing.server.RedisServer;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;

/**
 * An application starts while its store is down, reports the outage, and works once the store is
 * up.
 */
class StoreDownAtStartupTest {

  private static final String PASSWORD = "secret-word";

  @Configuration(proxyBeanMethods = false)
  @EnableAutoConfiguration
  @Import(LockedService.class)
  static class Application {}

  static class LockedService {
    @Locked(name = "guarded", waitFor = "100ms")
    public String run() {
      return "ran";
    }
  }

  @Test
  @Tag("slow")
  void applicationStarts_andWorksOnceTheStoreIsUp() throws Exception {
    try (RedisServer redis = RedisServer.builder().password(PASSWORD).start()) {
      redis.kill();
      try (Instance instance =
          Instance.startWithWebServer(
              Application.class,
              redis,
              "spring.data.redis.password=" + PASSWORD,
              "management.endpoint.locks.access=unrestricted")) {
        LockedService service = instance.bean(LockedService.class);
        assertThatThrownBy(service::run).isInstanceOf(StoreUnavailableException.class);
        assertThat(instance.get("/actuator/health/holdfast").statusCode()).isEqualTo(503);
        assertEndpointReportsOutage(instance, redis);
        redis.restartWithoutData();
        await()
            .atMost(Duration.ofSeconds(30))
            .ignoreExceptionsInstanceOf(StoreUnavailableException.class)
            .untilAsserted(() -> assertThat(service.run()).isEqualTo("ran"));
        assertThat(instance.get("/actuator/health/holdfast").statusCode()).isEqualTo(200);
      }
    }
  }

  private static void assertEndpointReportsOutage(Instance instance, RedisServer redis)
      throws Exception {
    for (String method : List.of("GET", "DELETE")) {
      HttpResponse<String> response = instance.send(method, "/actuator/locks?name=x&token=1");
      assertThat(response.statusCode()).isEqualTo(503);
      assertThat(response.body())
          .contains("\"reason\"", redis.host() + ":" + redis.port())
          .doesNotContain(PASSWORD);
    }
    // Listing this instance's leases does not need the store.
    assertThat(instance.get("/actuator/locks").statusCode()).isEqualTo(200);
  }
}
