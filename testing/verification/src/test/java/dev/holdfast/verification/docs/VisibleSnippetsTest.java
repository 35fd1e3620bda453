package dev.holdfast.verification.docs;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks that every Java block in the Markdown documentation compiles as readers see it, without
 * the test code that is hidden in an HTML comment before the block.
 */
class VisibleSnippetsTest {

  @TempDir Path folder;

  @Test
  void everyJavaBlock_compilesWhenCopied() {
    assertThat(Repository.pages().stream().flatMap(page -> problems(page).stream())).isEmpty();
  }

  @Test
  void visibleCallOfTestOnlyCheckMethod_failsToCompile() {
    assertThat(problems("```java", "check(true);", "```"))
        .singleElement()
        .asString()
        .contains("check");
  }

  @Test
  void useOfVariableDeclaredInHiddenLines_failsToCompile() {
    assertThat(problems("<!-- test:", "int rounds = 2;", "-->", "```java", "rounds--;", "```"))
        .singleElement()
        .asString()
        .contains("rounds");
  }

  @Test
  void undeclaredLocksVariable_compilesOnlyIfTheProseMentionsIt() {
    assertThat(problems("```java", "locks.close();", "```")).hasSize(1);
    assertThat(problems("`locks` is a client.", "```java", "locks.close();", "```")).isEmpty();
  }

  private List<String> problems(String... lines) {
    return problems(MarkdownPage.parse("docs/sample.md", List.of(lines)));
  }

  private List<String> problems(MarkdownPage page) {
    JavaRunner runner = new JavaRunner(folder);
    return JavaProgram.visibleOf(page).stream()
        .flatMap(program -> runner.compile(program, program.source()).stream())
        .toList();
  }
}
