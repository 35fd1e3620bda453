package dev.holdfast.verification.docs;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Checks that a block with the directive {@code from} shows the code that is tested. */
class QuotedClassesTest {

  private final List<String> sources = Repository.files(name -> name.endsWith(".java"));

  @Test
  void everyQuotedParagraph_isInItsClass() {
    assertThat(Repository.pages().stream().flatMap(this::problems)).isEmpty();
  }

  @Test
  void changedOrOmittedLine_isFound() {
    String locked = "@Locked(\"room:#{#room}\")";
    String method = "public boolean book(long room, LocalDate from, LocalDate to) {";

    assertThat(problems(quoting(locked, "@Transactional", method))).isEmpty();
    assertThat(problems(quoting(locked, method))).hasSize(1);
    assertThat(problems(quoting(locked.replace("room:", "hall:")))).hasSize(1);
  }

  private static MarkdownPage quoting(String... lines) {
    String text =
        "<!-- test: from RoomBookings -->\n```java\n" + String.join("\n", lines) + "\n```";
    return MarkdownPage.parse("docs/sample.md", text.lines().toList());
  }

  private Stream<String> problems(MarkdownPage page) {
    return page.blocks().stream()
        .filter(block -> !block.quotedClasses().isEmpty())
        .flatMap(this::missingParagraphs);
  }

  private Stream<String> missingParagraphs(CodeBlock block) {
    String source = unindented(block.quotedClasses().stream().flatMap(this::linesOf)) + "\n";
    String shown = unindented(block.lines().stream().map(CodeBlock.Line::text));
    return Stream.of(shown.split("\n\n"))
        .filter(paragraph -> !source.contains("\n" + paragraph + "\n"))
        .map(paragraph -> block.location() + "not in " + block.quotedClasses() + ": " + paragraph);
  }

  private Stream<String> linesOf(String className) {
    List<String> files =
        sources.stream().filter(name -> name.endsWith("/" + className + ".java")).toList();
    assertThat(files).as("files of " + className).hasSize(1);
    return Repository.read(files.get(0)).lines();
  }

  private static String unindented(Stream<String> lines) {
    return lines.map(String::strip).collect(joining("\n"));
  }
}
