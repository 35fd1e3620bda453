package dev.holdfast.demo.picture;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/**
 * Draws the result of the queue demo: a bar for each lock implementation's Redis command rate, and
 * a dot for the latency of each handoff.
 *
 * @param title the picture's title
 * @param allSeries one per lock implementation, the naive SET NX lock first
 */
public record QueuePicture(String title, List<Series> allSeries) {

  private static final double WIDTH = 900;
  private static final double PLOT_LEFT = 130;
  private static final double PLOT_WIDTH = 640;
  private static final double ROW_HEIGHT = 34;
  private static final int COLUMNS = 40;

  /** The start of the logarithmic latency axis. */
  private static final double AXIS_MIN_MILLIS = 0.1;

  private static final int AXIS_POWERS_OF_TEN = 4;

  /**
   * The measurements of one variant.
   *
   * @param title the variant's title
   * @param naive whether it uses the naive lock
   * @param commandsPerSecond the server's command rate while all clients waited
   * @param handoffMillis the time from each release to the next acquisition
   * @param median the median handoff latency
   * @param longest the maximum handoff latency
   */
  public record Series(
      String title,
      boolean naive,
      double commandsPerSecond,
      List<Double> handoffMillis,
      double median,
      double longest) {

    /** Copies the list. */
    public Series {
      handoffMillis = List.copyOf(handoffMillis);
    }
  }

  /** Copies the list. */
  public QueuePicture {
    allSeries = List.copyOf(allSeries);
  }

  private double maxCommandRate() {
    return Math.max(1, allSeries.stream().mapToDouble(Series::commandsPerSecond).max().orElse(1));
  }

  /** Renders the picture as terminal lines. */
  public List<String> lines() {
    List<String> lines = new ArrayList<>();
    lines.add("Commands per second while all wait:");
    for (Series series : allSeries) {
      int length = (int) Math.round(series.commandsPerSecond() / maxCommandRate() * COLUMNS);
      lines.add(
          String.format(
              Locale.ROOT,
              "  %-14s %7.1f  %s",
              series.title(),
              series.commandsPerSecond(),
              "#".repeat(Math.max(1, length))));
    }
    lines.add("Handoff, release to acquisition (ms):   median  longest");
    for (Series series : allSeries) {
      lines.add(
          String.format(
              Locale.ROOT,
              "  %-37s %7.1f  %7.1f",
              series.title(),
              series.median(),
              series.longest()));
    }
    return lines;
  }

  /** Renders the picture as an SVG document. */
  public String svg() {
    Svg svg = new Svg();
    double height = 130 + 2 * ROW_HEIGHT * allSeries.size() + 40;
    svg.rect(0, 0, WIDTH, height, "background");
    svg.text(10, 25, "title", title);
    svg.text(10, 56, "panel-heading", "Server commands per second while all wait");
    double y = 72;
    for (Series series : allSeries) {
      double length = Math.max(2, series.commandsPerSecond() / maxCommandRate() * PLOT_WIDTH);
      svg.text(PLOT_LEFT - 8, y + 14, "end", series.title());
      svg.rect(PLOT_LEFT, y, length, 20, series.naive() ? "naive" : "holdfast");
      svg.text(
          PLOT_LEFT + length + 8,
          y + 14,
          series.naive() ? "bad" : "good",
          format("%.1f", series.commandsPerSecond()));
      y += ROW_HEIGHT;
    }
    drawHandoffs(svg, y + 24);
    return svg.document(WIDTH, height, title, Style.CSS);
  }

  private void drawHandoffs(Svg svg, double top) {
    svg.text(10, top, "panel-heading", "Handoff latency, from release to acquisition");
    double rowsTop = top + 16;
    double rowsBottom = rowsTop + ROW_HEIGHT * allSeries.size();
    for (int decade = 0; decade <= AXIS_POWERS_OF_TEN; decade++) {
      double x = PLOT_LEFT + PLOT_WIDTH * decade / AXIS_POWERS_OF_TEN;
      svg.line(x, rowsTop - 4, x, rowsBottom, "grid");
      svg.text(x, rowsBottom + 14, "small middle", label(AXIS_MIN_MILLIS * Math.pow(10, decade)));
    }
    double y = rowsTop;
    for (Series series : allSeries) {
      svg.text(PLOT_LEFT - 8, y + 18, "end", series.title());
      for (double latencyMillis : series.handoffMillis()) {
        svg.circle(x(latencyMillis), y + 14, 5, series.naive() ? "naive" : "holdfast");
      }
      svg.text(WIDTH - 10, y + 18, "small end", format("median %.1f ms", series.median()));
      y += ROW_HEIGHT;
    }
  }

  private static double x(double latencyMillis) {
    double decades = Math.log10(Math.max(latencyMillis, AXIS_MIN_MILLIS) / AXIS_MIN_MILLIS);
    return PLOT_LEFT + PLOT_WIDTH * Math.min(decades, AXIS_POWERS_OF_TEN) / AXIS_POWERS_OF_TEN;
  }

  private static String label(double millis) {
    return millis >= 1_000
        ? format("%.0f s", millis / 1_000)
        : format(millis < 1 ? "%.1f ms" : "%.0f ms", millis);
  }

  private static String format(String format, double value) {
    return String.format(Locale.ROOT, format, value);
  }
}
