package dev.holdfast.verification.docs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.testing.ManualPage;
import dev.holdfast.testing.process.LineProcess;
import dev.holdfast.testing.server.ProductionRedis;
import dev.holdfast.testing.server.RawRedis;
import dev.holdfast.testing.server.RedisVersion;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Checks the servers of the production page. {@code ProductionPageTest} runs its application. */
@Tag("slow")
class ProductionDoctorTest {
  private static final ManualPage PAGE = ManualPage.read("docs/production.md");
  private static final String LAUNCHER =
      "holdfast() { exec \"$JAVA_HOME/bin/java\" -XX:TieredStopAtLevel=1 dev.holdfast.cli.Holdfast \"$@\"; }\n";

  @ParameterizedTest
  @MethodSource(RedisVersion.BY_DEPTH)
  void documentedServers_passTheDoctor_needALogin_andKeepTheirData(
      RedisVersion version, @TempDir Path folder) throws Exception {
    try (ProductionRedis redis = ProductionRedis.start(PAGE, folder, version)) {
      assertDoctorPasses(redis);
      assertThat(redis.denials()).isEmpty();
      redis.restartSentinel(0);
      assertLoginIsNeeded(redis);
      assertRestartKeepsTheWritesOfScripts(redis);
    }
  }

  private static void assertDoctorPasses(ProductionRedis redis) {
    String commands = redis.withLocalAddresses(PAGE.block("Check the setup"));
    ProcessBuilder builder = new ProcessBuilder("sh", "-ec", LAUNCHER + commands);
    builder.environment().keySet().removeIf(name -> name.matches("HOLDFAST_\\w+_URL"));
    builder.environment().putAll(PAGE.passwords());
    builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
    builder.environment().put("CLASSPATH", System.getProperty("java.class.path"));
    try (LineProcess shell = LineProcess.start("doctor", builder)) {
      int exitCode = shell.awaitExit(Duration.ofSeconds(90));

      String output = String.join("\n", shell.lines());
      assertThat(exitCode).as("%s%n%s", output, shell.errorLines()).isZero();
      assertThat(output).contains("reclaim", "sentinel");
    }
  }

  private static void assertLoginIsNeeded(ProductionRedis redis) throws IOException {
    for (int port : redis.ports()) {
      try (RawRedis anonymous = RawRedis.connect("127.0.0.1", port)) {
        assertThatThrownBy(() -> anonymous.command("PING")).hasMessageContaining("NOAUTH");
      }
    }
  }

  /** Redis replays a script's writes as a transaction, with the default user's permissions. */
  private static void assertRestartKeepsTheWritesOfScripts(ProductionRedis redis)
      throws IOException {
    try (RawRedis admin = redis.admin(0)) {
      // Otherwise a busy disk can delay the write until after the crash.
      admin.command("CONFIG", "SET", "appendfsync", "always");
      admin.command("EVAL", "redis.call('SET', 'a', 1); redis.call('SET', 'b', 1)", "2", "a", "b");
    }
    redis.crash(0);
    redis.startServer(0);
    try (RawRedis admin = redis.admin(0)) {
      assertThat(admin.command("EXISTS", "a", "b")).isEqualTo(2L);
    }
  }
}
