package dev.holdfast.cli;

import dev.holdfast.spi.StoreAddress;
import dev.holdfast.store.support.ShellWords;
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
 * The arguments of {@code holdfast run}, split at the first {@code --}. Those after it belong to
 * the child command and are never parsed, so its options cannot be mistaken for Holdfast's.
 *
 * @param options the arguments before the separator, without {@code run} itself
 * @param command the arguments after it; empty if there is no separator
 * @param hasSeparator whether {@code --} is present
 */
record RunArguments(List<String> options, List<String> command, boolean hasSeparator) {

  private static final Set<String> HELP_OPTIONS = Set.of("--help", "-h", "--version", "-V");
  private static final Pattern OPTION = Pattern.compile("--[^=]+|-[A-Za-z]");

  /**
   * The {@code flock(1)} options that take a shell command. Users may try them here too, so the
   * error suggests {@code sh -c} instead.
   */
  private static final Set<String> SHELL_OPTIONS = Set.of("-c", "--command");

  static RunArguments split(List<String> args) {
    int separatorIndex = args.indexOf("--");
    return separatorIndex < 0
        ? new RunArguments(args, List.of(), false)
        : new RunArguments(
            args.subList(0, separatorIndex), args.subList(separatorIndex + 1, args.size()), true);
  }

  /**
   * Requires {@code --} and a command, unless the arguments request help or the version.
   *
   * @throws ParameterException if either is missing; the message suggests a corrected command line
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

  /**
   * Keeps unknown options out of the suggested command line, since their values may be passwords.
   */
  private static void rejectUnknownOptions(CommandLine run, List<String> args) {
    for (String arg : args) {
      Matcher option = OPTION.matcher(arg);
      if (option.lookingAt() && !run.getCommandSpec().optionsMap().containsKey(option.group())) {
        throw new UnmatchedArgumentException(run, List.of(option.group()));
      }
    }
  }

  /** The command line with {@code --} inserted before the second positional argument. */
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

  /** The index of the first argument after the options and NAME. */
  private int startOfCommand(CommandSpec spec) {
    int end = 0;
    while (end < options.size()
        && !SHELL_OPTIONS.contains(options.get(end))
        && countPositionals(spec, end + 1) < 2) {
      end++;
    }
    return end;
  }

  /** Counts the arguments before {@code end} that are neither options nor option values. */
  private int countPositionals(CommandSpec spec, int end) {
    int count = 0;
    for (int i = 0; i < end; i++) {
      String arg = options.get(i);
      if (arg.length() > 1 && arg.startsWith("-")) {
        OptionSpec option = spec.optionsMap().get(arg);
        if (option != null && option.arity().min() > 0) {
          i++; // Skip the option's value.
        }
      } else {
        count++;
      }
    }
    return count;
  }

  private static String quoted(String argument) {
    return ShellWords.quote(StoreAddress.redact(argument));
  }
}
