package dev.holdfast.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine;
import picocli.CommandLine.ParameterException;

class RunArgumentsTest {

  private static CommandLine runLine(RunArguments args) {
    return new CommandLine(new RunCommand(args, Map.of()));
  }

  private static RunArguments parse(String line) {
    return RunArguments.split(line.isEmpty() ? List.of() : List.of(line.split(" ", -1)));
  }

  @Test
  void split_keepsArgumentsAfterTheFirstSeparatorUnparsed() {
    RunArguments args = parse("demo --wait 1s -- ls -la --wait -- --help");
    assertThat(args.options()).containsExactly("demo", "--wait", "1s");
    assertThat(args.command()).containsExactly("ls", "-la", "--wait", "--", "--help");
    assertThatCode(() -> args.requireSeparator(runLine(args))).doesNotThrowAnyException();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          demo ls -la                     | holdfast run demo -- ls -la
          demo --wait 10s make -j4 test   | holdfast run demo --wait 10s -- make -j4 test
          --wait 10s demo make            | holdfast run --wait 10s demo -- make
          --wait=10s demo -n make -n      | holdfast run --wait=10s demo -n -- make -n
          demo -E 3 x --help              | holdfast run demo -E 3 -- x --help
          demo                            | holdfast run demo -- COMMAND [ARG...]
          demo -c echo a                  | holdfast run demo -- sh -c 'echo a'
          x --url redis://:pw@h ssh a@b   | holdfast run x --url 'redis://***@h' -- ssh a@b
          demo --                         | holdfast run demo -- COMMAND [ARG...]
                                          | holdfast run NAME -- COMMAND [ARG...]
          --wait 10s                      | holdfast run --wait 10s NAME -- COMMAND [ARG...]
          """)
  void missingSeparator_showsTheCorrectedLine(@Nullable String line, String corrected) {
    RunArguments args = parse(line == null ? "" : line);
    assertThatThrownBy(() -> args.requireSeparator(runLine(args)))
        .isInstanceOf(ParameterException.class)
        .hasMessageEndingWith("\n  " + corrected);
  }

  @Test
  void missingSeparator_quotesForTheShell() {
    RunArguments args = RunArguments.split(List.of("my lock", "echo", "it's", ""));
    assertThatThrownBy(() -> args.requireSeparator(runLine(args)))
        .hasMessageEndingWith("holdfast run 'my lock' -- echo 'it'\\''s' ''");
  }

  @Test
  void missingSeparator_singleShellString_suggestsShDashC() {
    RunArguments args = RunArguments.split(List.of("x", "echo a | wc"));
    assertThatThrownBy(() -> args.requireSeparator(runLine(args)))
        .hasMessageEndingWith("holdfast run x -- sh -c 'echo a | wc'");
  }

  @Test
  void missingSeparator_doesNotSuggestAnUnknownOption() {
    RunArguments args = parse("x --password s3cret true");
    assertThatThrownBy(() -> args.requireSeparator(runLine(args)))
        .hasMessageContaining("--password")
        .hasMessageNotContaining("s3cret");
  }

  @Test
  void help_needsNoSeparator_butOnlyBeforeTheCommand() {
    RunArguments version = parse("--version");
    assertThatCode(() -> version.requireSeparator(runLine(version))).doesNotThrowAnyException();
    RunArguments help = parse("demo --help");
    assertThatCode(() -> help.requireSeparator(runLine(help))).doesNotThrowAnyException();
    RunArguments commandHelp = parse("demo ls -h");
    assertThatThrownBy(() -> commandHelp.requireSeparator(runLine(commandHelp)))
        .isInstanceOf(ParameterException.class);
  }
}
