package dev.holdfast.demo.picture;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/** Draws a timeline on a terminal, in ASCII, within 80 columns. */
public final class TextPicture {

  private static final int COLUMNS = 66;
  private static final String ROW_FORMAT = "  %-9s %s";

  private TextPicture() {}

  /** Renders the timeline of one variant. */
  public static List<String> draw(Timeline timeline) {
    List<String> lines = new ArrayList<>();
    lines.add(timeline.title() + ": " + timeline.verdict());
    lines.add(ROW_FORMAT.formatted("seconds", axis(timeline)));
    for (Swimlane lane : timeline.lanes()) {
      lines.add(ROW_FORMAT.formatted(lane.name(), row(timeline, lane)).stripTrailing());
    }
    String overlapRow = overlaps(timeline);
    if (!overlapRow.isBlank()) {
      lines.add(ROW_FORMAT.formatted("overlap", overlapRow).stripTrailing());
    }
    if (!timeline.tokens().isEmpty()) {
      lines.add("  " + timeline.tokenLegend());
    }
    return lines;
  }

  /** Explains the symbols. */
  public static List<String> legend() {
    return List.of(
        "  Workers: . waiting   = believes that it holds the lock   z paused   X killed",
        "           W write   D write that causes a lost update   R write rejected",
        "           L lease lost   N lock not granted   C deletes the lock on restart",
        "           K keeps the lock by reclaiming it",
        "  Servers: A, B, C holder recorded in the store   a restarted A is the holder",
        "           X killed   P promoted to primary",
        "  Overlap: ! two workers believe that they hold the lock");
  }

  private static int column(Timeline timeline, double time) {
    return Math.min(COLUMNS - 1, (int) (time / timeline.seconds() * COLUMNS));
  }

  private static double time(Timeline timeline, int column) {
    return (column + 0.5) * timeline.seconds() / COLUMNS;
  }

  private static String axis(Timeline timeline) {
    char[] cells = " ".repeat(COLUMNS + 2).toCharArray();
    for (int second = 0; second < timeline.seconds(); second++) {
      String text = String.format(Locale.ROOT, "%d", second);
      text.getChars(0, text.length(), cells, column(timeline, second));
    }
    return new String(cells).stripTrailing();
  }

  private static String row(Timeline timeline, Swimlane lane) {
    char[] cells = new char[COLUMNS];
    for (int i = 0; i < COLUMNS; i++) {
      cells[i] = cell(lane, time(timeline, i));
    }
    int nextFreeColumn = 0;
    for (Mark mark : lane.marks()) {
      // Simultaneous marks are placed side by side.
      int column = Math.min(COLUMNS - 1, Math.max(nextFreeColumn, column(timeline, mark.time())));
      cells[column] = mark.kind().letter();
      nextFreeColumn = column + 1;
    }
    return new String(cells);
  }

  private static char cell(Swimlane lane, double time) {
    if (lane.isIn(Bar.Kind.PAUSED, time)) {
      return 'z';
    }
    if (lane.isIn(Bar.Kind.ASSUMED_HELD, time)) {
      return '=';
    }
    for (Bar bar : lane.bars()) {
      if (bar.kind() == Bar.Kind.HOLDER && bar.covers(time)) {
        return holderSymbol(bar.label());
      }
    }
    return lane.isIn(Bar.Kind.WAITING, time) ? '.' : ' ';
  }

  /** The initial of the worker's name, in lower case for a restarted worker ("A again"). */
  private static char holderSymbol(String worker) {
    boolean restarted = worker.endsWith(" again");
    return restarted ? Character.toLowerCase(worker.charAt(0)) : worker.charAt(0);
  }

  private static String overlaps(Timeline timeline) {
    List<Bar> overlaps = timeline.overlaps();
    StringBuilder cells = new StringBuilder();
    for (int i = 0; i < COLUMNS; i++) {
      double time = time(timeline, i);
      cells.append(overlaps.stream().anyMatch(bar -> bar.covers(time)) ? '!' : ' ');
    }
    return cells.toString();
  }
}
