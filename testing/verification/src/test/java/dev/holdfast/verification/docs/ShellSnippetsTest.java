package dev.holdfast.verification.docs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks that every shell block in the Markdown documentation exits and prints as documented. The
 * {@code ./holdfast} launcher script builds the sources, so it runs in a copy of them, where it
 * cannot disturb the Maven build that runs this test.
 */
@Tag("slow")
class ShellSnippetsTest {

  @TempDir static Path sourceCopy;

  @TempDir Path folder;

  @BeforeAll
  @Timeout(value = 10, unit = TimeUnit.MINUTES)
  static void build() throws IOException, InterruptedException {
    Repository.copyTo(sourceCopy);
    LauncherBuild.installInto(sourceCopy);
    Path log = sourceCopy.resolve("build.txt");
    Process launcher =
        new ProcessBuilder(sourceCopy.resolve("holdfast").toString(), "--version")
            .redirectErrorStream(true)
            .redirectOutput(log.toFile())
            .start();
    assertThat(launcher.waitFor()).as(Files.readString(log)).isZero();
    assertThat(Files.readString(log)).contains("holdfast " + CodeReferences.projectVersion());
  }

  @TestFactory
  Stream<DynamicTest> everyShellBlock_runs() {
    return Repository.pages().stream()
        .flatMap(page -> ShellScript.of(page).stream().map(script -> test(page, script)));
  }

  private DynamicTest test(MarkdownPage page, ShellScript script) {
    return DynamicTest.dynamicTest(script.location(), () -> check(page, script));
  }

  private void check(MarkdownPage page, ShellScript script) throws IOException {
    ShellRunner runner = new ShellRunner(folder).withLauncherOf(sourceCopy);
    if (!script.run()) {
      assertThat(runner.checkSyntax(script.text()).output()).isEmpty();
      return;
    }
    try (SnippetServers servers = SnippetServers.neededBy(script.text())) {
      ShellRunner.Result result = runner.run(servers.replaceAddresses(script.text()));
      assertThat(result.exitCode()).as(result.output()).isEqualTo(script.exitCode());
      for (CodeBlock expected : ExpectedOutput.blockAfter(page, script.last())) {
        assertThat(ExpectedOutput.matches(expected, result.output()))
            .as("%sprinted: %s", expected.location(), result.output())
            .isTrue();
      }
    } finally {
      await("the embedded Redis has ended")
          .atMost(Duration.ofSeconds(20))
          .until(() -> !runner.isEmbeddedRedisRunning());
    }
  }

  @Test
  void readmeCommand_isAmongTheScripts() {
    assertThat(ShellScript.of(Repository.page("README.md")))
        .anyMatch(script -> script.run() && script.text().contains("./holdfast run demo -- "));
  }
}
