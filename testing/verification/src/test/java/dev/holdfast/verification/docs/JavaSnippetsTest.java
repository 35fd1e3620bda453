package dev.holdfast.verification.docs;

import static java.util.stream.Collectors.toSet;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.testing.ReleasedManual;
import dev.holdfast.verification.docs.CodeBlock.Line;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks that every Java block in the Markdown documentation compiles, runs, prints the documented
 * output and leaks no threads.
 */
@Tag("slow")
class JavaSnippetsTest {

  @TempDir Path folder;

  @TestFactory
  Stream<DynamicTest> everyJavaBlock_runs() {
    return Repository.pages().stream()
        .flatMap(page -> JavaProgram.of(page).stream().map(program -> test(page, program)));
  }

  /** An example that has not changed since the release has run already. */
  @TestFactory
  Stream<DynamicTest> everyJavaBlockOfTheLastRelease_stillRuns() throws IOException {
    Set<String> current =
        Repository.pages().stream()
            .flatMap(page -> JavaProgram.of(page).stream().map(JavaProgram::source))
            .collect(toSet());
    return ReleasedManual.pages().entrySet().stream()
        .map(it -> MarkdownPage.parse("released " + it.getKey(), it.getValue().lines().toList()))
        .flatMap(page ->
            JavaProgram.of(page).stream()
                .filter(program -> !current.contains(program.source()))
                .map(program -> test(page, program)));
  }

  private DynamicTest test(MarkdownPage page, JavaProgram program) {
    return DynamicTest.dynamicTest(program.location(), () -> check(page, program));
  }

  private void check(MarkdownPage page, JavaProgram program) {
    try (SnippetServers servers = SnippetServers.neededBy(program.source())) {
      JavaRunner runner = new JavaRunner(folder);
      assertThat(runner.compile(program, servers.replaceAddresses(program.source()))).isEmpty();
      if (!program.run()) {
        return;
      }
      String output = runner.run(program);
      for (CodeBlock expected : ExpectedOutput.blockAfter(page, lastBlock(page, program))) {
        assertThat(ExpectedOutput.matches(expected, output))
            .as("%sprinted: %s", expected.location(), output)
            .isTrue();
      }
      await("no thread is left")
          .atMost(Duration.ofSeconds(20))
          .until(() -> holdfastThreads().isEmpty());
    }
  }

  private static CodeBlock lastBlock(MarkdownPage page, JavaProgram program) {
    List<Integer> numbers = program.lines().stream().map(Line::number).toList();
    return page.blocks().stream()
        .filter(block -> block.lines().stream().anyMatch(line -> numbers.contains(line.number())))
        .reduce((first, second) -> second)
        .orElseThrow();
  }

  private static List<String> holdfastThreads() {
    return Thread.getAllStackTraces().keySet().stream()
        .map(Thread::getName)
        .filter(name -> name.startsWith("holdfast-"))
        .toList();
  }

  @Test
  void pagesWithJava_areFound() {
    assertThat(Repository.pages().stream().flatMap(page -> JavaProgram.of(page).stream()))
        .isNotEmpty();
  }
}
