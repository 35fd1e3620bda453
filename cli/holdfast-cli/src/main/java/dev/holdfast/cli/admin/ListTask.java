package dev.holdfast.cli.admin;

import dev.holdfast.LockClient;
import dev.holdfast.LockSummary;
import dev.holdfast.cli.report.ExitCode;
import dev.holdfast.cli.report.Printable;
import dev.holdfast.cli.report.ViewJson;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.Iterator;
import java.util.List;

/**
 * {@code ls}: prints one line per lock that has holders or waiters. The table is sorted by name;
 * JSON lines are streamed in the store's order.
 */
public final class ListTask implements AdminCommand.Task {

  private static final List<LockColumn> COLUMNS =
      List.copyOf(EnumSet.complementOf(EnumSet.of(LockColumn.HELD)));

  private final String pattern;
  private final int limit;

  /**
   * Creates the task.
   *
   * @param pattern the glob pattern that names must match
   * @param limit the maximum number of locks to print
   */
  public ListTask(String pattern, int limit) {
    this.pattern = pattern;
    this.limit = limit;
  }

  @Override
  public ExitCode run(LockClient client, AdminCommand command) {
    Iterator<LockSummary> locks = client.list(pattern).iterator();
    int count = command.isJson() ? printJson(locks, command) : printTable(locks, command);
    if (count == limit && locks.hasNext()) {
      command.printNotice(
          "the list is limited to %d; use a narrower PATTERN or a higher --limit".formatted(limit));
    }
    if (count > 0
        && !command.isJson()
        && Terminal.isPresent()
        && client.store().matches("(redlock|rediss?-plain).*")) {
      command.printNotice("this store has no queue, so WAITING counts nobody");
    }
    if (count == 0 && !command.isJson() && Terminal.isPresent()) {
      command.printNotice(
          Printable.text(
              "no lock%s is held or awaited in %s"
                  .formatted(
                      pattern.equals("*") ? "" : " matching '" + pattern + "'",
                      command.usesEmbeddedStore() ? "the embedded Redis" : client.location())));
    }
    return count == 0 ? ExitCode.NO_MATCH : ExitCode.OK;
  }

  private int printJson(Iterator<LockSummary> locks, AdminCommand command) {
    int count = 0;
    for (; count < limit && locks.hasNext(); count++) {
      command.print(ViewJson.summary(locks.next()));
    }
    return count;
  }

  private int printTable(Iterator<LockSummary> locks, AdminCommand command) {
    List<LockSummary> sorted = new ArrayList<>();
    while (sorted.size() < limit && locks.hasNext()) {
      sorted.add(locks.next());
    }
    sorted.sort(Comparator.comparing(LockSummary::name).thenComparing(LockSummary::kind));
    if (!sorted.isEmpty()) {
      Columns.align(LockColumn.table(COLUMNS, sorted, Instant.now())).forEach(command::print);
    }
    return sorted.size();
  }
}
