package dev.holdfast.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;
import picocli.CommandLine.Model.UsageMessageSpec;
import picocli.CommandLine.ParameterException;

class UsageMessagesTest {

  private static String messageOf(Object command, String line) {
    CommandLine parser = Holdfast.configure(new CommandLine(command));
    String[] args = line.split(" ");
    return UsageMessages.of(
        catchThrowableOfType(ParameterException.class, () -> parser.parseArgs(args)));
  }

  private static String messageOfRun(String line) {
    RunArguments args = new RunArguments(List.of(), List.of(), true);
    return messageOf(new RunCommand(args, Map.of()), line);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          x --bogus            | there is no option --bogus
          x --waitt 3s         | there is no option --waitt; did you mean --wait?
          my lock              | unexpected argument 'lock': only NAME and options go before \
          '--'. A name with spaces needs quotes
          x --wait             | --wait needs a value: --wait D
          x --wait --fair      | --wait needs a value: --wait D
          x -w                 | --wait needs a value: --wait D
          x -E                 | --busy-exit-code needs a value: --busy-exit-code N
          x --fair=yes         | --fair takes no value, but got 'yes'
          x -n -n              | --no-wait is given more than once
          x -w 1s --wait 2s    | --wait is given more than once
          x -E many            | --busy-exit-code: 'many' is not an exit code; write 0 to 255
          x -E 256             | --busy-exit-code: '256' is not an exit code; write 0 to 255
          x -E=-1              | --busy-exit-code: '-1' is not an exit code; write 0 to 255
          x --kill-after -1s   | --kill-after: '-1s' is not a duration: it is negative
          x --lease 10         | --lease: '10' is not a duration: it has no unit; write 10s or 10ms
          """)
  void run_invalidArguments_suggestsACorrection(String line, String message) {
    assertThat(messageOfRun(line)).isEqualTo(message);
  }

  /**
   * picocli wraps a help line that is too long, which would break the layout of tables and
   * examples.
   */
  @Test
  void help_fitsTheTerminalWithoutWrapping() {
    RunArguments args = new RunArguments(List.of(), List.of(), true);
    List<Object> commands =
        List.of(
            new Holdfast(),
            new RunCommand(args, Map.of()),
            new ListCommand(Map.of()),
            new ShowCommand(Map.of()),
            new ReleaseCommand(Map.of()),
            new DemoCommand(),
            new CompletionCommand());
    for (Object command : commands) {
      CommandLine parser = Holdfast.configure(new CommandLine(command));
      UsageMessageSpec usage = parser.getCommandSpec().usageMessage();
      List<String> help =
          parser.getUsageMessage(CommandLine.Help.Ansi.OFF).lines().map(String::strip).toList();

      assertThat(help)
          .containsAll(
              Stream.of(usage.description()).map(line -> line.formatted().strip()).toList())
          .containsAll(Stream.of(usage.footer()).map(line -> line.formatted().strip()).toList());
      // The list of subcommands shows only the first line.
      assertThat(Stream.of(usage.description()).filter(line -> !line.isEmpty()).findFirst())
          .hasValueSatisfying(first -> assertThat(first).endsWith("."));
    }
  }

  @Test
  void completion_namesTheShells() {
    assertThat(messageOf(new CompletionCommand(), "fish"))
        .isEqualTo("SHELL must be bash or zsh, not 'fish'");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "x --uri=%s",
        "x %s",
        "x --fair=%s",
        "x --wait %s",
        "x -E %s",
        "x -u%s",
        "x --wait --url=%s",
        "x --password=s3cret",
        "x --url %1$s --url %1$s"
      })
  void argumentQuotedInAnError_hasItsPasswordRedacted(String line) {
    for (String url :
        List.of(
            "redis://:s3cret'@/\ns3cret@h",
            "redis-sentinel://h/m?sentinelPassword=s3cret&s3cret",
            "app:s3cret@h",
            "redis://app:s3cret")) {
      assertThat(messageOfRun(line.formatted(url))).doesNotContain("s3cret");
    }
  }
}
