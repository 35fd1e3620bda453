package dev.holdfast.demo.picture;

import java.util.EnumSet;
import java.util.List;
import java.util.Set;

/** Draws timelines as SVG, stacked vertically on one time scale. */
public final class SvgPicture {

  private static final double WIDTH = 900;
  private static final double LEFT_MARGIN = 90;
  private static final double RIGHT_MARGIN = 40;
  private static final double HEADER_HEIGHT = 40;
  private static final double LANE_HEIGHT = 40;
  private static final double BAR_HEIGHT = 18;
  private static final double DOT_RADIUS = 6;
  private static final double PANEL_TOP_MARGIN = 46;
  private static final double PANEL_BOTTOM_MARGIN = 42;
  private static final double LEGEND_HEIGHT = 40;
  private static final double CHAR_WIDTH = 6.2;

  private final Svg svg = new Svg();
  private final List<Timeline> timelines;
  private final double pixelsPerSecond;

  private SvgPicture(List<Timeline> timelines) {
    this.timelines = timelines;
    double longest = timelines.stream().mapToDouble(Timeline::seconds).max().orElse(1);
    this.pixelsPerSecond = (WIDTH - LEFT_MARGIN - RIGHT_MARGIN) / longest;
  }

  /** Returns an SVG document with all timelines. */
  public static String draw(String title, List<Timeline> timelines) {
    return new SvgPicture(timelines).draw(title);
  }

  private String draw(String title) {
    double height = HEADER_HEIGHT + LEGEND_HEIGHT;
    for (Timeline timeline : timelines) {
      height += height(timeline);
    }
    svg.rect(0, 0, WIDTH, height, "background");
    svg.text(10, 25, "title", title);
    double top = HEADER_HEIGHT;
    for (Timeline timeline : timelines) {
      drawPanel(timeline, top);
      top += height(timeline);
    }
    drawLegend(top + 8);
    return svg.document(WIDTH, height, title, Style.CSS);
  }

  private static double height(Timeline timeline) {
    return PANEL_TOP_MARGIN + LANE_HEIGHT * timeline.lanes().size() + PANEL_BOTTOM_MARGIN;
  }

  private double x(double seconds) {
    return LEFT_MARGIN + seconds * pixelsPerSecond;
  }

  private void drawPanel(Timeline timeline, double top) {
    svg.text(10, top + 14, "panel-heading", timeline.title());
    svg.text(10, top + 32, timeline.passed() ? "good" : "bad", timeline.verdict());
    double lanesTop = top + PANEL_TOP_MARGIN;
    double lanesEnd = lanesTop + LANE_HEIGHT * timeline.lanes().size();
    for (int second = 0; second <= timeline.seconds(); second++) {
      svg.line(x(second), lanesTop - 4, x(second), lanesEnd, "grid");
      svg.text(x(second), lanesEnd + 13, "small middle", second + " s");
    }
    svg.text(LEFT_MARGIN, lanesEnd + 28, "small", timeline.tokenLegend());
    for (Bar overlap : timeline.overlaps()) {
      svg.rect(
          x(overlap.from()),
          lanesTop - 4,
          (overlap.to() - overlap.from()) * pixelsPerSecond,
          lanesEnd - lanesTop + 4,
          "overlap");
    }
    double y = lanesTop;
    for (Swimlane lane : timeline.lanes()) {
      drawLane(lane, y);
      y += LANE_HEIGHT;
    }
  }

  private void drawLane(Swimlane lane, double top) {
    double middle = top + LANE_HEIGHT - BAR_HEIGHT / 2 - 4;
    svg.text(LEFT_MARGIN - 8, middle + 4, "end", lane.name());
    for (Bar bar : lane.bars()) {
      drawBar(bar, middle);
    }
    double nextFreeX = 0;
    for (int i = 0; i < lane.marks().size(); i++) {
      Mark mark = lane.marks().get(i);
      drawMark(mark, middle);
      String label = mark.label();
      double width = label.length() * CHAR_WIDTH;
      double labelX = x(mark.time()) - width / 2;
      // Adjacent "lease lost" and "write rejected" marks share one label, drawn to their left
      // because a new lease may start to their right.
      if (i + 1 < lane.marks().size() && shareLabel(mark, lane.marks().get(i + 1))) {
        i++;
        Mark last = lane.marks().get(i);
        drawMark(last, middle);
        label += ", " + last.label();
        width = label.length() * CHAR_WIDTH;
        labelX = x(last.time()) + DOT_RADIUS - width;
      }
      labelX = Math.max(labelX, nextFreeX);
      svg.text(labelX, middle - BAR_HEIGHT / 2 - 4, "small", label);
      nextFreeX = labelX + width + CHAR_WIDTH;
    }
  }

