package dev.holdfast.verification.docs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Verifies that each documentation check detects a deliberate error in a sample page. */
class DocsChecksTest {

  @TempDir Path folder;

  private static MarkdownPage page(String... lines) {
    return MarkdownPage.parse("docs/sample.md", List.of(lines));
  }

  private static JavaProgram program(String... lines) {
    return JavaProgram.of(page(lines)).get(0);
  }

  @Test
  void javaThatDoesNotCompile_isFoundAtItsLine() {
    JavaProgram program = program("# Sample", "", "```java", "", "Lease lease = 42;", "```");

    List<String> problems = new JavaRunner(folder).compile(program, program.source());

    assertThat(problems).hasSize(1);
    assertThat(problems.get(0)).contains("docs/sample.md:3", "line 5", "incompatible types");
  }

  @Test
  void javaThatCallsAMissingMethod_isFound() {
    JavaProgram program =
        program("```java", "LockClient.connect(\"memory:\").lock(\"a\").lockForEver();", "```");

    assertThat(new JavaRunner(folder).compile(program, program.source())).hasSize(1);
  }

  @Test
  void javaThatFails_isFound() {
    JavaProgram program = program("<!-- test:", "...", "check(1 > 2);", "-->", "```java", "```");
    JavaRunner runner = new JavaRunner(folder);

    assertThat(runner.compile(program, program.source())).isEmpty();
    assertThatThrownBy(() -> runner.run(program)).hasRootCauseMessage("check failed");
  }

  @Test
  void blocksJoinedByContinuesDirective_formOneProgram() {
    MarkdownPage page =
        page(
            "```java",
            "int one = 1;",
            "```",
            "<!-- test: continues -->",
            "```java",
            "System.out.println(one);",
            "```");
    JavaProgram program = JavaProgram.of(page).get(0);
    JavaRunner runner = new JavaRunner(folder);

    assertThat(JavaProgram.of(page)).hasSize(1);
    assertThat(runner.compile(program, program.source())).isEmpty();
    assertThat(runner.run(program)).isEqualTo("1" + System.lineSeparator());
  }

  @Test
  void unexpectedOutput_isFound() {
    MarkdownPage page =
        page("```java", "```", "<!-- test: output -->", "```text", "held: …, 3", "```");
    CodeBlock expected = page.blocks().get(1);

    assertThat(ExpectedOutput.blockAfter(page, page.blocks().get(0))).containsExactly(expected);
    assertThat(ExpectedOutput.matches(expected, "held: (true), 3\n")).isTrue();
    assertThat(ExpectedOutput.matches(expected, "held: true, 4")).isFalse();
  }

  @Test
  void failingCommand_isFound() {
    ShellRunner runner = new ShellRunner(folder);

    assertThat(runner.run("false; true").exitCode()).isEqualTo(1);
    assertThat(runner.run("echo $UNKNOWN_VARIABLE").exitCode()).isEqualTo(1);
    assertThat(runner.checkSyntax("if true; echo").output()).contains("syntax error");
    assertThat(runner.run("echo out; echo err >&2").output()).isEqualTo("out\nerr\n");
  }

  @Test
  void linkToMissingFile_isFound() {
    assertThat(LinkChecker.problems(page("[a](../README.md) and", "[b](../NONE.md)")))
        .containsExactly("docs/sample.md:2: there is no NONE.md");
  }

  @Test
  void linkToMissingHeading_isFound() {
    MarkdownPage page = page("## What it's for: `a`, b", "", "[a](#what-its-for-a-b) [b](#none)");

    assertThat(LinkChecker.problems(page))
        .containsExactly("docs/sample.md:3: docs/sample.md has no heading #none");
  }

  @Test
  void formatViolations_areFound() {
    MarkdownPage page = page("x".repeat(101), "\t", "<!-- test: maybe -->", "```", "```");

    assertThat(PageFormat.problems(page)).hasSize(4);
  }

  @Test
  void notRunDirective_requiresAReason() {
    assertThat(PageFormat.problems(page("<!-- test: not run -->", "```sh", "```"))).hasSize(1);
  }

  @Test
  void referencesToMissingCode_areFound() {
    MarkdownPage page =
        page("`LeaseClockWrongTest` and `NoSuchCaseTest`, but `JavaRunner.run` is there");

    assertThat(new CodeReferences().problems(page)).hasSize(2);
    assertThat(new CodeReferences().problems(page("`Lease.isHold()`"))).hasSize(1);
  }

  @Test
  void wrongVersion_isFound() {
    MarkdownPage page =
        page(
            "```xml", "<artifactId>holdfast-redis</artifactId>", "<version>0.0.9</version>", "```");

    assertThat(CodeReferences.invalidCoordinates(page)).hasSize(1);
    assertThat(CodeReferences.invalidCoordinates(page("`dev.holdfast:holdfast-redis:0.0.9`")))
        .hasSize(1);
  }

  @Test
  void quotedMessage_isSplitAtVariableParts() {
    assertThat(
            QuotedMessages.fragmentsOf(page("says *Lock 'order:42' is … not free* and **bold**.")))
        .containsExactly("Lock '", "' is", "not free");
  }
}
