package dev.holdfast.jdbc.state;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.ArrayList;
import java.util.List;

/**
 * One version of a row of the resource table. Immutable.
 *
 * <p>The state is empty if the resource is unused. Otherwise it has a header line with the format
 * number, the {@linkplain Entry entries} in arrival order, and then the history: the ids of applied
 * commands, reserved {@linkplain WriteTurns turns}, and any line of an unknown type.
 */
public final class Row {

  private static final Fields FORMAT = new Fields("v=1");

  // The numeric fields, which are validated when a row is parsed.
  private static final List<String> HEADER_NUMBERS = List.of("round", "from", "count", "expires");
  private static final List<String> ENTRY_NUMBERS = List.of("since", "pid", "round");
  private static final List<String> HISTORY_NUMBERS =
      List.of("at", "for", ReclaimRules.BEFORE_PAUSE, ReclaimRules.VERSION);

  private final RowKey key;
  private final long version;
  private final long fence;
  private final byte[] state;
  private final Fields header;
  private final List<Entry> entries;
  private final List<Fields> history;

  private Row(
      RowKey key,
      long version,
      long fence,
      byte[] state,
      Fields header,
      List<Entry> entries,
      List<Fields> history) {
    this.key = key;
    this.version = version;
    this.fence = fence;
    this.state = state;
    this.header = header;
    this.entries = List.copyOf(entries);
    this.history = List.copyOf(history);
  }

  /** Returns the header line with only the format number. */
  public static byte[] emptyHeader() {
    return (FORMAT.text() + "\n").getBytes(UTF_8);
  }

  /** A row that does not exist. */
  public static Row absent(RowKey key) {
    return parse(key, 0, 0, new byte[0]);
  }

  /**
   * Parses a stored row.
   *
   * @throws RefusedChangeException if its format is unknown or it is damaged
   */
  public static Row parse(RowKey key, long version, long fence, byte[] state) {
    if (state.length == 0) {
      return new Row(key, version, fence, state, FORMAT, List.of(), List.of());
    }
    List<Fields> lines = new String(state, UTF_8).lines().map(Fields::new).toList();
    if (!lines.get(0).get("v").equals(FORMAT.get("v"))) {
      throw new RefusedChangeException(
          "its row has an unknown format; upgrade this client to the version of the others");
    }
    List<Entry> entries = new ArrayList<>();
    List<Fields> history = new ArrayList<>();
    try {
      // Parsed now, so that a damaged row fails its own calls and not those that share its commit.
      var _ = Math.toIntExact(lines.get(0).number("permits"));
      HEADER_NUMBERS.forEach(lines.get(0)::number);
      for (Fields line : lines.subList(1, lines.size())) {
        if (line.has("session")) {
          ENTRY_NUMBERS.forEach(line::number);
          entries.add(Entry.parse(line));
        } else {
          if (line.has("done") || line.has("turn") || line.has(ReclaimRules.BEFORE_PAUSE)) {
            HISTORY_NUMBERS.forEach(line::number);
          }
          history.add(line);
        }
      }
    } catch (NumberFormatException | ArithmeticException malformed) {
      throw new RefusedChangeException(
          "its row has a malformed number; stop its holders, then delete the row");
    }
    return new Row(key, version, fence, state, lines.get(0), entries, history);
  }

  static Row format(
      RowKey key,
      long version,
      long fence,
      Fields header,
      List<Entry> entries,
      List<Fields> history) {
    StringBuilder text = new StringBuilder();
    if (!header.equals(FORMAT) || !entries.isEmpty() || !history.isEmpty()) {
      text.append(header.text()).append('\n');
      entries.forEach(entry -> text.append(entry.fields().text()).append('\n'));
      history.forEach(line -> text.append(line.text()).append('\n'));
    }
    return new Row(key, version, fence, text.toString().getBytes(UTF_8), header, entries, history);
  }

  public RowKey key() {
    return key;
  }

  /**
   * Increases with every write; 0 if the row is absent. It is about the server's time of that write
   * in microseconds, unless tokens were raised beyond the clock.
   */
  public long version() {
    return version;
  }

  public boolean exists() {
    return version != 0;
  }

  /** The value that fenced transactions check: see {@link FenceColumn}. */
  public long fence() {
    return fence;
  }

  /** The stored bytes, which the caller must not modify. */
  public byte[] state() {
    return state;
  }

  public List<Entry> entries() {
    return entries;
  }

  Fields header() {
    return header;
  }

  List<Fields> history() {
    return history;
  }

  /** Whether a session other than the given one has a waiting request. */
  public boolean hasWaiterOtherThan(String session) {
    return entries.stream().anyMatch(entry -> !entry.granted() && !entry.session().equals(session));
  }
}
