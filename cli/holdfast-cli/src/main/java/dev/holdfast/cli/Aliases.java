package dev.holdfast.cli;

import java.util.ArrayList;
import java.util.List;

/** Rewrites {@code list} as {@code ls}, and {@code help COMMAND} as {@code COMMAND --help}. */
final class Aliases {

  private Aliases() {}

  /** Expects the subcommand first. */
  static List<String> resolve(List<String> arguments) {
    List<String> resolved = new ArrayList<>(arguments);
    if (resolved.indexOf("help") == 0) {
      List<String> topic =
          LeadingOptions.moveAfterSubcommand(arguments.subList(1, arguments.size()));
      // Only the command's name is kept, so that "help run a -- b" cannot run anything.
      resolved.clear();
      topic.stream()
          .limit(topic.indexOf("tokens") == 0 ? 2 : 1)
          .takeWhile(word -> !word.startsWith("-") && !word.equals("help"))
          .forEach(resolved::add);
      resolved.add("--help");
    }
    if (resolved.indexOf("list") == 0) {
      resolved.set(0, "ls");
    }
    return resolved;
  }
}
