package dev.holdfast.verification.docs;

import dev.holdfast.verification.docs.CodeBlock.Line;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A source file assembled from a Java block of a Markdown page and the following blocks that are
 * marked {@code continues}. It may include hidden lines: test code in an HTML comment before a
 * block.
 *
 * @param location the page and line, for messages
 * @param className the main class
 * @param lines the source lines with their line numbers in the page; 0 for generated lines
 * @param run whether the program is run, or only compiled
 */
record JavaProgram(String location, String className, List<Line> lines, boolean run) {

  /** Imports that snippets may omit, because a reader's IDE would add them. */
  private static final List<String> IMPORTS =
      List.of(
          "import dev.holdfast.*;",
          "import java.time.*;",
          "import java.util.*;",
          "import java.util.concurrent.*;",
          "import java.util.concurrent.atomic.*;",
          "import java.util.concurrent.locks.Lock;");

  private static final Pattern CLASS = Pattern.compile(".*\\bclass (\\w+) .*");

  /** The method with which hidden lines assert a condition. */
  private static final String CHECK =
      "static void check(boolean holds) { if (!holds) throw new AssertionError(\"check failed\"); }";

  /** The name of the client that the examples of a page may share. */
  private static final String CLIENT = "locks";

  /** The programs of a page in order, including their hidden lines. */
  static List<JavaProgram> of(MarkdownPage page) {
    return groups(page).stream()
        .map(blocks -> assemble(blocks, CodeBlock::linesWithHidden, CHECK))
        .toList();
  }

  /**
   * The programs as a reader would copy them, for compiling only. They have no hidden lines and no
   * {@code check} method. A client variable {@code locks} is declared if the page's prose mentions
   * that name.
   */
  static List<JavaProgram> visibleOf(MarkdownPage page) {
    boolean proseMentionsClient =
        page.codeSpans().stream().anyMatch(span -> span.text().equals(CLIENT));
    String members = proseMentionsClient ? "static LockClient " + CLIENT + ";" : "";
    return groups(page).stream()
        .map(blocks -> assemble(blocks, CodeBlock::lines, members))
        .toList();
  }

  /** Groups each Java block with its continuations. Quoted classes have their own tests. */
  private static List<List<CodeBlock>> groups(MarkdownPage page) {
    List<List<CodeBlock>> groups = new ArrayList<>();
    for (CodeBlock block : page.blocks()) {
      if (!block.language().equals("java") || !block.quotedClasses().isEmpty()) {
        continue;
      }
      if (!block.hasDirective("continues") || groups.isEmpty()) {
        groups.add(new ArrayList<>());
      }
      groups.get(groups.size() - 1).add(block);
    }
    return groups;
  }

  private static JavaProgram assemble(
      List<CodeBlock> blocks, Function<CodeBlock, List<Line>> linesOf, String members) {
    CodeBlock first = blocks.get(0);
    boolean run = blocks.stream().allMatch(block -> block.skipReason().isEmpty());
    List<Line> body = blocks.stream().flatMap(block -> linesOf.apply(block).stream()).toList();
    if (first.hasDirective("main")) {
      return new JavaProgram(first.location(), mainClass(first), body, run);
    }
    List<Line> lines = new ArrayList<>();
    IMPORTS.forEach(text -> lines.add(new Line(0, text)));
    body.stream().filter(JavaProgram::isImport).forEach(lines::add);
    lines.add(new Line(0, "class Snippet {"));
    lines.add(new Line(0, members));
    lines.add(new Line(0, "public static void main(String[] args) throws Exception {"));
    body.stream().filter(line -> !isImport(line)).forEach(lines::add);
    lines.add(new Line(0, "} }"));
    return new JavaProgram(first.location(), "Snippet", lines, run);
  }

  private static boolean isImport(Line line) {
    return line.text().startsWith("import ");
  }

  private static String mainClass(CodeBlock block) {
    for (Line line : block.lines()) {
      Matcher declaration = CLASS.matcher(line.text());
      if (declaration.matches()) {
        return declaration.group(1);
      }
    }
    throw new IllegalStateException(block.location() + "no class in a block marked main");
  }

  String source() {
    return String.join("\n", lines.stream().map(Line::text).toList());
  }

  /** Maps a 1-based source line to its line in the page. */
  int pageLine(long sourceLine) {
    return sourceLine < 1 || sourceLine > lines.size()
        ? 0
        : lines.get((int) sourceLine - 1).number();
  }
}
