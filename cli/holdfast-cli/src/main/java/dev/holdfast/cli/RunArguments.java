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
 * @param options the words before, {@code run} itself left out
 * @param command the words behind; empty if there is no {@code --}
 * @param hasSeparator whether there is one
 */
record RunArguments(List<String> options, List<String> command, boolean hasSeparator) {

  private static final Set<String> HELP_OPTIONS = Set.of("--help", "-h", "--version", "-V");
  private static final Pattern OPTION = Pattern.compile("--[^=]+|-[A-Za-z]");
  private static final Pattern NEEDS_NO_QUOTES = Pattern.compile("[A-Za-z0-9_@%+=:,./-]+");

  /** How {@code flock} takes a shell command. */
  private static final Set<String> SHELL_OPTIONS = Set.of("-c", "--command");

  static RunArguments split(List<String> args) {
    int separatorIndex = args.indexOf("--");
    return separatorIndex < 0
        ? new RunArguments(args, List.of(), false)
        : new RunArguments(
            args.subList(0, separatorIndex), args.subList(separatorIndex + 1, args.size()), true);
  }

  /**
   * Refuses words without {@code --}, unless they ask for help.
   *
   * @throws ParameterException if it is missing; the message shows the corrected line
   */
  void requireSeparator(CommandLine run) {
    List<String> beforeCommand = options.subList(0, startOfCommand(run.getCommandSpec()));
    boolean help = beforeCommand.stream().anyMatch(HELP_OPTIONS::contains);
    if (help || (hasSeparator && !command.isEmpty())) {
      return;
    }
    rejectUnknownOptions(run, beforeCommand);
    throw new UsageMessages.Redacted(
        run,
        (hasSeparator
                ? "there is no command after '--'. Try:\n  "
                : "the command must follow '--', which separates its options from"
                    + " holdfast's. Try:\n  ")
            + suggestedLine(run.getCommandSpec()));
  }

  /** A suggested line must not keep an unknown option, whose value may also be a password. */
  private static void rejectUnknownOptions(CommandLine run, List<String> args) {
    for (String arg : args) {
      Matcher option = OPTION.matcher(arg);
      if (option.lookingAt() && !run.getCommandSpec().optionsMap().containsKey(option.group())) {
        throw new UnmatchedArgumentException(run, List.of(option.group()));
      }
    }
  }

  /** The line with the {@code --} where it was most likely meant: after the second plain word. */
  private String suggestedLine(CommandSpec spec) {
    int start = startOfCommand(spec);
    StringBuilder line = new StringBuilder("holdfast run");
    options.subList(0, start).forEach(arg -> line.append(' ').append(quoted(arg)));
    line.append(countPositionals(spec, start) == 0 ? " NAME --" : " --");
    if (start == options.size()) {
      return line.append(" COMMAND [ARG...]").toString();
    }
    List<String> rest = options.subList(start, options.size());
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
    rest.forEach(arg -> line.append(' ').append(quoted(arg)));
    return line.toString();
  }

  /** Behind the options and NAME. */
  private int startOfCommand(CommandSpec spec) {
    int end = 0;
    while (end < options.size()
        && !SHELL_OPTIONS.contains(options.get(end))
        && countPositionals(spec, end + 1) < 2) {
      end++;
    }
    return end;
  }

  /** How many of the first words are neither options nor their values. */
  private int countPositionals(CommandSpec spec, int end) {
    int count = 0;
    for (int i = 0; i < end; i++) {
      String arg = options.get(i);
      if (arg.length() > 1 && arg.startsWith("-")) {
        OptionSpec option = spec.optionsMap().get(arg);
        if (option != null && option.arity().min() > 0) {
          i++; // Its value.
        }
      } else {
        count++;
      }
    }
    return count;
  }

  private static String quoted(String argument) {
    String arg = StoreAddress.redact(argument);
    return NEEDS_NO_QUOTES.matcher(arg).matches() ? arg : "'" + arg.replace("'", "'\\''") + "'";
  }
}
