package dev.holdfast.cli;

import dev.holdfast.spi.StoreAddress;
import java.io.File;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.UnmatchedArgumentException;

/**
 * Splits the words of {@code run} at the first {@code --}: what stands before is ours, what stands
 * behind is the command's and is never looked at, so that no option of it can be taken for one of
 * ours.
 *
 * @param ours the words before, {@code run} itself left out
 * @param command the words behind; empty if there is no {@code --}
 * @param separated whether there is one
 */
record CommandWords(List<String> ours, List<String> command, boolean separated) {

  private static final Set<String> ASK_FOR_HELP = Set.of("--help", "-h", "--version", "-V");
  private static final Pattern OPTION = Pattern.compile("--[^=]+|-[A-Za-z]");
  private static final Pattern PLAIN = Pattern.compile("[A-Za-z0-9_@%+=:,./-]+");

  /** How {@code flock} takes a shell command. */
  private static final Set<String> SHELL_OPTIONS = Set.of("-c", "--command");

  static CommandWords split(List<String> words) {
    int at = words.indexOf("--");
    return at < 0
        ? new CommandWords(words, List.of(), false)
        : new CommandWords(words.subList(0, at), words.subList(at + 1, words.size()), true);
  }

  /**
   * Refuses words without {@code --}, unless they ask for help.
   *
   * @throws ParameterException if it is missing; the message shows the corrected line
   */
  void requireSeparator(CommandLine run) {
    List<String> beforeCommand = ours.subList(0, startOfCommand(run.getCommandSpec()));
    boolean help = beforeCommand.stream().anyMatch(ASK_FOR_HELP::contains);
    if (help || (separated && !command.isEmpty())) {
      return;
    }
    refuseUnknownOptions(run, beforeCommand);
    throw new UsageMessages.Redacted(
        run,
        (separated
                ? "there is no command after '--'. Try:\n  "
                : "the command must follow '--', which separates its options from"
                    + " holdfast's. Try:\n  ")
            + corrected(run.getCommandSpec()));
  }

  /** A suggested line must not keep an unknown option, whose value may also be a password. */
  private static void refuseUnknownOptions(CommandLine run, List<String> words) {
    for (String word : words) {
      Matcher option = OPTION.matcher(word);
      if (option.lookingAt() && !run.getCommandSpec().optionsMap().containsKey(option.group())) {
        throw new UnmatchedArgumentException(run, List.of(option.group()));
      }
    }
  }

  /** The line with the {@code --} where it was most likely meant: after the second plain word. */
  private String corrected(CommandSpec spec) {
    int start = startOfCommand(spec);
    StringBuilder line = new StringBuilder("holdfast run");
    ours.subList(0, start).forEach(word -> line.append(' ').append(quoted(word)));
    line.append(plainWords(spec, start) == 0 ? " NAME --" : " --");
    if (start == ours.size()) {
      return line.append(" COMMAND [ARG...]").toString();
    }
    List<String> rest = ours.subList(start, ours.size());
    if (SHELL_OPTIONS.contains(rest.get(0))) {
      return line
          + " sh -c "
          + (rest.size() == 1
              ? "'COMMAND'"
              : quoted(String.join(" ", rest.subList(1, rest.size()))));
    }
    if (rest.size() == 1 && rest.get(0).contains(" ") && !new File(rest.get(0)).exists()) {
      line.append(" sh -c");
    }
    rest.forEach(word -> line.append(' ').append(quoted(word)));
    return line.toString();
  }

  /** Behind the options and NAME. */
  private int startOfCommand(CommandSpec spec) {
    int end = 0;
    while (end < ours.size()
        && !SHELL_OPTIONS.contains(ours.get(end))
        && plainWords(spec, end + 1) < 2) {
      end++;
    }
    return end;
  }

  /** How many of the first words are neither options nor their values. */
  private int plainWords(CommandSpec spec, int end) {
    int plain = 0;
    for (int i = 0; i < end; i++) {
      String word = ours.get(i);
      if (word.length() > 1 && word.startsWith("-")) {
        OptionSpec option = spec.optionsMap().get(word);
        if (option != null && option.arity().min() > 0) {
          i++; // Its value.
        }
      } else {
        plain++;
      }
    }
    return plain;
  }

  private static String quoted(String argument) {
    String word = StoreAddress.redact(argument);
    return PLAIN.matcher(word).matches() ? word : "'" + word.replace("'", "'\\''") + "'";
  }
}
