package dev.holdfast.cli;

import dev.holdfast.cli.report.ExitCode;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.IVersionProvider;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;
import picocli.CommandLine.UnmatchedArgumentException;

/** The entry point of the {@code holdfast} command. */
@Command(
    name = "holdfast",
    mixinStandardHelpOptions = true,
    versionProvider = Holdfast.Version.class,
    description = {"", "Distributed locks for the command line.", ""},
    footer = {"", "See 'holdfast COMMAND --help' for details."})
public final class Holdfast implements Runnable {

  static final String RUN = "run";

  /** The character that Java substitutes for bytes that it cannot decode. */
  private static final char REPLACEMENT_CHARACTER = '\uFFFD';

  @Spec
  @SuppressWarnings("NullAway.Init") // Set by picocli.
  private CommandSpec spec;

  @Mixin
  @SuppressWarnings("UnusedVariable") // Only for help and completion.
  private final LeadingOptions leadingOptions = new LeadingOptions();

  /**
   * Runs the CLI. This thread also starts the child command of {@code holdfast run}, because Linux
   * sends the parent-death signal when the starting thread ends.
   */
  public static void main(String[] arguments) {
    NetworkProperties.apply(System.getenv(), System.getProperties());
    List<String> ordered = LeadingOptions.moveAfterSubcommand(List.of(arguments));
    System.exit(execute(Aliases.resolve(ordered), System.getenv()));
  }

  private static int execute(List<String> arguments, Map<String, String> environment) {
    boolean isRunCommand = !arguments.isEmpty() && arguments.get(0).equals(RUN);
    RunArguments runArguments =
        RunArguments.split(isRunCommand ? arguments.subList(1, arguments.size()) : List.of());
    // Building all subcommands by reflection is slow, so "run" builds only its own.
    CommandLine line =
        configure(
            isRunCommand
                ? new CommandLine(new RunCommand(runArguments, environment))
                : allCommands(runArguments, environment));
    try {
      // The child command's arguments need not be valid text: they are passed on as bytes.
      int childArgumentCount = Math.max(0, runArguments.command().size() - 1);
      rejectUndecodable(line, arguments.subList(0, arguments.size() - childArgumentCount));
      if (isRunCommand) {
        runArguments.requireSeparator(line);
      } else {
        rejectUnknownSubcommand(line, arguments);
      }
    } catch (ParameterException e) {
      return usageError(e);
    }
    return line.execute((isRunCommand ? runArguments.options() : arguments).toArray(String[]::new));
  }

  static CommandLine allCommands(RunArguments runArguments, Map<String, String> environment) {
    return new CommandLine(new Holdfast())
        .addSubcommand(new RunCommand(runArguments, environment))
        .addSubcommand(new ListCommand(environment))
        .addSubcommand(new ShowCommand(environment))
        .addSubcommand(new ReleaseCommand(environment))
        .addSubcommand(new PartitionsCommand(environment))
        .addSubcommand(new DoctorCommand(environment))
        .addSubcommand(
            new CommandLine(new TokensCommand()).addSubcommand(new RaiseCommand(environment)))
        .addSubcommand(new DemoCommand())
        .addSubcommand(new CompletionCommand());
  }

  static CommandLine configure(CommandLine line) {
    return line.registerConverter(Duration.class, new DurationConverter())
        .setExpandAtFiles(false)
        .setParameterExceptionHandler((e, args) -> usageError(e))
        .setExecutionExceptionHandler((e, command, parsed) -> internalError(e));
  }

  private static void rejectUndecodable(CommandLine line, List<String> arguments) {
    for (String argument : arguments) {
      if (argument.indexOf(REPLACEMENT_CHARACTER) >= 0) {
        throw new ParameterException(
            line,
            "an argument is not valid %s text and cannot be passed on unchanged: %s"
                .formatted(System.getProperty("sun.jnu.encoding"), argument));
      }
    }
  }

  /**
   * Rejects an unknown first argument. picocli would skip it and treat the next argument as the
   * subcommand.
   */
  private static void rejectUnknownSubcommand(CommandLine line, List<String> arguments) {
    if (!arguments.isEmpty()
        && !arguments.get(0).startsWith("-")
        && !line.getSubcommands().containsKey(arguments.get(0))) {
      throw new UnmatchedArgumentException(line, arguments.subList(0, 1));
    }
  }

  /** Called when no subcommand is given. */
  @Override
  public void run() {
    throw new ParameterException(
        spec.commandLine(), "a command is required. Try:\n  holdfast run NAME -- COMMAND [ARG...]");
  }

  private static int usageError(ParameterException e) {
    System.err.println("holdfast: " + UsageMessages.of(e));
    String command = e.getCommandLine().getCommandSpec().qualifiedName();
    System.err.println("See '" + (command.equals(RUN) ? "holdfast run" : command) + " --help'.");
    return ExitCode.USAGE.code();
  }

  private static int internalError(Exception e) {
    System.err.println("holdfast: internal error, please report it: " + e);
    for (StackTraceElement element : e.getStackTrace()) {
      System.err.println("  at " + element);
    }
    return ExitCode.INTERNAL.code();
  }

  /** Reads the version from a resource that the build generates. */
  static final class Version implements IVersionProvider {
    @Override
    public String[] getVersion() throws IOException {
      try (InputStream in = Holdfast.class.getResourceAsStream("version.txt")) {
        String version =
            in == null ? "?" : new String(in.readAllBytes(), StandardCharsets.UTF_8).strip();
        return new String[] {
          "holdfast " + version, "Java " + System.getProperty("java.runtime.version")
        };
      }
    }
  }
}
