package dev.holdfast.spi;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DurationTextTest {

  @ParameterizedTest
  @CsvSource({
    "0ms, PT0S",
    "500ms, PT0.5S",
    "10s, PT10S",
    "2m, PT2M",
    "1h, PT1H",
    "090s, PT90S",
    "0, PT0S",
    "PT30S, PT30S",
    "pt1m30s, PT90S",
    "1m30s, PT90S",
    "1h 30m, PT90M",
    "1m5ms, PT60.005S",
    "1.5s, PT1.5S",
    ".5h, PT30M",
    "' 10 S ', PT10S",
    "+1d, PT24H",
    "5min, PT5M",
    "5 Mins, PT5M",
    "30sec, PT30S",
    "2 hours, PT2H",
    "1 day 1hr 1 minute 1.5 seconds, PT25H1M1.5S",
    "1min30s, PT90S",
    "250 millis, PT0.25S",
    "1 millisecond 2usec 3 nanos, PT0.001002003S",
    "5us, PT0.000005S",
    "0.1ns, PT0.000000001S",
    "999999999h, PT999999999H"
  })
  void parse_numberWithUnit_isThatDuration(String text, Duration expected) {
    assertThat(DurationText.parse("ttl", text)).isEqualTo(expected);
  }

  @ParameterizedTest
  @CsvSource({
    "'', write 500ms",
    "+, write 500ms",
    "s, write 500ms",
    "30s1m, write 500ms",
    "1s1s, write 500ms",
    "1m30, write 500ms",
    "'1,500s', write 500ms",
    "1 month, write 500ms",
    "5mi, write 500ms",
    "5hs, write 500ms",
    "1m 1min, write 500ms",
    "P1M, write 500ms",
    "10, has no unit; write 10s or 10ms",
    "-1s, negative",
    "PT-1S, negative",
    "9999999999999999999d, too large",
    "\"5s\", a quotation mark at position 1"
  })
  void parse_invalidText_namesTheCause(String text, String cause) {
    assertThatThrownBy(() -> DurationText.parse("ttl", text))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageStartingWith("ttl=" + text + " is not a duration")
        .hasMessageContaining(cause);
  }

  @ParameterizedTest
  @CsvSource({
    "PT0S, 0ms",
    "PT0.5S, 500ms",
    "PT1.5S, 1500ms",
    "PT1S, 1s",
    "PT1M30S, 90s",
    "PT2M, 2m",
    "PT1H, 1h",
    "PT24H, 24h",
    "PT1.0009S, 1s",
    "PT0.0009S, 900us",
    "PT-1.5S, -1500ms",
    "PT9223372036854775807S, 9223372036854775807s"
  })
  void of_duration_usesTheLargestWholeUnit(Duration duration, String expected) {
    assertThat(DurationText.of(duration)).isEqualTo(expected);
  }
}
