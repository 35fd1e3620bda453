package dev.holdfast.verification.docs;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/**
 * A script made of the shell blocks of a page that belong together.
 *
 * @param location where it stands, for messages
 * @param last the last of its blocks
 * @param text its lines
 * @param run whether it is run, or only parsed
 * @param exitCode with which code it is to end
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
