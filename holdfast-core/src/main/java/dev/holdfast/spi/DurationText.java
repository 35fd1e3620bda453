package dev.holdfast.spi;

import java.math.BigDecimal;
import java.math.BigInteger;
import java.math.RoundingMode;
import java.time.Duration;
import java.time.format.DateTimeParseException;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * The duration grammar of addresses, properties, annotations and the command line.
 *
 * <p>A duration is one or more numbers with units, largest unit first ({@code 500ms}, {@code 1.5s},
 * {@code 1m30s}), or ISO 8601 ({@code PT30S}). The units are {@code d}, {@code h}, {@code m},
 * {@code s}, {@code ms}, {@code us} and {@code ns}, or their names ({@code 5min}, {@code 2 hours}),
 * in either case. Only zero needs no unit: any other bare number could mean seconds or
 * milliseconds.
 */
public final class DurationText {

  /** The suffix is used for formatting. Parsing also accepts the names, which may be plural. */
  private record Unit(String suffix, String names, BigInteger nanos) {
    Unit(String suffix, String names, TimeUnit unit) {
      this(suffix, names, BigInteger.valueOf(unit.toNanos(1)));
    }

    String pattern() {
      return "(?:" + suffix + "|(?:" + names + ")s?)";
    }
  }

  private static final Unit SECOND = new Unit("s", "sec|second", TimeUnit.SECONDS);
  private static final Unit MILLISECOND =
      new Unit("ms", "msec|milli|millisecond", TimeUnit.MILLISECONDS);
  private static final List<Unit> UNITS =
      List.of(
          new Unit("d", "day", TimeUnit.DAYS),
          new Unit("h", "hr|hour", TimeUnit.HOURS),
          new Unit("m", "min|minute", TimeUnit.MINUTES),
          SECOND,
          MILLISECOND,
          new Unit("us", "usec|micro|microsecond", TimeUnit.MICROSECONDS),
          new Unit("ns", "nsec|nano|nanosecond", TimeUnit.NANOSECONDS));
  private static final String NUMBER = "([0-9]++(?:\\.[0-9]++)?|\\.[0-9]++)";

  /** One optional group for each of {@link #UNITS}. */
  private static final Pattern TERMS =
      Pattern.compile(
          UNITS.stream()
              .map(unit -> "(?:\\s*+" + NUMBER + "\\s*+" + unit.pattern() + ")?")
              .collect(Collectors.joining("", "[+-]?+(?=.)", "")),
          Pattern.CASE_INSENSITIVE);

  private DurationText() {}

  /**
   * Parses a duration, ignoring surrounding whitespace.
   *
   * @param setting the setting's name in messages, such as {@code ttl}
   * @param text the duration
   * @return the duration, which may be zero but not negative
   * @throws IllegalArgumentException if the text is not a duration; the message includes the
   *     setting's name, the text and the cause
   */
  public static Duration parse(String setting, String text) {
    return parse(text, cause -> new IllegalArgumentException(setting + "=" + text + " " + cause));
  }

  /**
   * Parses a duration for a caller that has its own kind of error.
   *
   * @param text as for {@link #parse(String, String)}
   * @param error creates the exception from a phrase that starts with "is not a duration"
   * @return the duration, which may be zero but not negative
   */
  public static Duration parse(String text, Function<String, RuntimeException> error) {
    String stripped = PastedText.strip(text);
    String cause;
    try {
      Duration duration = parseSigned(stripped);
      if (!duration.isNegative()) {
        return duration;
      }
      cause = ": it is negative";
    } catch (ArithmeticException overflow) {
      cause = ": it is too large";
    } catch (DateTimeParseException malformed) {
      cause =
          stripped.matches(NUMBER)
              ? ": it has no unit; write %ss or %sms".formatted(stripped, stripped)
              : PastedText.describeFirstStray(stripped, 0, stripped.length())
                      .map(": it has "::concat)
                      .orElse("")
                  + "; write 500ms, 1.5s, 1m30s, 2h or PT30S";
    }
    throw error.apply("is not a duration" + cause);
  }

  private static Duration parseSigned(String text) {
    if (text.matches("0+")) {
      return Duration.ZERO;
    }
    Matcher terms = TERMS.matcher(text);
    if (!terms.matches()) {
      return Duration.parse(text);
    }
    BigDecimal nanos = BigDecimal.ZERO;
    for (int i = 0; i < UNITS.size(); i++) {
      String number = terms.group(i + 1);
      if (number != null) {
        nanos = nanos.add(new BigDecimal(number).multiply(new BigDecimal(UNITS.get(i).nanos())));
      }
    }
    // Round up, so that a tiny duration does not become zero, which often has a special meaning.
    BigInteger[] parts =
        nanos.setScale(0, RoundingMode.UP).toBigInteger().divideAndRemainder(SECOND.nanos());
    Duration duration = Duration.ofSeconds(parts[0].longValueExact(), parts[1].longValue());
    return text.startsWith("-") ? duration.negated() : duration;
  }

  /**
   * Parses a duration and checks its range.
   *
   * @param setting the setting's name in messages, such as {@code ttl}
   * @param text as for {@link #parse(String, String)}
   * @param min the minimum, inclusive
   * @param max the maximum, inclusive
   * @return the duration
   * @throws IllegalArgumentException if the text is malformed or out of range
   */
  public static Duration parse(String setting, String text, Duration min, Duration max) {
    Duration value = parse(setting, text);
    if (value.compareTo(min) < 0 || value.compareTo(max) > 0) {
      throw new IllegalArgumentException(
          "%s=%s is outside the allowed range of %s to %s"
              .formatted(setting, of(value), of(min), of(max)));
    }
    return value;
  }

  /**
   * Formats a duration in the largest unit, up to hours, that gives a whole number. Fractions of a
   * millisecond are dropped, unless the duration is shorter than a millisecond.
   *
   * @param duration any duration
   * @return for example {@code 90s}
   */
  public static String of(Duration duration) {
    if (duration.isZero()) {
      return "0ms";
    }
    BigInteger exact =
        BigInteger.valueOf(duration.toSeconds())
            .multiply(SECOND.nanos())
            .add(BigInteger.valueOf(duration.toNanosPart()));
    BigInteger truncated = exact.subtract(exact.remainder(MILLISECOND.nanos()));
    BigInteger nanos = truncated.signum() == 0 ? exact : truncated;
    Unit largest =
        UNITS.stream()
            .skip(1) // Days are not used for formatting.
            .filter(unit -> nanos.remainder(unit.nanos()).signum() == 0)
            .findFirst()
            .orElseThrow();
    return nanos.divide(largest.nanos()) + largest.suffix();
  }
}
