package dev.holdfast.benchmarks.report;

import java.util.List;

/**
 * Draws each ratio of Holdfast's throughput to another library's (the peer's) as a bar that starts
 * at 1 on a logarithmic axis. The chart has its own background, because an embedded image cannot
 * detect whether the page around it is light or dark.
 */
final class RatioChart {

  private static final int WIDTH = 880;
  private static final int MARGIN = 16;
  private static final int PEER_LEFT = 280;
  private static final int PLOT_LEFT = 430;
  private static final int PLOT_WIDTH = 375;
  private static final int PLOT_TOP = 84;
  private static final int ROW_HEIGHT = 22;
  private static final String TEXT_COLOR = "#1f2328";
  private static final String GRID_COLOR = "#d8dee4";
  private static final String FASTER_COLOR = "#54aeff";
  private static final String SLOWER_COLOR = "#f0883e";
  private static final String TITLE = "Holdfast's throughput, relative to each peer";

  private final List<Ratio> ratios;
  private final double lowest;
  private final double highest;

  RatioChart(List<Ratio> ratios) {
    this.ratios = List.copyOf(ratios);
    lowest = ratios.stream().mapToDouble(ratio -> ratio.spread().lowest()).reduce(0.5, Math::min);
    highest = ratios.stream().mapToDouble(ratio -> ratio.spread().highest()).reduce(10, Math::max);
  }

  String svg() {
    int plotHeight = ratios.size() * ROW_HEIGHT;
    int height = PLOT_TOP + plotHeight + MARGIN;
    StringBuilder svg = new StringBuilder();
    svg.append(
        """
        <svg xmlns="http://www.w3.org/2000/svg" width="%1$s" height="%2$s" viewBox="0 0 %1$s %2$s"
             role="img" font-family="Helvetica, Arial, sans-serif" font-size="13" fill="%3$s">
        <title>%4$s</title>
        <rect width="%1$s" height="%2$s" rx="6" fill="#ffffff"/>
        <text x="%5$s" y="28" font-size="16" font-weight="bold">%4$s</text>
        """
            .formatted(WIDTH, height, TEXT_COLOR, TITLE, MARGIN));
    svg.append(
        text(
            MARGIN,
            48,
            "start",
            "Median and range of the rounds, log scale. Left of 1, the peer is faster."));
    for (double tick : new double[] {0.1, 0.5, 1, 2, 5, 10, 30, 100, 1_000, 10_000}) {
      if (tick >= lowest && tick <= highest) {
        svg.append(box(x(tick), PLOT_TOP, 1, plotHeight, tick == 1 ? TEXT_COLOR : GRID_COLOR));
        svg.append(text(x(tick), PLOT_TOP - 8, "middle", Numbers.formatExact(tick)));
      }
    }
    for (int row = 0; row < ratios.size(); row++) {
      drawRow(svg, row);
    }
    return svg.append("</svg>\n").toString();
  }

  private void drawRow(StringBuilder svg, int row) {
    Ratio ratio = ratios.get(row);
    Spread spread = ratio.spread();
    int top = PLOT_TOP + row * ROW_HEIGHT;
    int baseline = top + 16;
    if (row == 0 || !ratios.get(row - 1).title().equals(ratio.title())) {
      svg.append(box(MARGIN, top, WIDTH - 2 * MARGIN, 1, GRID_COLOR));
      svg.append(text(MARGIN, baseline, "start", ratio.title()));
    }
    svg.append(text(PEER_LEFT, baseline, "start", ratio.comparison().peer().title()));
    svg.append(
        bar(1, spread.median(), top + 5, 13, spread.median() < 1 ? SLOWER_COLOR : FASTER_COLOR));
    svg.append(bar(spread.lowest(), spread.highest(), top + 11, 1, TEXT_COLOR));
    svg.append(
        text(
            x(Math.max(1, spread.highest())) + 6,
            baseline,
            "start",
            Numbers.format(spread.median()) + "×"));
  }

  private int x(double ratio) {
    return PLOT_LEFT
        + (int) Math.round(PLOT_WIDTH * Math.log(ratio / lowest) / Math.log(highest / lowest));
  }

  private String bar(double from, double to, int y, int height, String color) {
    return box(Math.min(x(from), x(to)), y, Math.abs(x(to) - x(from)) + 1, height, color);
  }

  private static String box(int x, int y, int width, int height, String color) {
    return "<rect x='%s' y='%s' width='%s' height='%s' fill='%s'/>\n"
        .formatted(x, y, width, height, color);
  }

  private static String text(int x, int y, String anchor, String content) {
    return "<text x='%s' y='%s' text-anchor='%s'>%s</text>\n".formatted(x, y, anchor, content);
  }
}
