package dev.holdfast.cli.process;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.testing.server.RedisServer;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("slow")
class SettingSourcesTest {
  @ParameterizedTest
  @ValueSource(strings = {"run x -- true", "ls", "doctor"})
  void refusal_namesTheInheritedVariables(String arguments, @TempDir Path folder) throws Exception {
    try (RedisServer server = RedisServer.builder().password("right").start()) {
      String errors =
          CliProcess.command(folder, arguments.split(" ", -1))
              .environment("HOLDFAST_URL", "redis://127.0.0.1:" + server.port())
              .environment(
                  "HOLDFAST_PASSWORD_FILE",
                  Files.writeString(folder.resolve("pw"), "s3cret").toString())
              .environment("HOLDFAST_PREVIOUS_URL", "memory:")
              .run()
              .expect(69)
              .err();
      assertThat(errors)
          .contains(
              "address from HOLDFAST_URL",
              "password from HOLDFAST_PASSWORD_FILE",
              "previous store from HOLDFAST_PREVIOUS_URL")
          .doesNotContain("s3cret");
    }
  }
}
