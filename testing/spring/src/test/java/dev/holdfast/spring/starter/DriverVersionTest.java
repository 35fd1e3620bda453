package dev.holdfast.spring.starter;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.Credentials;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.testing.server.RawRedis;
import dev.holdfast.testing.server.RedisServer;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/**
 * Tests connecting with the Lettuce version that Spring Boot manages. Boot 4 uses Lettuce 7, whose
 * DNS resolver and handshake differ from those of Lettuce 6.
 */
class DriverVersionTest {

  @Test
  void connectingByHostNameWithCredentialsSupplier_causesNoServerError() throws Exception {
    try (RedisServer server = RedisServer.builder().password("secret").start();
        RawRedis raw = server.raw();
        LockClient client =
            LockClient.builder("redis://localhost:" + server.port() + "?connectTimeout=30s")
                .credentials(() -> Credentials.ofPassword("secret"))
                .connect();
        Lease lease = client.lock("n").acquire(Duration.ofSeconds(30))) {
      assertThat(lease.isHeld()).isTrue();
      assertThat(raw.info("errorstats")).doesNotContainKey("errorstat_ERR");
    }
  }
}
