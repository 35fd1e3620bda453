package dev.holdfast.redis;

import static dev.holdfast.redis.TestClients.WAIT_TIMEOUT;
import static dev.holdfast.redis.TestClients.assertCanLock;
import static dev.holdfast.redis.TestClients.command;
import static dev.holdfast.redis.TestClients.hostAndPort;
import static dev.holdfast.redis.TestClients.lenientBuilder;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.holdfast.LockClient;
import dev.holdfast.StoreRefusedException;
import dev.holdfast.testing.LogCapture;
import dev.holdfast.testing.server.RedisSentinel;
import dev.holdfast.testing.server.RedisServer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Servers that may evict held locks are reported or refused. */
class EvictionWarningTest {

  private static RedisServer server(String limit, String policy) {
    return RedisServer.builder()
        .config("maxmemory " + limit)
        .config("maxmemory-policy " + policy)
        .start();
  }

  @ParameterizedTest
  @CsvSource({
    "redis, 100mb, allkeys-lru, nothing, allkeys-lru",
    "redis, 0, allkeys-lfu, maxmemory, allkeys-lfu",
    "redis, 0, noeviction, maxmemory_policy, does not report",
    "redis-plain, 100mb, volatile-lru, nothing, volatile-lru",
    "redlock, 0, volatile-ttl, maxmemory, volatile-ttl"
  })
  void evictingServer_isReportedRefusedOrIgnored_dependingOnTheEvictionOption(
      String scheme, String limit, String policy, String hiddenInfoField, String reason)
      throws Exception {
    try (RedisServer server = server(limit, policy);
        RewritingProxy proxy = RewritingProxy.hiding(server, hiddenInfoField);
        LogCapture log = LogCapture.warningsOf("dev.holdfast.redis.connection")) {
      String uri = scheme + "://" + proxy.address();
      try (LockClient warningClient = lenientBuilder(uri + "?eviction=warn").connect();
          LockClient ignoring = lenientBuilder(uri + "?eviction=ignore").connect()) {
        assertThat(warningClient.storeWarnings())
            .singleElement()
            .asString()
            .contains(proxy.address(), reason, "noeviction");
        assertThat(ignoring.storeWarnings()).isEmpty();
        command(server, "CLIENT", "KILL", "USER", "default");
        assertCanLock(warningClient);
        assertThat(log.messages()).containsOnlyOnceElementsOf(warningClient.storeWarnings());
      }
      assertThatThrownBy(() -> lenientBuilder(uri + "?eviction=refuse").connect())
          .isInstanceOf(StoreRefusedException.class)
          .hasMessageContainingAll(reason, "eviction=ignore");
      if (scheme.equals("redis") && !hiddenInfoField.equals("maxmemory_policy")) {
        assertThatThrownBy(() -> lenientBuilder(uri).connect()).hasMessageContaining(reason);
      } else {
        try (LockClient byDefault = lenientBuilder(uri).connect()) {
          assertThat(byDefault.storeWarnings()).hasSize(1);
        }
      }
    }
  }

  @ParameterizedTest
  @CsvSource({
    "redis, 100mb, volatile-lru",
    "redis, 0, allkeys-lru",
    "redis-plain, 100mb, noeviction"
  })
  void safeServer_isAccepted(String scheme, String limit, String policy) {
    try (RedisServer server = server(limit, policy);
        LockClient client =
            lenientBuilder(scheme + "://" + hostAndPort(server) + "?eviction=refuse").connect()) {
      assertThat(client.storeWarnings()).isEmpty();
    }
  }

  @Test
  void unknownEvictionOption_isRejected() {
    try (RedisServer server = RedisServer.start()) {
      assertThatThrownBy(() -> LockClient.connect(server.uri() + "?eviction=yes"))
          .isInstanceOf(IllegalArgumentException.class)
          .hasMessageContaining("warn, refuse, ignore");
    }
  }

  @Test
  @Tag("slow")
  void failover_appliesThePolicyOfTheNewPrimary() throws Exception {
    try (RedisSentinel group =
        RedisSentinel.builder().servers(server -> server.config("maxmemory 100mb")).start()) {
      command(group.primary(), "CONFIG", "SET", "maxmemory-policy", "volatile-lru");
      group
          .replicas()
          .forEach(replica -> command(replica, "CONFIG", "SET", "maxmemory-policy", "allkeys-lru"));
      try (LockClient warningClient = lenientBuilder(group.uri() + "?eviction=warn").connect();
          LockClient refusingClient = lenientBuilder(group.uri() + "?longestTtl=0s").connect()) {
        assertThat(warningClient.storeWarnings()).isEmpty();

        RedisServer promoted = group.failOver();
        await()
            .atMost(WAIT_TIMEOUT)
            .untilAsserted(() -> {
              assertThat(warningClient.storeWarnings())
                  .singleElement()
                  .asString()
                  .contains(hostAndPort(promoted));
              assertThatThrownBy(() -> refusingClient.list("*").toList())
                  .hasMessageContaining("allkeys-lru");
            });

        command(promoted, "CONFIG", "SET", "maxmemory-policy", "noeviction");
        command(promoted, "CLIENT", "KILL", "USER", "default");
        await().atMost(WAIT_TIMEOUT).until(() -> warningClient.storeWarnings().isEmpty());
        await()
            .atMost(WAIT_TIMEOUT)
            .ignoreExceptionsInstanceOf(StoreRefusedException.class)
            .untilAsserted(() -> assertCanLock(refusingClient));
      }
    }
  }
}
