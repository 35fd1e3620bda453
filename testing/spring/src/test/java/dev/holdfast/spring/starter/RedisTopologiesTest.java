package dev.holdfast.spring.starter;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.testing.server.RedisCluster;
import dev.holdfast.testing.server.RedisSentinel;
import dev.holdfast.testing.server.RedisServer;
import dev.holdfast.testing.server.RedisVersion;
import dev.holdfast.testing.server.TestCertificates;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.Banner;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Configuration;

/** Locks follow {@code spring.data.redis.*} to Sentinel and Cluster, and keep its TLS. */
@Tag("slow")
class RedisTopologiesTest {

  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  private static TestCertificates certificates;

  @Configuration(proxyBeanMethods = false)
  @EnableAutoConfiguration
  static class Application {}

  @BeforeAll
  static void createCertificates(@TempDir Path folder) throws Exception {
    certificates = TestCertificates.create(folder, "IP:127.0.0.1");
  }

  private static ConfigurableApplicationContext start(String... properties) {
    return new SpringApplicationBuilder(Application.class)
        .web(WebApplicationType.NONE)
        .bannerMode(Banner.Mode.OFF)
        .properties(
            "spring.ssl.bundle.pem.redis.truststore.certificate=" + certificates.caCertificate())
        // No renewal within a test, since its reply could mask a missed notification.
        .properties("holdfast.session.ttl=10m")
        .properties(properties)
        .run();
  }

  private static String nodes(List<RedisServer> servers) {
    return servers.stream().map(it -> it.host() + ":" + it.port()).collect(joining(","));
  }

  /** The application waits for another client's lock, and only a notification can end that wait. */
  private static void assertHandoff(ConfigurableApplicationContext application, String address)
      throws Exception {
    try (LockClient other =
        LockClient.connect(address + "?connectTimeout=30s&ca=" + certificates.caCertificate())) {
      DistributedLock lock = other.lock("n");
      Lease first = lock.acquire(TIMEOUT);
      CompletableFuture<Lease> waiter =
          application.getBean(LockClient.class).lock("n").acquireAsync(TIMEOUT);
      await().atMost(TIMEOUT).until(() -> waiter.isDone() || lock.inspect().queue().size() == 1);
      first.close();
      try (Lease second = waiter.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS)) {
        assertThat(second.fencingToken()).isGreaterThan(first.fencingToken());
        assertThat(lock.inspect().holders()).hasSize(1);
      }
    }
  }

  @Test
  void sentinel() throws Exception {
    try (RedisSentinel group =
            RedisSentinel.builder()
                .servers(server -> server.tls(certificates).password("secret"))
                .start();
        var application =
            start(
                "spring.data.redis.sentinel.master=" + RedisSentinel.MASTER,
                "spring.data.redis.sentinel.nodes=" + nodes(group.sentinels()),
                "spring.data.redis.password=secret",
                "spring.data.redis.ssl.bundle=redis")) {
      assertHandoff(application, group.uri());
    }
  }

  @Test
  void cluster_withShardedPubSub() throws Exception {
    RedisVersion.DISTRIBUTION.assumeAvailable();
    try (RedisCluster cluster =
            RedisCluster.builder()
                .servers(server ->
                    server.tls(certificates).password("secret").version(RedisVersion.DISTRIBUTION))
                .replicas(0)
                .start();
        var application =
            start(
                "spring.data.redis.cluster.nodes=" + nodes(cluster.servers()),
                "spring.data.redis.password=secret",
                "spring.data.redis.ssl.bundle=redis")) {
      assertHandoff(application, cluster.uri());
    }
  }

  @Test
  void holdfastUrl_withItsOwnBundle() throws Exception {
    try (RedisServer redis = RedisServer.builder().tls(certificates).start();
        var application =
            start(
                "spring.data.redis.port=" + redis.port(),
                "holdfast.url=" + redis.uri(),
                "holdfast.ssl.bundle=redis")) {
      assertHandoff(application, redis.uri());
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"url=rediss://127.0.0.1:PORT", "ssl.enabled=true"})
  void tlsWithoutABundle_isNotDropped(String property) {
    try (RedisServer redis = RedisServer.builder().tls(certificates).start();
        var application =
            start(
                "spring.data.redis.host=127.0.0.1",
                "spring.data.redis.port=" + redis.port(),
                "spring.data.redis." + property.replace("PORT", "" + redis.port()))) {
      LockClient client = application.getBean(LockClient.class);
      assertThat(client.store()).startsWith("rediss://127.0.0.1:" + redis.port());
      // The JVM's trust store does not know this issuer.
      assertThatThrownBy(() -> client.lock("n").acquire(TIMEOUT))
          .hasStackTraceContaining("TLS handshake");
    }
  }
}
