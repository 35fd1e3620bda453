package dev.holdfast.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class LeadingOptionsTest {

  @ParameterizedTest
  @CsvSource({
    "--url U ls, ls --url U",
    "--url=U?a=b --password-file F run x -- job --url, run --url=U?a=b --password-file F x -- job"
        + " --url",
    "--password-file run show x, show --password-file run x",
    "--url U misspelled x, misspelled --url U x"
  })
  void connectionOptions_moveAfterTheSubcommand(String line, String expected) {
    assertThat(LeadingOptions.moveAfterSubcommand(List.of(line.split(" "))))
        .containsExactly(expected.split(" "));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "ls --url U",
        "--url",
        "--url U",
        "--url U --help",
        "--url U completion bash",
        "--urls U ls"
      })
  void otherLines_areUnchanged(String line) {
    List<String> arguments = List.of(line.split(" "));
    assertThat(LeadingOptions.moveAfterSubcommand(arguments)).isEqualTo(arguments);
  }
}
