package dev.holdfast.verification.docs;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/** Looks at lengths and marks. */
final class PageFormat {

  private static final int COLUMNS_MAX = 100;

  /** A block without a language says so, lest a command escapes its test. */
  private static final List<String> LANGUAGES = List.of("java", "sh", "text", "xml", "json", "lua");

  /** The pages whose dialogues with a server are carried out by the tests of its store. */
  private static final Set<String> PROTOCOL_PAGES =
      Set.of("docs/protocol/redis.md", "docs/protocol/etcd.md");

  private PageFormat() {}

  /** What is wrong with the form of a page. */
  static List<String> problems(MarkdownPage page) {
    List<String> problems = new ArrayList<>();
    for (int i = 0; i < page.lines().size(); i++) {
      String text = page.lines().get(i);
      String location = page.name() + ":" + (i + 1) + ": ";
      // The rows of a table can't be broken.
      if (!text.startsWith("|") && text.codePointCount(0, text.length()) > COLUMNS_MAX) {
        problems.add(location + "longer than " + COLUMNS_MAX + " columns");
      }
      if (!inTranscript(page, i + 1) && !text.equals(text.replace("\t", " ").stripTrailing())) {
        problems.add(location + "a tab, or blanks at the end");
      }
    }
    for (CodeBlock block : page.blocks()) {
      boolean transcript =
          block.language().equals("console") && PROTOCOL_PAGES.contains(page.name());
      if (!LANGUAGES.contains(block.language()) && !transcript) {
        problems.add(block.location() + "the block has none of the languages " + LANGUAGES);
      }
      problems.addAll(block.invalidDirectives());
    }
    return problems;
  }

  /** What a server prints is shown as it is. */
  private static boolean inTranscript(MarkdownPage page, int line) {
    return page.blocks().stream()
        .filter(block -> block.language().equals("console"))
        .flatMap(block -> block.lines().stream())
        .anyMatch(shown -> shown.number() == line);
  }
}
