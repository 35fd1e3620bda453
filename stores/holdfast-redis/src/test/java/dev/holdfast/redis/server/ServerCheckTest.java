package dev.holdfast.redis.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.StoreRefusedException;
import dev.holdfast.redis.error.RedisErrors;
import dev.holdfast.redis.options.RedisOptions;
import dev.holdfast.spi.StoreAddress;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A server on which the client could not keep its guarantees is not used. */
class ServerCheckTest {

  private static final String PRIMARY =
      """
      redis_version:7.0.15
      run_id:a
      master_replid:b
      uptime_in_seconds:10
      server_time_usec:1700000000000000
      maxmemory_policy:noeviction
      """;

  private static List<String> check(String info) {
    RedisOptions options = RedisOptions.of(StoreAddress.parse("redis://127.0.0.1"));
    return new ServerCheck(options, new RedisErrors(options))
        .check(ServerInfo.parse(info), /* singleSocket= */ true);
  }

  @Test
  void primary_isAccepted_butNotAReplica() {
    assertThat(check(PRIMARY)).isEmpty();
    assertThatThrownBy(() -> check(PRIMARY + "role:slave")).hasMessageContaining("is a replica");
  }

  @ParameterizedTest
  @ValueSource(strings = {"run_id", "master_replid", "uptime_in_seconds", "server_time_usec"})
  void serverThatHidesAField_isAccepted(String field) {
    assertThat(check(PRIMARY.replace(field, "hidden"))).isEmpty();
  }

  @Test
  void evictingPolicy_isRefused_andAnUnknownOneOnlyWarns() {
    assertThatThrownBy(() -> check(PRIMARY.replace("noeviction", "allkeys-lru")))
        .isInstanceOf(StoreRefusedException.class)
        .hasMessageContainingAll("allkeys-lru", "eviction=ignore");
    assertThat(check(PRIMARY.replace("maxmemory_policy", "hidden"))).hasSize(1);
  }
}
