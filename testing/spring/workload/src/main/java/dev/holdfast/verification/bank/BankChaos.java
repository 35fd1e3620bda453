package dev.holdfast.verification.bank;

import dev.holdfast.spi.DurationText;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import org.springframework.util.FileSystemUtils;
import picocli.CommandLine;

/**
 * The entry point of {@code dev/chaos spring}, a chaos test that runs money transfers through a
 * Spring Boot service while it injects faults.
 */
public final class BankChaos {

  private static final int EXIT_USAGE = 64;

  private BankChaos() {}

  /** Prints progress on standard error and the result on standard output. */
  public static void main(String[] arguments) throws IOException, SQLException {
    BankOptions options;
    try {
      options = parse(arguments);
    } catch (CommandLine.ParameterException | IllegalArgumentException e) {
      System.err.println(e.getMessage() + " (see dev/chaos spring --help)");
      System.exit(EXIT_USAGE);
      return;
    }
    if (options.help) {
      CommandLine.usage(new BankOptions(), System.out);
      return;
    }
    System.exit(run(options).isEmpty() ? 0 : 1);
  }

  static BankOptions parse(String... arguments) {
    BankOptions options = new BankOptions();
    new CommandLine(options)
        .registerConverter(
            Duration.class,
            text ->
                DurationText.parse(
                    text, cause -> new CommandLine.TypeConversionException(text + " " + cause)))
        .parseArgs(arguments);
    options.validate();
    return options;
  }

  /** Runs the workload and returns the violations. */
  private static List<String> run(BankOptions options) throws IOException, SQLException {
    System.out.println(options);
    Path logs = Files.createTempDirectory("holdfast-chaos-");
    System.err.println("Logging to " + logs);
    List<String> violations = new BankRun(options, logs).run();
    if (violations.isEmpty()) {
      if (!options.keepLogs) {
        FileSystemUtils.deleteRecursively(logs);
      }
      System.out.println("No violation was found.");
    } else {
      violations.forEach(System.out::println);
      System.out.println("Failed with seed " + options.seed + ". The logs are in " + logs);
    }
    return violations;
  }
}
