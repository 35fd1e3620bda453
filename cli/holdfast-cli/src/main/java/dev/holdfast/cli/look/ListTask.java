package dev.holdfast.cli.look;

import dev.holdfast.LockClient;
import dev.holdfast.LockSummary;
import dev.holdfast.cli.report.ExitCode;
import dev.holdfast.cli.report.ViewJson;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.Iterator;
import java.util.List;

/**
 * {@code ls}: a line for each lock that is held or waited for. For people sorted by name and in
 * columns; for programs as they come.
 */
public final class ListTask implements Look.Task {

  private static final List<LockColumn> COLUMNS =
      List.copyOf(EnumSet.complementOf(EnumSet.of(LockColumn.HELD)));

  private final String pattern;
  private final int limit;

  /**
   * Sets up.
   *
   * @param pattern which names
   * @param limit how many lines at most
   */
  public ListTask(String pattern, int limit) {
    this.pattern = pattern;
    this.limit = limit;
  }

  @Override
  public ExitCode run(LockClient client, Look look) {
    Iterator<LockSummary> found = client.list(pattern).iterator();
    int count = look.json() ? printAll(found, look) : printTable(found, look);
    if (count == limit && found.hasNext()) {
      look.say(
          "the list is limited to %d; use a narrower PATTERN or a higher --limit".formatted(limit));
    }
    return count == 0 ? ExitCode.NOTHING : ExitCode.DONE;
  }

  private int printAll(Iterator<LockSummary> found, Look look) {
    int count = 0;
    for (; count < limit && found.hasNext(); count++) {
      look.print(ViewJson.summary(found.next()));
    }
    return count;
  }

  private int printTable(Iterator<LockSummary> found, Look look) {
    List<LockSummary> sorted = new ArrayList<>();
    while (sorted.size() < limit && found.hasNext()) {
      sorted.add(found.next());
    }
    sorted.sort(Comparator.comparing(LockSummary::name).thenComparing(LockSummary::kind));
    if (!sorted.isEmpty()) {
      Columns.align(LockColumn.table(COLUMNS, sorted, Instant.now())).forEach(look::print);
    }
    return sorted.size();
  }
}
