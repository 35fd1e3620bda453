package dev.holdfast.verification.docs;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/** Checks line lengths, whitespace and code block languages. */
final class PageFormat {

  private static final int COLUMNS_MAX = 100;

  /**
   * Every block must declare a language, because the snippet tests select blocks by language and
   * would miss an untagged one.
   */
  private static final List<String> LANGUAGES =
      List.of("java", "kotlin", "sh", "text", "xml", "yaml", "json", "lua");

  /**
   * The pages that may contain {@code console} blocks. The tests of the Redis and etcd stores
   * execute those transcripts.
   */
  private static final Set<String> PROTOCOL_PAGES =
      Set.of("docs/protocol/redis.md", "docs/protocol/etcd.md");

  private PageFormat() {}

  /** Returns the page's format violations. */
  static List<String> problems(MarkdownPage page) {
    List<String> problems = new ArrayList<>();
    for (int i = 0; i < page.lines().size(); i++) {
      String text = page.lines().get(i);
      String location = page.name() + ":" + (i + 1) + ": ";
      // Table rows cannot be wrapped.
      if (!text.startsWith("|") && text.codePointCount(0, text.length()) > COLUMNS_MAX) {
        problems.add(location + "longer than " + COLUMNS_MAX + " columns");
      }
      if (!inTranscript(page, i + 1) && !text.equals(text.replace("\t", " ").stripTrailing())) {
        problems.add(location + "contains a tab or trailing whitespace");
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

  /**
   * Whether the line is in a {@code console} block. Such blocks show server output verbatim,
   * including tabs and trailing spaces.
   */
  private static boolean inTranscript(MarkdownPage page, int line) {
    return page.blocks().stream()
        .filter(block -> block.language().equals("console"))
        .flatMap(block -> block.lines().stream())
        .anyMatch(shown -> shown.number() == line);
  }
}
