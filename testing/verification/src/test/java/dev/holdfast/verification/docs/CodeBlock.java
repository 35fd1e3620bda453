package dev.holdfast.verification.docs;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * A fenced code block of a Markdown page. An HTML comment that starts with {@code test:} may
 * precede it, to give the documentation tests directives and code that readers do not see.
 *
 * @param page the page that contains the block
 * @param line the line number of the opening fence
 * @param language the language tag after the fence
 * @param directives the directives in the comment's first line, such as {@code exit 1}
 * @param hidden the other lines of the comment
 * @param lines the visible lines
 */
record CodeBlock(
    MarkdownPage page,
    int line,
    String language,
    List<String> directives,
    List<Line> hidden,
    List<Line> lines) {

  private static final String DIVIDER = "...";
  private static final String NOT_RUN = "not run";
  private static final String EXIT = "exit ";
  private static final String FROM = "from ";

  /** A line and its number in the page. */
  record Line(int number, String text) {}

  boolean hasDirective(String directive) {
    return directives.contains(directive);
  }

  /** The reason why the block is not run; empty if it is run. */
  Optional<String> skipReason() {
    return directives.stream().filter(text -> text.startsWith(NOT_RUN)).findFirst();
  }

  /** The tested classes that the block quotes; empty if the block is a program of its own. */
  List<String> quotedClasses() {
    return directives.stream()
        .filter(text -> text.startsWith(FROM))
        .map(text -> text.substring(FROM.length()))
        .toList();
  }

  /** The expected exit code of a script. */
  int exitCode() {
    return directives.stream()
        .filter(text -> text.startsWith(EXIT))
        .findFirst()
        .map(text -> Integer.parseInt(text.substring(EXIT.length()).strip()))
        .orElse(0);
  }

  /**
   * The code to run. The hidden lines go before the visible lines, except that those after a {@code
   * ...} line go after them.
   */
  List<Line> linesWithHidden() {
    int divider = hidden.stream().map(Line::text).toList().indexOf(DIVIDER);
    List<Line> result = new ArrayList<>(divider < 0 ? hidden : hidden.subList(0, divider));
    result.addAll(lines);
    if (divider >= 0) {
      result.addAll(hidden.subList(divider + 1, hidden.size()));
    }
    return result;
  }

  /** Unknown or incomplete directives. */
  List<String> invalidDirectives() {
    return directives.stream()
        .filter(text -> !isKnown(text))
        .map(text -> location() + text)
        .toList();
  }

  private static boolean isKnown(String directive) {
    return List.of("continues", "main", "output").contains(directive)
        || directive.matches(FROM + "[A-Z]\\w+")
        || directive.matches("exit [0-9]{1,3}")
        || directive.matches(NOT_RUN + ", .{10,}");
  }

  /** The page and line, as a message prefix. */
  String location() {
    return page.name() + ":" + line + ": ";
  }
}
