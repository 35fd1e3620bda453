package dev.holdfast.redis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.assertj.core.util.Throwables.getStackTrace;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.StoreRefusedException;
import dev.holdfast.testing.server.RedisSentinel;
import dev.holdfast.testing.server.RedisServer;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Addresses that only a server can tell to be right or wrong. */
class AddressMistakesTest {

  private static final String PATIENT = "?connectTimeout=PT30S&timeout=0.5m";

  @Test
  @Tag("slow")
  void newlineInARefusedPassword_isNamed() {
    try (RedisServer server = RedisServer.builder().password("s3cret").start()) {
      assertThat(refusal("valkey://:s3cret\n@" + host(server)))
          .contains("the password ends with a newline")
          .doesNotContain("s3cret");
    }
  }

  @Test
  void passwordThatTheServerEchoes_isInNoMessageOrCause() {
    try (RedisServer server =
        RedisServer.builder()
            .config("rename-command AUTH \"\"")
            .config("rename-command HELLO \"\"")
            .start()) {
      for (String scheme : List.of("redis", "redis-cluster", "redis-plain")) {
        assertThat(refusal(scheme + "://:s3cret@" + host(server)))
            .contains("unknown command")
            .doesNotContain("s3cret");
      }
    }
  }

  @Test
  @Tag("slow")
  void sentinelForms_shareLocks_orShowWhatToWrite() throws InterruptedException {
    try (RedisSentinel group = RedisSentinel.builder().start()) {
      String base = "redis-sentinel://" + host(group.sentinels().get(0));
      try (LockClient ours = LockClient.connect(base + "/main" + PATIENT + "&db=3");
          Lease lease = ours.lock("job").acquire()) {
        for (String end : List.of("#main", "&sentinelMasterId=main")) {
          try (LockClient other = LockClient.connect(base + "/3" + PATIENT + end)) {
            assertThat(other.lock(lease.name()).tryAcquire(Duration.ZERO)).isEmpty();
          }
        }
      }
      assertThat(refusal(base + "/main/3")).contains("you may mean /main?db=3");
      assertThat(refusal(base + "/main/")).contains("you may mean /main");
    }
  }

  private static String host(RedisServer server) {
    return server.host() + ":" + server.port();
  }

  private static String refusal(String address) {
    return getStackTrace(
        catchThrowableOfType(
            StoreRefusedException.class, () -> LockClient.connect(address + PATIENT).close()));
  }
}
