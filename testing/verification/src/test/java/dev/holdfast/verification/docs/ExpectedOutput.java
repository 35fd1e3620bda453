package dev.holdfast.verification.docs;

import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Compares a snippet's output with the output that its page documents. */
final class ExpectedOutput {

  private static final String WILDCARD = "…";

  private ExpectedOutput() {}

  /** Returns the output block that follows a snippet's last block, if there is one. */
  static List<CodeBlock> blockAfter(MarkdownPage page, CodeBlock last) {
    int next = page.blocks().indexOf(last) + 1;
    return next < page.blocks().size() && page.blocks().get(next).hasDirective("output")
        ? List.of(page.blocks().get(next))
        : List.of();
  }

  /** Whether the output matches the expected block, in which {@code …} matches any text. */
  static boolean matches(CodeBlock expected, String output) {
    String pattern =
        expected.lines().stream()
            .map(line -> line.text().stripTrailing())
            .map(ExpectedOutput::pattern)
            .collect(Collectors.joining("\n"));
    return Pattern.compile(pattern, Pattern.DOTALL).matcher(output.stripTrailing()).matches();
  }

  private static String pattern(String line) {
    return Stream.of(line.split(WILDCARD, -1))
        .map(Pattern::quote)
        .collect(Collectors.joining(".*"));
  }
}
