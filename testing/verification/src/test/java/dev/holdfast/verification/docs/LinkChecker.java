package dev.holdfast.verification.docs;

import dev.holdfast.verification.docs.CodeBlock.Line;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;

/** Checks the links between pages. External links are ignored. */
final class LinkChecker {

  private LinkChecker() {}

  /** Returns the page's broken links. */
  static List<String> problems(MarkdownPage page) {
    List<String> problems = new ArrayList<>();
    for (Line link : page.links()) {
      if (isExternal(link.text())) {
        continue;
      }
      String file = target(page, link.text());
      String anchor = anchor(link.text());
      String location = page.name() + ":" + link.number() + ": ";
      if (!Files.exists(Repository.ROOT.resolve(file)) && !file.equals(page.name())) {
        problems.add(location + "there is no " + file);
      } else if (!anchor.isEmpty() && !anchors(page, file).contains(anchor)) {
        problems.add(location + file + " has no heading #" + anchor);
      }
    }
    return problems;
  }

  /** Returns the pages that cannot be reached from a start page by following links. */
  static List<String> unreachable(String start, Predicate<String> filter) {
    Set<String> reached = new HashSet<>(Set.of(start));
    ArrayDeque<String> pending = new ArrayDeque<>(reached);
    while (!pending.isEmpty()) {
      MarkdownPage page = Repository.page(pending.remove());
      for (Line link : page.links()) {
        String file = isExternal(link.text()) ? "" : target(page, link.text());
        if (file.endsWith(".md")
            && Files.exists(Repository.ROOT.resolve(file))
            && reached.add(file)) {
          pending.add(file);
        }
      }
    }
    return Repository.files(name -> name.endsWith(".md") && filter.test(name)).stream()
        .filter(name -> !reached.contains(name))
        .toList();
  }

  private static boolean isExternal(String link) {
    return link.startsWith("https://") || link.startsWith("http://");
  }

  private static String target(MarkdownPage page, String link) {
    int hash = link.indexOf('#');
    String file = hash < 0 ? link : link.substring(0, hash);
    if (file.isEmpty()) {
      return page.name();
    }
    Path resolved = page.folder().resolve(file).normalize();
    return resolved.toString().replace('\\', '/');
  }

  private static String anchor(String link) {
    int hash = link.indexOf('#');
    return hash < 0 ? "" : link.substring(hash + 1);
  }

  private static List<String> anchors(MarkdownPage page, String file) {
    return file.equals(page.name()) ? page.anchors() : Repository.page(file).anchors();
  }
}
