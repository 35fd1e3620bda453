package dev.holdfast.cli.admin;

import dev.holdfast.LockSummary;
import dev.holdfast.LockView;
import dev.holdfast.cli.report.Printable;
import dev.holdfast.cli.report.ViewJson;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * One refresh of {@code ls --watch}.
 *
 * @param time when it was completed
 * @param locks the most contended locks, in order
 * @param total how many locks matched
 * @param error why the listing failed; empty on success
 */
record WatchSnapshot(Instant time, List<LockSummary> locks, long total, String error) {

  private static final int CELL_WIDTH_MIN = 10;

  private static final Comparator<LockSummary> MOST_CONTENDED_FIRST =
      Comparator.comparingInt(LockSummary::waiting)
          .reversed()
          .thenComparing(lock -> lock.holder().map(LockView.Holder::since).orElse(Instant.MAX))
          .thenComparing(LockSummary::name)
          .thenComparing(LockSummary::kind);

  /** In order of importance: a narrow window drops the last columns. */
  private static final List<LockColumn> COLUMNS =
      List.of(
          LockColumn.NAME,
          LockColumn.WAITING,
          LockColumn.HELD,
          LockColumn.HOLDER,
          LockColumn.MIN_HOLD,
          LockColumn.CACHE,
          LockColumn.PID,
          LockColumn.KIND,
          LockColumn.EXPIRES_IN,
          LockColumn.TOKEN);

  /** Ranks all locks, keeping at most {@code limit} in memory. */
  static WatchSnapshot of(Stream<LockSummary> locks, int limit) {
    PriorityQueue<LockSummary> top = new PriorityQueue<>(MOST_CONTENDED_FIRST.reversed());
    long total = 0;
    for (Iterator<LockSummary> all = locks.iterator(); all.hasNext(); total++) {
      top.add(all.next());
      if (top.size() > limit) {
        top.remove();
      }
    }
    return new WatchSnapshot(
        Instant.now(), top.stream().sorted(MOST_CONTENDED_FIRST).toList(), total, "");
  }

  static WatchSnapshot failed(String error) {
    return new WatchSnapshot(Instant.now(), List.of(), 0, error);
  }

  Map<String, Object> json() {
    Map<String, Object> fields = new LinkedHashMap<>();
    fields.put("time", time.toString());
    if (error.isEmpty()) {
      fields.put("total", total);
      fields.put("locks", locks.stream().map(ViewJson::summary).toList());
    } else {
      fields.put("error", error);
    }
    return fields;
  }

  /** Returns a status line that ends in {@code caption}, followed by the table or the error. */
  List<String> lines(String caption, Screen.Size size) {
    List<LockSummary> shown = locks.stream().limit(Math.max(0, size.rows() - 2)).toList();
    String count =
        total + " in use" + (shown.size() < total ? ", top " + shown.size() + " shown" : "");
    List<String> lines = new ArrayList<>();
    lines.add(
        Printable.time(time, time)
            + "  "
            + (error.isEmpty() ? count : "UNAVAILABLE, retrying")
            + "  "
            + Printable.text(caption));
    lines.addAll(
        error.isEmpty()
            ? table(shown, size.columns())
            : wrap(Printable.text(error), size.columns()));
    return lines.stream()
        .limit(size.rows())
        .map(line -> Columns.truncate(line, size.columns()))
        .toList();
  }

  /** Breaks the text at spaces into lines of the given width. Longer words are not split. */
  private static List<String> wrap(String text, int width) {
    return Pattern.compile("\\S.{0," + (Math.min(width, text.length()) - 1) + "}(?= |$)|\\S+")
        .matcher(text)
        .results()
        .map(MatchResult::group)
        .toList();
  }

  /** Limits each cell to 40% of the width, and drops trailing columns until the table fits. */
  private List<String> table(List<LockSummary> shown, int width) {
    List<List<String>> rows = LockColumn.table(COLUMNS, shown, time);
    int cellWidth = Math.max(CELL_WIDTH_MIN, width / 5 * 2);
    for (int columns = rows.get(0).size(); ; columns--) {
      List<String> lines = Columns.align(crop(rows, columns, cellWidth));
      if (columns == 1 || lines.stream().allMatch(line -> Columns.width(line) <= width)) {
        return lines;
      }
    }
  }

  private static List<List<String>> crop(List<List<String>> rows, int columns, int cellWidth) {
    return rows.stream()
        .map(row ->
            row.stream().limit(columns).map(cell -> Columns.truncate(cell, cellWidth)).toList())
        .toList();
  }
}
