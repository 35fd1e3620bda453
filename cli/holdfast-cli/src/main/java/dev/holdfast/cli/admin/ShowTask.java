package dev.holdfast.cli.admin;

import dev.holdfast.HoldfastException;
import dev.holdfast.LockClient;
import dev.holdfast.LockCycle;
import dev.holdfast.LockKind;
import dev.holdfast.LockView;
import dev.holdfast.cli.report.ExitCode;
import dev.holdfast.cli.report.Printable;
import dev.holdfast.cli.report.ViewJson;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * {@code holdfast show}: prints the holders and waiters of the lock, semaphore or latch with a
 * given name.
 */
public final class ShowTask implements AdminCommand.Task {

  private final String name;

  /** Creates the task for the given lock name. */
  public ShowTask(String name) {
    this.name = name;
  }

  @Override
  public ExitCode run(LockClient client, AdminCommand command) {
    List<LockView> views = client.inspect(name);
    for (LockView view : views) {
      if (command.isJson()) {
        Map<String, Object> fields = ViewJson.view(view);
        List<LockCycle> cycles = cycles(view, client, command);
        if (!cycles.isEmpty()) {
          // Scripts add their own connection options to the command.
          fields.put("cycles", cycles.stream().map(ViewJson::cycle).toList());
        }
        command.print(fields);
      } else {
        print(view, command);
        cycles(view, client, command).forEach(cycle -> printCycle(cycle, command));
      }
    }
    if (views.isEmpty()) {
      command.printNotice("nobody holds '" + Printable.text(name) + "' or waits for it");
      return ExitCode.NO_MATCH;
    }
    return ExitCode.OK;
  }

  private List<LockCycle> cycles(LockView view, LockClient client, AdminCommand command) {
    try {
      // A thread that is between two attempts is in no queue.
      return view.kind() == LockKind.LOCK ? client.cycles(name) : List.of();
    } catch (HoldfastException failure) {
      if (view.queue().isEmpty()) {
        return List.of();
      }
      command.printNotice(
          "the clients' reports cannot be read, so a waiter may stand for several threads, and cycles are not shown: "
              + Printable.text(String.valueOf(failure.getMessage())));
      return List.of();
    }
  }

  private static void printCycle(LockCycle cycle, AdminCommand command) {
    command.print(cycle.title() + ":");
    cycle.links().forEach(link -> command.print("  " + Printable.text(link.toString())));
    command.print(
        "  to break it"
            + command.suggestions().condition()
            + ": "
            + Printable.text(command.suggestions().complete(cycle.releaseCommand())));
  }

  private void print(LockView view, AdminCommand command) {
    Instant now = Instant.now();
    command.print(
        view.kind().name().toLowerCase(Locale.ROOT)
            + " '"
            + Printable.text(name)
            + "'"
            + (view.kind() == LockKind.SEMAPHORE
                ? " of " + view.capacity() + (view.capacity() == 1 ? " permit: " : " permits: ")
                : ": ")
            + state(view));
    view.holders().forEach(holder -> print(view.kind(), holder, now, command));
    for (int i = 0; i < view.queue().size(); ) {
      LockView.Waiter waiter = view.queue().get(i);
      int first = ++i;
      // Threads that their client has only counted share a line.
      while (i < view.queue().size() && view.queue().get(i).equals(waiter)) {
        i++;
      }
      command.print(
          "  %-9s %s%s%s"
              .formatted(
                  i == first ? "waiter " + i : "waiters " + first + " to " + i,
                  Printable.text(waiter.party().toString()),
                  formatUnits(view.kind(), waiter.units()),
                  waiter.since().map(since -> ", since " + formatSince(since, now)).orElse("")));
    }
  }

  private static String state(LockView view) {
    if (view.kind() == LockKind.LATCH) {
      return "count " + view.capacity();
    }
    return view.holders().isEmpty() ? "waited for" : "held";
  }

  private void print(LockKind kind, LockView.Holder holder, Instant now, AdminCommand command) {
    command.print(
        "  holder    " + Printable.text(holder.describe()) + formatUnits(kind, holder.units()));
    command.print("  since     " + formatSince(holder.since(), now));
    command.print(
        "  remaining "
            + Printable.duration(holder.remaining())
            + (holder.minimumHoldOnly() ? " of its minimum hold time" : " without renewal"));
    command.print("  token     " + holder.fencingToken());
  }

  /**
   * Describes how much a holder or waiter requested: a permit count for a semaphore, "shared" for a
   * read lock, and nothing for an exclusive lock.
   */
  private static String formatUnits(LockKind kind, int units) {
    if (kind == LockKind.SEMAPHORE) {
      return ", permits: " + units;
    }
    return units == LockView.ALL_UNITS ? "" : ", shared";
  }

  private static String formatSince(Instant since, Instant now) {
    String time = Printable.time(since, now);
    return since.equals(Instant.EPOCH)
        ? time
        : time + " (" + Printable.duration(Duration.between(since, now)) + ")";
  }
}
