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

/** Address mistakes that can be detected only by connecting to a server. */
class AddressMistakesTest {

  private static final String LONG_TIMEOUTS = "?connectTimeout=PT30S&timeout=0.5m";

  @Test
  @Tag("slow")
  void newlineInRejectedPassword_isReported() {
    try (RedisServer server = RedisServer.builder().password("s3cret").start()) {
      assertThat(refusalStackTrace("valkey://:s3cret\n@" + hostAndPort(server)))
          .contains("the password ends with a newline")
          .doesNotContain("s3cret");
    }
  }

  @Test
  void passwordEchoedByServer_isOmittedFromMessagesAndCauses() {
    try (RedisServer server =
        RedisServer.builder()
            .config("rename-command AUTH \"\"")
            .config("rename-command HELLO \"\"")
            .start()) {
      for (String scheme : List.of("redis", "redis-cluster", "redis-plain")) {
        assertThat(refusalStackTrace(scheme + "://:s3cret@" + hostAndPort(server)))
            .contains("unknown command")
            .doesNotContain("s3cret");
      }
    }
  }

  @Test
  @Tag("slow")
  void sentinelAddressVariants_shareLocks_orSuggestTheCorrectForm() throws InterruptedException {
    try (RedisSentinel group = RedisSentinel.builder().start()) {
      String base = "redis-sentinel://" + hostAndPort(group.sentinels().get(0));
      try (LockClient holder = LockClient.connect(base + "/main" + LONG_TIMEOUTS + "&db=3");
          Lease lease = holder.lock("job").acquire()) {
        for (String suffix : List.of("#main", "&sentinelMasterId=main")) {
          try (LockClient other = LockClient.connect(base + "/3" + LONG_TIMEOUTS + suffix)) {
            assertThat(other.lock(lease.name()).tryAcquire(Duration.ZERO)).isEmpty();
          }
        }
      }
      assertThat(refusalStackTrace(base + "/main/3")).contains("you may mean /main?db=3");
      assertThat(refusalStackTrace(base + "/main/")).contains("you may mean /main");
    }
  }

  private static String hostAndPort(RedisServer server) {
    return server.host() + ":" + server.port();
  }

  private static String refusalStackTrace(String address) {
    return getStackTrace(
        catchThrowableOfType(
            StoreRefusedException.class,
            () -> LockClient.connect(address + LONG_TIMEOUTS).close()));
  }
}
