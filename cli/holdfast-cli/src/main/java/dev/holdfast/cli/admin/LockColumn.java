package dev.holdfast.cli.admin;

import dev.holdfast.LockKind;
import dev.holdfast.LockSummary;
import dev.holdfast.LockView;
import dev.holdfast.cli.report.Printable;
import dev.holdfast.spi.DurationText;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/** The columns of {@code ls} and {@code ls --watch}. */
enum LockColumn {
  NAME,
  KIND,
  HOLDER,
  PID,
  SINCE,
  HELD,
  EXPIRES_IN,
  TOKEN,
  WAITING,
  MIN_HOLD,
  CACHE;

  private static final String NONE = "-";

  /**
   * Returns a header row and one row per lock. {@link #MIN_HOLD} and {@link #CACHE} appear only if
   * some lock has a value for them.
   */
  static List<List<String>> table(List<LockColumn> columns, List<LockSummary> locks, Instant now) {
    List<LockColumn> shown =
        columns.stream()
            .filter(column ->
                (column != MIN_HOLD && column != CACHE)
                    || locks.stream().anyMatch(lock -> !column.cell(lock, now).equals(NONE)))
            .toList();
    List<List<String>> rows = new ArrayList<>();
    rows.add(shown.stream().map(column -> column.name().replace('_', '-')).toList());
    locks.forEach(lock -> rows.add(shown.stream().map(column -> column.cell(lock, now)).toList()));
    return rows;
  }

  /** A holder's {@code party()} identifies its process; a pid of 0 or the epoch means unknown. */
  private String cell(LockSummary lock, Instant now) {
    Optional<LockView.Holder> holder = lock.holder();
    Optional<String> text =
        switch (this) {
          case NAME -> Optional.of(lock.name());
          case KIND -> Optional.of(lock.kind().name().toLowerCase(Locale.ROOT));
          case HOLDER ->
              lock.kind() == LockKind.LATCH
                  ? Optional.of("count " + lock.capacity())
                  : holder.map(it -> holderName(it.party(), lock.holders()));
          case PID ->
              holder.map(it -> it.party().pid()).filter(pid -> pid != 0).map(Object::toString);
          case SINCE -> holder.map(it -> Printable.time(it.since(), now));
          case HELD ->
              holder.map(it ->
                  it.since().equals(Instant.EPOCH) ? "unknown" : formatElapsed(it.since(), now));
          case EXPIRES_IN -> holder.map(it -> Printable.duration(it.remaining()));
          case TOKEN -> holder.map(it -> Long.toString(it.fencingToken()));
          case WAITING -> formatWaiterCount(lock);
          case MIN_HOLD -> holder.flatMap(it -> formatMinimumHold(it, now));
          case CACHE -> holder.flatMap(LockView.Holder::cacheTime).map(DurationText::of);
        };
    return Printable.text(text.orElse(NONE));
  }

  /** Formats the count, with a plus sign if the store stopped counting at its limit. */
  private static Optional<String> formatWaiterCount(LockSummary lock) {
    return Optional.of(lock.waiting() + (lock.more() ? "+" : ""));
  }

  /** Formats the oldest holder as {@code client@host}, followed by the number of other holders. */
  private static String holderName(LockView.Party process, int holders) {
    return (process.client().isEmpty() ? "unknown" : process.client())
        + (process.host().isEmpty() ? "" : "@" + process.host())
        + (holders > 1 ? " +" + (holders - 1) : "");
  }

  /** Formats the rest of the minimum hold time, which can keep a lock after its holder is gone. */
  private static Optional<String> formatMinimumHold(LockView.Holder holder, Instant now) {
    return holder
        .minimumHoldUntil()
        .map(until ->
            holder.minimumHoldOnly()
                ? Printable.duration(holder.remaining()) + " (holder gone)"
                : formatElapsed(now, until));
  }

  private static String formatElapsed(Instant start, Instant end) {
    return Printable.duration(Duration.between(start, end));
  }
}
