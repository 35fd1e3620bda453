package dev.holdfast.verification.compat;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.guard.StaleTokenException;
import dev.holdfast.testing.server.RawRedis;
import dev.holdfast.testing.server.RedisServer;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.Statement;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * A guard protects a resource by storing the highest fencing token that it has accepted. Checks
 * that a released version of Holdfast and the current one read each other's stored tokens, and
 * reject older ones.
 */
@Tag("slow")
@ParameterizedClass(name = "created by {0}, shared with {1}")
@MethodSource("dev.holdfast.verification.compat.Version#pairs")
class GuardDataTest implements UsesReleases {

  /** Too large for a double to represent exactly, like real tokens. */
  private static final long TOKEN = (1L << 60) + 1;

  private interface Write {
    String perform(GuardedWrites guards, long token) throws Exception;
  }

  @Parameter(0)
  Version creator;

  @Parameter(1)
  Version other;

  @Test
  void fileGuard_isCompatible(@TempDir Path folder) throws Exception {
    assertVersionsAlternate((guards, token) -> guards.file(folder.resolve("report"), token));
  }

  @Test
  void jdbcGuard_isCompatible() throws Exception {
    try (Connection connection = DriverManager.getConnection("jdbc:h2:mem:")) {
      assertVersionsAlternate((guards, token) -> guards.jdbc(connection, token));
    }
  }

  @Test
  void fencedTable_isCompatible() throws Exception {
    try (Connection connection = DriverManager.getConnection("jdbc:h2:mem:");
        Statement statement = connection.createStatement()) {
      statement.execute("CREATE TABLE report (id INT PRIMARY KEY, body BIGINT, fence BIGINT)");
      statement.execute("INSERT INTO report VALUES (1, 0, 0)");
      assertVersionsAlternate((guards, token) -> guards.fencedRow(connection, token));
    }
  }

  @Test
  void redisGuard_isCompatible() throws Exception {
    try (RedisServer server = RedisServer.start();
        RawRedis redis = server.raw()) {
      assertVersionsAlternate((guards, token) -> guards.redis(redis::command, token));
    }
  }

  private void assertVersionsAlternate(Write write) throws Exception {
    assertThat(write.perform(creator.guards(), TOKEN)).isEqualTo("0");
    assertOnlyNewerTokenIsAccepted(other, write, TOKEN);
    assertOnlyNewerTokenIsAccepted(creator, write, TOKEN + 1);
  }

  private static void assertOnlyNewerTokenIsAccepted(
      Version version, Write write, long lastAcceptedToken) throws Exception {
    GuardedWrites guards = version.guards();
    assertThatThrownBy(() -> write.perform(guards, lastAcceptedToken - 1))
        .isInstanceOf(version.load(StaleTokenException.class))
        .hasMessageContaining(Long.toString(lastAcceptedToken));
    assertThat(write.perform(guards, lastAcceptedToken + 1))
        .isEqualTo(Long.toString(lastAcceptedToken));
  }
}
