package dev.holdfast.spring.starter;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockNotAcquiredException;
import dev.holdfast.spring.Locked;
import dev.holdfast.testing.server.RedisServer;
import io.micrometer.tracing.handler.DefaultTracingObservationHandler;
import io.micrometer.tracing.test.simple.SimpleSpan;
import io.micrometer.tracing.test.simple.SimpleTracer;
import java.net.URLEncoder;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.http.HttpStatus;
import org.springframework.http.ProblemDetail;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.bind.annotation.RestControllerAdvice;

/** Tests the Actuator endpoints over HTTP. */
@Tag("slow")
class ActuatorTest {

  private static final String NAME = "order/42 {ü}";
  private static final Duration TIMEOUT = Duration.ofSeconds(20);

  private static RedisServer redis;
  private static Instance instance;

  @Configuration(proxyBeanMethods = false)
  @EnableAutoConfiguration
  @Import({Orders.class, Requests.class, BusyLocks.class})
  static class Application {
    @Bean
    SimpleTracer tracer() {
      return new SimpleTracer();
    }

    /**
     * Declared here because Spring Boot creates this handler only for the tracers that it supports,
     * which exclude {@code SimpleTracer}.
     */
    @Bean
    DefaultTracingObservationHandler spans(SimpleTracer tracer) {
      return new DefaultTracingObservationHandler(tracer);
    }
  }

  static class Orders {
    @Locked("order:#{#id}")
    public String pay(String id) {
      return "paid";
    }

    @Locked(name = "order:#{#id}", waitFor = "0")
    public String ship(String id) {
      return "shipped";
    }
  }

  @RestController
  static class Requests {
    private final Orders orders;

    Requests(Orders orders) {
      this.orders = orders;
    }

    @GetMapping("/pay")
    String pay() {
      return orders.pay("7");
    }

    @GetMapping("/ship")
    String ship() {
      return orders.ship("8");
    }
  }

  /** The handler from docs/recipes.md. */
  @RestControllerAdvice
  static class BusyLocks {
    @ExceptionHandler
    ProblemDetail busy(LockNotAcquiredException busy) {
      return ProblemDetail.forStatusAndDetail(HttpStatus.CONFLICT, "the order is being processed");
    }
  }

  @BeforeAll
  static void start() {
    redis = RedisServer.start();
    instance = Instance.startWithWebServer(Application.class, redis);
  }

  @AfterAll
  static void stop() {
    instance.close();
    redis.close();
  }

  @Test
  void locksEndpoint_showsLocalLeases_andTheHoldersInTheStore() throws Exception {
    HttpResponse<String> free = instance.get("/actuator/locks?name=" + encoded(NAME));
    assertThat(free.statusCode()).isEqualTo(404);
    assertThat(free.body()).contains("\"reason\":\"nobody holds '" + NAME + "' or waits for it");
    try (Lease lease = instance.bean(LockClient.class).lock(NAME).acquire(TIMEOUT)) {
      String token = "\"token\":\"" + lease.fencingToken() + "\"";
      assertThat(instance.get("/actuator/locks").body()).contains(NAME, token, "\"VALID\"");
      assertThat(instance.get("/actuator/locks?name=" + encoded(NAME)).body())
          .contains(NAME, token, "\"holders\"");
    }
  }

  @Test
  void release_needsWriteAccessAndTheToken() throws Exception {
    try (Instance unrestricted =
        Instance.startWithWebServer(
            Application.class, redis, "management.endpoint.locks.access=unrestricted")) {
      Lease lease = unrestricted.bean(LockClient.class).lock(NAME + "2").acquire(TIMEOUT);
      String path = "/actuator/locks?name=" + encoded(NAME + "2") + "&token=";
      assertThat(instance.send("DELETE", path + lease.fencingToken()).statusCode()).isEqualTo(405);
      assertThat(unrestricted.send("DELETE", path + 1).body()).contains("\"released\":false");
      for (String malformed : List.of("x", "", "-1", "0", "9223372036854775808")) {
        assertThat(unrestricted.send("DELETE", path + malformed))
            .satisfies(it -> assertThat(it.statusCode()).isEqualTo(400))
            .satisfies(it -> assertThat(it.body()).contains("\"reason\"", "token"));
      }
      assertThat(lease.isHeld()).isTrue();
      assertThat(unrestricted.send("DELETE", path + lease.fencingToken()).body())
          .contains("\"released\":true");
      assertThat(lease.isHeld()).isFalse();
    }
  }

  private static String encoded(String name) {
    return URLEncoder.encode(name, StandardCharsets.UTF_8);
  }

  @Test
  void healthAndMeters_areExposed() throws Exception {
    instance.bean(LockClient.class).lock("metered").acquire(TIMEOUT).close();
    HttpResponse<String> health = instance.get("/actuator/health/holdfast");
    assertThat(health.statusCode()).isEqualTo(200);
    assertThat(health.body()).contains("\"UP\"", "\"session\":\"VALID\"", "\"degraded\":false");
    assertThat(instance.get("/actuator/metrics/holdfast.lock.acquire").body())
        .contains("\"store\"", "redis", "\"acquired\"");
  }

  @Test
  void busyLock_canBeMappedToHttp409() throws Exception {
    try (Lease busy = instance.bean(LockClient.class).lock("order:8").acquire(TIMEOUT)) {
      HttpResponse<String> response = instance.get("/ship");
      assertThat(response.statusCode()).isEqualTo(409);
      assertThat(response.body()).contains("the order is being processed");
      assertThat(busy.isHeld()).isTrue();
    }
    assertThat(instance.get("/ship").body()).isEqualTo("shipped");
  }

  @Test
  void waitForALock_isASpanOfItsRequest() throws Exception {
    assertThat(instance.get("/pay").body()).isEqualTo("paid");
    Collection<SimpleSpan> spans = instance.bean(SimpleTracer.class).getSpans();
    // The request's span may end after the response is sent.
    await()
        .atMost(TIMEOUT)
        .until(() -> spans.stream().anyMatch(it -> it.getName().contains("/pay")));
    SimpleSpan request =
        spans.stream().filter(it -> it.getName().contains("/pay")).findFirst().orElseThrow();
    SimpleSpan wait =
        spans.stream()
            .filter(it -> it.getTags().containsValue("order:7"))
            .findFirst()
            .orElseThrow();
    assertThat(wait.getName()).isEqualTo("lock wait");
    assertThat(wait.getParentId()).isEqualTo(request.getSpanId());
    assertThat(wait.getTags())
        .containsEntry("holdfast.lock.name", "order:7")
        .containsEntry("store", "redis")
        .containsEntry("outcome", "acquired");
  }
}
