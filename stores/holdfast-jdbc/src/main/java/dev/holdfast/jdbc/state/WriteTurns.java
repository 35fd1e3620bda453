package dev.holdfast.jdbc.state;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.List;

/**
 * Keeps a slow client from losing every compare-and-set to faster ones. The slow client reserves a
 * <i>turn</i>, a short period in which only it writes the row, by appending a line without a
 * version check. Reservations are served in FIFO order and expire within two seconds. They affect
 * only liveness.
 */
public final class WriteTurns {

  private static final String TURN_OWNER_FIELD = "turn";
  private static final long TURN_MICROS_MAX = 1_500_000;
  private static final long ALL_TURNS_MICROS_MAX = 2_000_000;

  private WriteTurns() {}

  /** Returns the line with which a client reserves a turn of the given length. */
  public static byte[] reservation(String client, long now, long micros) {
    Fields line =
        Fields.NONE
            .with(TURN_OWNER_FIELD, client)
            .with("at", now)
            .with("for", Math.min(micros, TURN_MICROS_MAX));
    return (line.text() + "\n").getBytes(UTF_8);
  }

  /** Returns the clients whose reservations have not expired, first turn first. */
  public static List<String> queue(Row row, long now) {
    if (row.history().isEmpty()) {
      return List.of();
    }
    return unexpired(row.history(), now).stream().map(line -> line.get(TURN_OWNER_FIELD)).toList();
  }

  /** Removes the client's own and the expired reservations, and starts the next turn. */
  public static void endTurn(MutableRow row, String client) {
    List<Fields> lines = row.removeLines(TURN_OWNER_FIELD);
    List<Fields> remaining = lines.isEmpty() ? lines : unexpired(lines, row.now());
    for (Fields line : remaining) {
      if (!line.get(TURN_OWNER_FIELD).equals(client)) {
        row.addLine(line.with("at", row.now()));
      }
    }
  }

  /**
   * Removes the reservations if all have expired, and marks the row as changed so that it can
   * become empty.
   */
  static void removeExpired(MutableRow row) {
    List<Fields> lines = row.removeLines(TURN_OWNER_FIELD);
    if (!lines.isEmpty() && unexpired(lines, row.now()).isEmpty()) {
      row.markChanged();
    } else {
      lines.forEach(row::addLine);
    }
  }

  /**
   * Returns the reservations whose turns have not ended. Each line has a timestamp ("at") and a
   * duration ("for"). The turns run one after another from the latest timestamp, because each new
   * reservation changes the row's version and forces the other clients to read it again.
   */
  private static List<Fields> unexpired(List<Fields> history, long now) {
    // The absolute value also ends the turns after the clock has stepped back.
    List<Fields> lines =
        history.stream()
            .filter(line ->
                line.has(TURN_OWNER_FIELD)
                    && Math.abs(now - line.number("at")) < ALL_TURNS_MICROS_MAX)
            .toList();
    long elapsed = now - lines.stream().mapToLong(line -> line.number("at")).max().orElse(now);
    int first = 0;
    while (first < lines.size() && elapsed >= lines.get(first).number("for")) {
      elapsed -= lines.get(first++).number("for");
    }
    return lines.subList(first, lines.size());
  }
}
