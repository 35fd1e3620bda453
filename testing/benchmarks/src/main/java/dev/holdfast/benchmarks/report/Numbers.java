package dev.holdfast.benchmarks.report;

import java.math.BigDecimal;
import java.time.Duration;
import java.util.Locale;

/** Formats numbers with three significant digits, or as integers from 100 upwards. */
final class Numbers {

  private Numbers() {}

  static String text(double value) {
    double size = Math.abs(value);
    String format = size >= 100 ? "%,.0f" : size >= 10 ? "%.1f" : "%.2f";
    return String.format(Locale.ROOT, format, value);
  }

  static String whole(double value) {
    return String.format(Locale.ROOT, "%,.0f", value);
  }

  /** Without trailing zeros. */
  static String exact(double value) {
    return BigDecimal.valueOf(value).stripTrailingZeros().toPlainString();
  }

  static String verdict(double target, boolean met) {
    return exact(target) + (met ? ", met" : ", missed");
  }

  static double seconds(Duration time) {
    return time.toNanos() / 1e9;
  }

  static String micros(double nanos) {
    return text(nanos / 1_000);
  }
}
