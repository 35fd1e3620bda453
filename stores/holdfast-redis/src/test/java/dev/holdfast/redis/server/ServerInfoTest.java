package dev.holdfast.redis.server;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ServerInfoTest {

  @ParameterizedTest
  @CsvSource({
    "6.2.0, true",
    "6.2.13, true",
    "6.10.0, true",
    "7.0.15, true",
    "10.0.0, true",
    "255.255.255, true",
    "6.0.16, false",
    "5.9.9, false",
    "'', false",
    "unknown, false"
  })
  void version_isComparedNumerically(String version, boolean supported) {
    assertThat(ServerInfo.parse("redis_version:" + version + "\r\n").isAtLeast(6, 2))
        .isEqualTo(supported);
  }

  @ParameterizedTest
  @CsvSource({
    "0, noeviction, false",
    "0, allkeys-lru, false",
    "100, noeviction, false",
    "100, volatile-ttl, true"
  })
  void eviction_needsALimitAndAPolicy(long maxMemory, String policy, boolean mayEvict) {
    String info = "maxmemory:%d\r\nmaxmemory_policy:%s\r\n".formatted(maxMemory, policy);
    assertThat(ServerInfo.parse(info).mayEvict()).isEqualTo(mayEvict);
  }

  @ParameterizedTest
  @CsvSource({
    "redis_mode:cluster, cluster",
    "server_mode:cluster, cluster",
    "server_mode:sentinel, sentinel",
    "cluster_enabled:1, cluster",
    "cluster_enabled:0, standalone"
  })
  void mode_isParsedFromRedisModeServerModeOrClusterEnabled(String info, String mode) {
    assertThat(ServerInfo.parse(info).mode()).isEqualTo(mode);
  }

  @Test
  void identity_changesAfterRestartOrFullResync() {
    String first = ServerInfo.parse("run_id:a\r\nmaster_replid:x\r\n").identity();
    assertThat(ServerInfo.parse("run_id:a\r\nmaster_replid:x\r\n").identity()).isEqualTo(first);
    assertThat(ServerInfo.parse("run_id:b\r\nmaster_replid:x\r\n").identity()).isNotEqualTo(first);
    assertThat(ServerInfo.parse("run_id:a\r\nmaster_replid:y\r\n").identity()).isNotEqualTo(first);
  }

  @Test
  void replicas_countOnlyWhenOnline() {
    String info =
        """
        role:master
        connected_slaves:3
        slave0:ip=10.0.0.1,port=6379,state=online,offset=99,lag=0
        slave1:ip=10.0.0.2,port=6379,state=wait_bgsave,offset=0,lag=0
        slave2:ip=10.0.0.3,port=6379,state=online,offset=98,lag=1
        master_replid:x
        slave_expires_tracked_keys:0
        """;
    assertThat(ServerInfo.parse(info).replicas()).isEqualTo(2);
    assertThat(ServerInfo.parse(info).replicationId()).isEqualTo("x");
    assertThat(ServerInfo.parse("role:slave\r\n").replicas()).isZero();
  }

  @Test
  void role_identifiesAReplica() {
    assertThat(ServerInfo.parse("role:slave\r\n").replica()).isTrue();
    assertThat(ServerInfo.parse("role:master\r\n").replica()).isFalse();
  }

  @Test
  void replicasAt_countsThoseThatAreOnlineAndHaveAcknowledged() {
    ServerInfo info =
        ServerInfo.parse(
            """
            slave0:ip=10.0.0.2,port=6379,state=online,offset=100,lag=0
            slave1:ip=10.0.0.3,port=6379,state=online,offset=99,lag=0
            slave2:ip=10.0.0.4,port=6379,state=wait_bgsave,offset=100,lag=0
            master_repl_offset:100
            """);
    assertThat(info.replicasAt(info.replicationOffset())).isEqualTo(1);
  }
}
