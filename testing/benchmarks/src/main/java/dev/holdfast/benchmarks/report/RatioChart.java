package dev.holdfast.benchmarks.report;

import java.util.List;
import java.util.Map;
import java.util.SortedMap;

/**
 * Draws Holdfast's throughput relative to other lock libraries (peers). Each ratio is a bar that
 * starts at 1, and all sections share one logarithmic axis. The chart has its own background,
 * because an embedded image cannot detect whether the page around it is light or dark.
 */
final class RatioChart {

  private static final int WIDTH = 920;
  private static final int MARGIN = 16;
  private static final int PEER_LEFT = 320;
  private static final int PLOT_LEFT = 470;
  private static final int PLOT_WIDTH = 375;
  private static final int PLOT_TOP = 56;
  private static final int HEADING_HEIGHT = 44;
  private static final int ROW_HEIGHT = 22;
  private static final String TEXT_COLOR = "#1f2328";
  private static final String GRID_COLOR = "#d8dee4";
  private static final String FASTER_COLOR = "#54aeff";
  private static final String SLOWER_COLOR = "#f0883e";
  private static final String TITLE = "Holdfast's throughput, relative to each peer";

  private final SortedMap<Section, List<Ratio>> sections;
  private final int rows;
  private final double lowest;
  private final double highest;

  RatioChart(SortedMap<Section, List<Ratio>> sections) {
    this.sections = sections;
    List<Spread> spreads =
        sections.values().stream().flatMap(List::stream).map(Ratio::spread).toList();
    rows = spreads.size();
    lowest = spreads.stream().mapToDouble(Spread::lowest).reduce(0.5, Math::min);
    highest = spreads.stream().mapToDouble(Spread::highest).reduce(10, Math::max);
  }

  String svg() {
    int height = PLOT_TOP + sections.size() * HEADING_HEIGHT + rows * ROW_HEIGHT + MARGIN;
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
    int top = PLOT_TOP;
    for (Map.Entry<Section, List<Ratio>> section : sections.entrySet()) {
      top += HEADING_HEIGHT;
      drawSection(svg, section.getKey(), section.getValue(), top);
      top += section.getValue().size() * ROW_HEIGHT;
    }
    return svg.append("</svg>\n").toString();
  }

  private void drawSection(StringBuilder svg, Section section, List<Ratio> ratios, int top) {
    svg.append(
        "<text x='%s' y='%s' font-weight='bold'>%s</text>\n"
            .formatted(MARGIN, top - 8, section.title()));
    for (double tick : new double[] {0.1, 0.5, 1, 2, 5, 10, 30, 100, 1_000, 10_000}) {
      if (tick >= lowest && tick <= highest) {
        svg.append(
            box(x(tick), top, 1, ratios.size() * ROW_HEIGHT, tick == 1 ? TEXT_COLOR : GRID_COLOR));
        svg.append(text(x(tick), top - 8, "middle", Numbers.formatExact(tick)));
      }
    }
    for (int row = 0; row < ratios.size(); row++) {
      drawRow(svg, ratios, row, top + row * ROW_HEIGHT);
    }
  }

  private void drawRow(StringBuilder svg, List<Ratio> ratios, int row, int top) {
    Ratio ratio = ratios.get(row);
    Spread spread = ratio.spread();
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
