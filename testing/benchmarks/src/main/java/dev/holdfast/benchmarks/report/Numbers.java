package dev.holdfast.benchmarks.report;

import java.math.BigDecimal;
import java.time.Duration;
import java.util.Locale;

/** Formats numbers with three significant digits, or as integers from 100 upwards. */
final class Numbers {

  private Numbers() {}

  static String format(double value) {
    double magnitude = Math.abs(value);
    String format = magnitude >= 100 ? "%,.0f" : magnitude >= 10 ? "%.1f" : "%.2f";
    return String.format(Locale.ROOT, format, value);
  }

  static String formatInteger(double value) {
    return String.format(Locale.ROOT, "%,.0f", value);
  }

  /** Formats the value without rounding or trailing zeros. */
  static String formatExact(double value) {
    return BigDecimal.valueOf(value).stripTrailingZeros().toPlainString();
  }

  static String verdict(double target, boolean met) {
    return formatExact(target) + (met ? ", met" : ", missed");
  }

  static double seconds(Duration time) {
    return time.toNanos() / 1e9;
  }

  static String exactMillis(Duration time) {
    return formatExact(time.toNanos() / 1e6) + " ms";
  }

  static String micros(double nanos) {
    return format(nanos / 1_000);
  }
}
