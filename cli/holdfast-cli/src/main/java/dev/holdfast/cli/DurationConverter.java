package dev.holdfast.cli;

import dev.holdfast.spi.DurationText;
import java.time.Duration;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** Parses a duration, and caps it at the library's maximum wait to prevent overflow. */
final class DurationConverter implements ITypeConverter<Duration> {

  private static final Duration MAX = Duration.ofDays(36_500);

  @Override
  public Duration convert(String text) {
    Duration duration =
        DurationText.parse(text, cause -> new TypeConversionException("'" + text + "' " + cause));
    return duration.compareTo(MAX) > 0 ? MAX : duration;
  }

  /** For {@code --wait}, where a bare number means seconds, as in {@code flock(1)}. */
  static final class Seconds implements ITypeConverter<Duration> {
    @Override
    public Duration convert(String text) {
      return new DurationConverter().convert(text.matches("[0-9]*\\.?[0-9]+") ? text + "s" : text);
    }
  }
}
