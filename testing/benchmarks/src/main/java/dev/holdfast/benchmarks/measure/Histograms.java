package dev.holdfast.benchmarks.measure;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Base64;
import java.util.concurrent.TimeUnit;
import org.HdrHistogram.Histogram;

/** Creates, queries and encodes histograms of durations in nanoseconds, accurate to 1%. */
public final class Histograms {

  /** A fixed range, so that recording never allocates during a measurement. */
  private static final long MAX_NANOS = TimeUnit.HOURS.toNanos(1);

  private static final int SIGNIFICANT_DIGITS = 2;

  private Histograms() {}

  /** Creates an empty histogram. */
  public static Histogram create() {
    return new Histogram(MAX_NANOS, SIGNIFICANT_DIGITS);
  }

  /** The middle of the bucket at a percentile from 0 to 100; 0 if the histogram is empty. */
  public static double percentileNanos(Histogram histogram, double percentile) {
    return (double) histogram.medianEquivalentValue(histogram.getValueAtPercentile(percentile));
  }

  static String encode(Histogram histogram) {
    ByteBuffer buffer = ByteBuffer.allocate(histogram.getNeededByteBufferCapacity());
    int length = histogram.encodeIntoByteBuffer(buffer);
    return Base64.getEncoder().encodeToString(Arrays.copyOf(buffer.array(), length));
  }

  static Histogram decode(String text) {
    return Histogram.decodeFromByteBuffer(
        ByteBuffer.wrap(Base64.getDecoder().decode(text)), MAX_NANOS);
  }
}
