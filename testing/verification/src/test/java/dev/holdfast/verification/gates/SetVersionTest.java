package dev.holdfast.verification.gates;

import static java.nio.file.StandardCopyOption.COPY_ATTRIBUTES;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.testing.process.LineProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests {@code dev/set-version} in a small repository. */
class SetVersionTest {

  private static final String FIRST = "1.2.0-SNAPSHOT";

  /** The command must change the places that are marked OURS, and no others. */
  private static final Map<String, String> FILES =
      Map.of(
          "pom.xml",
          """
          <project>
            <groupId>dev.holdfast</groupId>
            <artifactId>holdfast-parent</artifactId>
            <version>OURS</version>
          </project>
          """,
          "an example/pom.xml",
          """
          <project>
            <groupId>com.example</groupId>
            <artifactId>shop</artifactId>
            <version>OURS</version>
            <properties>
              <holdfast.version>OURS</holdfast.version>
              <other.version>1.2.0</other.version>
            </properties>
            <dependencies>
              <dependency>
                <groupId>dev.holdfast</groupId>
                <artifactId>holdfast-core</artifactId>
              </dependency>
              <dependency>
                <groupId>org.other</groupId>
                <artifactId>other</artifactId>
                <version>1.2.0</version>
              </dependency>
            </dependencies>
          </project>
          """,
          "docs/page.md",
          """
          | 1.2.0 | `1.2.0-SNAPSHOT` |
          <dependency>
            <groupId>dev.holdfast</groupId>
            <artifactId>holdfast-redis</artifactId>
            <version>OURS</version>
          </dependency>
          <dependency>
            <groupId>org.other</groupId>
            <artifactId>other</artifactId>
            <version>1.2.0</version>
          </dependency>
          "dev.holdfast:holdfast-bom:OURS", "org.other:other:1.2.0"
          "dev.holdfast:holdfast-bom:1.1.0", "dev.holdfast:holdfast-bom:1.2.0-RC1"
          """,
          "CHANGELOG.md",
          "Add `dev.holdfast:holdfast-bom:1.2.0`.",
          ".gitignore",
          "target",
          "target/pom.xml",
          "<holdfast.version>1.2.0</holdfast.version>");

  @TempDir Path folder;

  @BeforeEach
  void createRepository() throws IOException {
    for (String script : List.of("dev/set-version", "dev/lib/ensure.sh", "dev/lib/build.sh")) {
      Files.copy(Path.of("../..", script), newFile(script), COPY_ATTRIBUTES);
    }
    for (var file : FILES.entrySet()) {
      Files.writeString(newFile(file.getKey()), file.getValue().replace("OURS", FIRST));
    }
    run(0, "git", "init");
  }

  @Test
  void releaseAndNextSnapshot_changeOnlyOurVersion() {
    for (String version : List.of("1.2.0", "1.2.0", "1.10.0-SNAPSHOT")) {
      run(0, "dev/set-version", version);
      assertVersion(version);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "1.3", "v1.3.0", "1.03.0", "1.3.0-snapshot", "1.3.0\n", "--force"})
  void malformedVersion_changesNothing(String version) {
    assertThat(run(64, "dev/set-version", version)).contains("is not a version like");
    assertVersion(FIRST);
  }

  @Test
  void helpOrWrongNumberOfArguments_printsOnlyTheUsage() {
    assertThat(run(0, "dev/set-version", "--help")).startsWith("Usage:");
    assertThat(run(64, "dev/set-version")).startsWith("Usage:");
    assertThat(run(64, "dev/set-version", "1.3.0", "--help")).startsWith("Usage:");
    assertVersion(FIRST);
  }

  private void assertVersion(String version) {
    FILES.forEach(
        (name, text) -> assertThat(folder.resolve(name)).hasContent(text.replace("OURS", version)));
  }

  private Path newFile(String name) throws IOException {
    Path file = folder.resolve(name);
    Files.createDirectories(file.getParent());
    return file;
  }

  private String run(int exitCode, String... command) {
    var builder = new ProcessBuilder(command).directory(folder.toFile()).redirectErrorStream(true);
    // In a hook, these variables would lead git to the real repository.
    builder.environment().keySet().removeIf(name -> name.startsWith("GIT_"));
    try (LineProcess process = LineProcess.start(command[0], builder)) {
      assertThat(process.awaitExit(Duration.ofMinutes(1)))
          .as("%s", process.lines())
          .isEqualTo(exitCode);
      return String.join("\n", process.lines());
    }
  }
}
