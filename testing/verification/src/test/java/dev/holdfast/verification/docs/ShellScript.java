package dev.holdfast.verification.docs;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/**
 * A script assembled from a shell block of a Markdown page and the following blocks that are marked
 * {@code continues}.
 *
 * @param location the page and line, for messages
 * @param last the script's last block
 * @param text the script's source
 * @param run whether the script is run, or only checked for syntax
 * @param exitCode the expected exit code
 */
record ShellScript(String location, CodeBlock last, String text, boolean run, int exitCode) {

  /** The scripts of a page in order. */
  static List<ShellScript> of(MarkdownPage page) {
    List<ShellScript> scripts = new ArrayList<>();
    List<CodeBlock> group = new ArrayList<>();
    for (CodeBlock block : page.blocks()) {
      if (!block.language().equals("sh")) {
        continue;
      }
      if (!block.hasDirective("continues") && !group.isEmpty()) {
        scripts.add(of(group));
        group.clear();
      }
      group.add(block);
    }
    if (!group.isEmpty()) {
      scripts.add(of(group));
    }
    return scripts;
  }

  private static ShellScript of(List<CodeBlock> blocks) {
    CodeBlock last = blocks.get(blocks.size() - 1);
    String text =
        blocks.stream()
            .flatMap(block -> block.linesWithHidden().stream())
            .map(CodeBlock.Line::text)
            .collect(Collectors.joining("\n"));
    boolean run = blocks.stream().allMatch(block -> block.skipReason().isEmpty());
    return new ShellScript(blocks.get(0).location(), last, text, run, last.exitCode());
  }
}