  private boolean shareLabel(Mark mark, Mark next) {
    Set<Mark.Kind> lossKinds = EnumSet.of(Mark.Kind.LOST, Mark.Kind.WRITE_REJECTED);
    return lossKinds.contains(mark.kind())
        && lossKinds.contains(next.kind())
        && x(next.time()) - x(mark.time()) < mark.label().length() * CHAR_WIDTH;
  }

  private void drawBar(Bar bar, double middle) {
    double width = (bar.to() - bar.from()) * pixelsPerSecond;
    double left = x(bar.from());
    if (bar.kind() == Bar.Kind.WAITING) {
      svg.line(left, middle, left + width, middle, "waits");
      return;
    }
    svg.rect(left, middle - BAR_HEIGHT / 2, Math.max(width, 1), BAR_HEIGHT, style(bar));
    double labelWidth = bar.label().length() * CHAR_WIDTH;
    if (labelWidth < width) {
      // The label is placed at the start of the bar, because another bar may cover the rest.
      svg.text(left + Math.min(width, labelWidth + 14) / 2, middle + 4, "bar-label", bar.label());
    }
  }

  private void drawMark(Mark mark, double middle) {
    double x = x(mark.time());
    if (mark.kind() == Mark.Kind.KILLED) {
      svg.line(x - 6, middle - 6, x + 6, middle + 6, "killed");
      svg.line(x - 6, middle + 6, x + 6, middle - 6, "killed");
      return;
    }
    svg.circle(x, middle, DOT_RADIUS, style(mark.kind()));
  }

  /** Holders have different colours, so that consecutive bars can be distinguished. */
  private static String style(Bar bar) {
    return switch (bar.kind()) {
      case HOLDER -> "holder" + bar.label().charAt(0) % Style.HOLDER_COLOURS;
      case PAUSED -> "stopped";
      case ASSUMED_HELD, WAITING -> "assumed-held";
    };
  }

  private static String style(Mark.Kind kind) {
    return switch (kind) {
      case WRITE -> "writes";
      case STALE_WRITE -> "lost-update";
      case WRITE_REJECTED -> "refused";
      case LOST -> "lost";
      case NOT_GRANTED -> "not-granted";
      case DELETED_AFTER_RESTART -> "cleared";
      case KILLED -> "killed";
      case PROMOTED, RECLAIMED -> "promoted";
    };
  }

  private void drawLegend(double top) {
    double x = 10;
    x = drawLegendBar(x, top, "assumed-held", "believes that it has the lock");
    // The next entry shows all holder colours: narrow stripes for B and C, then a bar for A.
    for (int i = 1; i < Style.HOLDER_COLOURS; i++) {
      svg.rect(x + 8 * (i - 1), top - 9, 7, 11, "holder" + ('A' + i) % Style.HOLDER_COLOURS);
    }
    x =
        drawLegendBar(
            x + 16, top, "holder" + 'A' % Style.HOLDER_COLOURS, "holder recorded in the store");
    x = drawLegendBar(x, top, "stopped", "process stopped");
    drawLegendBar(x, top, "overlap", "two holders at once");
    x = drawLegendMark(10, top + 20, "writes", "write");
    x = drawLegendMark(x, top + 20, "lost-update", "write that causes a lost update");
    drawLegendMark(x, top + 20, "refused", "write rejected, or lease lost");
  }

  private double drawLegendBar(double x, double y, String style, String text) {
    svg.rect(x, y - 9, 22, 11, style);
    svg.text(x + 28, y, "small", text);
    return x + 28 + text.length() * CHAR_WIDTH + 16;
  }

  private double drawLegendMark(double x, double y, String style, String text) {
    svg.circle(x + 11, y - 4, DOT_RADIUS, style);
    svg.text(x + 28, y, "small", text);
    return x + 28 + text.length() * CHAR_WIDTH + 16;
  }
}
