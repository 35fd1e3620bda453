package dev.holdfast.cli.run;

import dev.holdfast.cli.report.ExitCode;
import dev.holdfast.cli.report.Printable;
import dev.holdfast.spi.StoreAddress;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Checks that a command can be executed before the lock is requested, so that a typo is not
 * discovered after a long wait.
 */
final class CommandCheck {

  private static final String DEFAULT_PATH = "/usr/bin:/bin";
  private static final int SHEBANG_MAX = 256;
  private static final Pattern SHELL_SYNTAX = Pattern.compile("[\\s|&;<>$`*]|^~");
  private static final Pattern ASSIGNMENT = Pattern.compile("\\w+=");
  private static final Set<String> BUILTINS =
      Set.of("cd", "eval", "exec", "exit", "export", "set", "source", "ulimit", "umask");

  /**
   * Extracts the operating system's error from Java's message, which also repeats the program name.
   */
  private static final Pattern SYSTEM_ERROR = Pattern.compile("error=\\d+, (.+)");

  /** The reason why a command cannot be started. */
  record Problem(ExitCode code, String message) {}

  private final String searchPath;

  CommandCheck(Map<String, String> environment) {
    this.searchPath = environment.getOrDefault("PATH", DEFAULT_PATH);
  }

  /** Empty if the command appears to be executable; only starting it can prove that. */
  Optional<Problem> problem(String command) {
    if (command.indexOf('/') >= 0) {
      return problemOf(command, Path.of(command));
    }
    Optional<Problem> notExecutable = Optional.empty();
    for (String folder : searchPath.split(":", -1)) {
      Path candidate = inFolder(folder, command);
      if (!command.isEmpty() && Files.exists(candidate)) {
        Optional<Problem> problem = problemOf(command, candidate);
        if (problem.isEmpty()) {
          return problem;
        }
        notExecutable = problem;
      }
    }
    return notExecutable.or(() -> Optional.of(notFound("command not found: ", command)));
  }

  private static Problem notFound(String prefix, String command) {
    String shown = StoreAddress.redact(command);
    String hint = "";
    if (ASSIGNMENT.matcher(command).lookingAt()) {
      // Only the variable's name is shown, because its value may be a secret.
      String name = command.substring(0, command.indexOf('='));
      return new Problem(
          ExitCode.NOT_FOUND,
          "%s%s=... To set a variable, try: -- env %s=... COMMAND".formatted(prefix, name, name));
    } else if (SHELL_SYNTAX.matcher(command).find()) {
      hint = ". No shell is involved; to use one, try: -- sh -c " + Printable.shellQuoted(shown);
    } else if (BUILTINS.contains(command)) {
      hint = ". It is a shell builtin; try: -- sh -c '" + command + " ...'";
    }
    return new Problem(ExitCode.NOT_FOUND, prefix + shown + hint);
  }

  /** An empty entry of the search path means the working directory. */
  private static Path inFolder(String folder, String command) {
    try {
      return Path.of(folder).resolve(command);
    } catch (InvalidPathException e) {
      return Path.of("/nonexistent");
    }
  }

  private static Optional<Problem> problemOf(String command, Path file) {
    if (!Files.exists(file)) {
      return Optional.of(notFound("no such file: ", command));
    }
    if (Files.isDirectory(file)) {
      return notExecutableProblem(command, "it is a directory");
    }
    if (!Files.isExecutable(file)) {
      // A name without a slash was resolved through PATH, so show the resolved file.
      String location = command.indexOf('/') >= 0 ? "" : " (" + file + ")";
      return notExecutableProblem(command, "permission denied" + location);
    }
    Optional<String> interpreter = interpreter(file);
    if (interpreter.isPresent() && !Files.exists(Path.of(interpreter.get()))) {
      return notExecutableProblem(
          command, "its interpreter " + interpreter.get() + " does not exist");
    }
    return Optional.empty();
  }

  private static Optional<Problem> notExecutableProblem(String command, String reason) {
    return Optional.of(notExecutable(command, reason));
  }

  private static Problem notExecutable(String command, String reason) {
    return new Problem(
        ExitCode.NOT_EXECUTABLE, "command can't be executed: " + command + ": " + reason);
  }

  /** Describes a spawn failure that the check did not predict. */
  static Problem spawnFailure(String command, IOException failure) {
    String text = String.valueOf(failure.getMessage());
    Matcher reason = SYSTEM_ERROR.matcher(text);
    return notExecutable(command, reason.find() ? reason.group(1) : text);
  }

  /** The interpreter in a script's {@code #!} line. */
  private static Optional<String> interpreter(Path file) {
    try (InputStream in = Files.newInputStream(file)) {
      String head = new String(in.readNBytes(SHEBANG_MAX), StandardCharsets.ISO_8859_1);
      if (!head.startsWith("#!")) {
        return Optional.empty();
      }
      String program = head.substring(2).stripLeading().split("[\\s\\x00]", 2)[0];
      return program.startsWith("/") ? Optional.of(program) : Optional.empty();
    } catch (IOException e) {
      return Optional.empty(); // Executable but not readable, as some programs are.
    }
  }
}
