package dev.holdfast.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;
import picocli.CommandLine.ParseResult;
import picocli.CommandLine.TypeConversionException;

class DurationConverterTest {

  @ParameterizedTest
  @CsvSource({
    "0, PT0S",
    "500ms, PT0.5S",
    "10s, PT10S",
    "2m, PT2M",
    "1h, PT1H",
    "PT1M30S, PT1M30S",
    "1m30s, PT90S",
    "1.5s, PT1.5S",
    "0s, PT0S",
    "876000h, P36500D",
    "999999999h, P36500D",
    "PT9223372036854775807S, P36500D"
  })
  void convert_validText_returnsCappedDuration(String text, Duration expected) {
    assertThat(new DurationConverter().convert(text)).isEqualTo(expected);
  }

  @ParameterizedTest
  @CsvSource({
    "-w 5, PT5S",
    "-w5, PT5S",
    "-w 0.5, PT0.5S",
    "-w .007, PT0.007S",
    "-w 0, PT0S",
    "--wait=90, PT90S",
    "-w 5ms, PT0.005S",
    "-w 5min, PT5M"
  })
  void waitOption_readsABareNumberAsSeconds(String option, Duration expected) {
    CommandLine root =
        Holdfast.configure(Holdfast.allCommands(RunArguments.split(List.of()), Map.of()));
    for (String command : List.of("run", "release")) {
      ParseResult parsed = root.parseArgs((command + " x " + option).split(" ")).subcommand();
      assertThat(parsed.matchedOptionValue("--wait", Duration.ofDays(1))).isEqualTo(expected);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"10", "-1s", "", "s", "PT-5S", "forever"})
  void convert_invalidText_throwsWithTheText(String text) {
    assertThatThrownBy(() -> new DurationConverter().convert(text))
        .isInstanceOf(TypeConversionException.class)
        .hasMessageStartingWith("'" + text + "' is not a duration");
  }
}
