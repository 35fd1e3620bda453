package dev.holdfast.cli;

import static java.util.stream.Collectors.joining;

import java.util.Locale;
import picocli.CommandLine;
import picocli.CommandLine.Help;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/**
 * Renders picocli's command model as a man page in roff markup. picocli's own generator is not
 * used, because it needs Asciidoctor.
 */
final class ManPage {

  private final StringBuilder roff = new StringBuilder();

  private ManPage() {}

  static String of(CommandLine root, String version) {
    ManPage page = new ManPage();
    page.add(".TH HOLDFAST 1 \"\" \"Holdfast " + version + "\"\n.nh\n.ad l", "");
    page.add(".SH NAME", "holdfast - " + description(root.getCommandSpec()));
    page.add(".SH SYNOPSIS", "holdfast [OPTION...] COMMAND [OPTION...]");
    page.add(".SH OPTIONS", "");
    root.getCommandSpec().options().forEach(page::addArgument);
    page.addSubcommands(root.getCommandSpec());
    page.add(".SH SEE ALSO", "flock(1)");
    return page.roff.toString();
  }

  private void addSubcommands(CommandSpec parent) {
    parent.subcommands().values().stream()
        .distinct()
        .map(CommandLine::getCommandSpec)
        .filter(command -> !command.usageMessage().hidden())
        .forEach(this::addCommand);
  }

  private void addCommand(CommandSpec command) {
    Help help = new Help(command, Help.defaultColorScheme(Help.Ansi.OFF));
    add(
        ".SH " + command.qualifiedName().toUpperCase(Locale.ROOT),
        help.synopsis(0).replaceAll("\\s+", " "));
    add(".PP", description(command));
    command.positionalParameters().forEach(this::addArgument);
    command.options().stream()
        .filter(option -> !option.usageHelp() && !option.versionHelp())
        .forEach(this::addArgument);
    // Footers have tables and examples that are laid out for 80 columns.
    add(".PP\n.in 0\n.nf", help.footer());
    add(".fi\n.in", "");
    addSubcommands(command);
  }

  private void addArgument(ArgSpec argument) {
    if (argument.hidden()) {
      return;
    }
    String label = argument.paramLabel();
    if (argument instanceof OptionSpec option) {
      label = String.join(", ", option.names()) + (option.arity().max() > 0 ? "=" + label : "");
    }
    add(".TP\n\\fB" + escape(label) + "\\fR", String.join("\n", argument.description()));
  }

  private static String description(CommandSpec command) {
    return String.join("\n", command.usageMessage().description()).strip();
  }

  private void add(String roffRequest, String text) {
    roff.append(roffRequest).append('\n');
    text.strip().lines().forEach(line -> roff.append(escape(line)).append('\n'));
  }

  /** Keeps dashes and quotes ASCII, so that examples can be pasted into a shell. */
  private static String escape(String line) {
    return line.codePoints()
        .mapToObj(c ->
            switch (c) {
              case '\\' -> "\\e";
              case '-' -> "\\-";
              case '\'' -> "\\(aq";
              case '`' -> "\\(ga";
              case '~' -> "\\(ti";
              default -> c < 128 ? Character.toString(c) : "\\[u%04X]".formatted(c);
            })
        .collect(joining("", line.startsWith(".") ? "\\&" : "", ""));
  }
}
