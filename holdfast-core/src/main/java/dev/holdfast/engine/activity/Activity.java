package dev.holdfast.engine.activity;

import dev.holdfast.LockView.Party;
import dev.holdfast.engine.request.RetryingQuery;
import dev.holdfast.engine.request.StoreQueries;
import dev.holdfast.engine.session.RetryPolicy.Limit;
import dev.holdfast.engine.session.SessionServices;
import dev.holdfast.spi.LockStore;
import dev.holdfast.store.codec.KeyValueCodec;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * One client's report of its long holds and waits. It is stored as a header line and one line per
 * entry, each of {@code name=value} pairs.
 *
 * @param session the session that published it
 * @param version increases only after the store has confirmed the previous version
 * @param truncated whether entries were omitted for lack of room
 */
record Activity(
    String session, long version, List<Hold> holds, List<Wait> waits, boolean truncated) {

  static final String TRUNCATED = "truncated=1\n";

  /** How many clients' reports are read. */
  static final int READ_MAX = 200;

  private static final int TEXT_MAX = 300;

  /** A line of a report. */
  sealed interface Entry {
    long thread();

    String format();
  }

  /** A lease. Its thread is the id of the acquiring thread, because names are not unique. */
  record Hold(String name, Party party, long thread, boolean shared, long token, boolean owned)
      implements Entry {
    @Override
    public String format() {
      return formatEntry("hold", name, party, thread, shared)
          + " token="
          + token
          + (owned ? " owned=1\n" : "\n");
    }
  }

  /**
   * A waiter.
   *
   * @param thread the id of the blocked thread; 0 if the wait is asynchronous
   * @param since in epoch milliseconds; constant, so that it tells a thread's waits apart
   * @param request its store request; empty if it expects a local handoff
   * @param sharers how many waiters share that request, whether or not they are reported
   * @param polls whether the thread repeats its attempts, and may be working in between
   */
  record Wait(
      String name,
      Party party,
      long thread,
      boolean shared,
      long since,
      String request,
      int sharers,
      boolean polls)
      implements Entry {
    @Override
    public String format() {
      return formatEntry("wait", name, party, thread, shared)
          + " since="
          + since
          + field("request", request)
          + " sharers="
          + sharers
          + (polls ? " polls=1\n" : "\n");
    }

    boolean isSameWait(Wait other) {
      return thread == other.thread && since == other.since && name.equals(other.name);
    }
  }

  static String header(String session, long version, Party client) {
    return "v=1"
        + field("session", session)
        + " version="
        + version
        + field("client", client.client())
        + field("host", client.host())
        + " pid="
        + client.pid()
        + "\n";
  }

  private static String formatEntry(
      String type, String name, Party party, long thread, boolean shared) {
    return type
        + "="
        + KeyValueCodec.encode(name)
        + " tid="
        + thread
        + field("thread", party.thread())
        + field("note", party.note())
        + (shared ? " shared=1" : "");
  }

  private static String field(String name, String value) {
    String kept = value.substring(0, Math.min(value.length(), TEXT_MAX));
    return kept.isEmpty() ? "" : " " + name + "=" + KeyValueCodec.encode(kept);
  }

  /** Blocks for at most two command timeouts. */
  static Map<String, Activity> read(SessionServices client) {
    LockStore store = client.context().store();
    return parseAll(
        StoreQueries.await(
            client,
            RetryingQuery.run(
                client, Limit.ONLY_ON_NEW_CONNECTION, () -> store.readActivity(READ_MAX)),
            store.commandTimeout().multipliedBy(2)));
  }

  /** Returns the reports by session. Ignores unknown formats, lines and fields. */
  static Map<String, Activity> parseAll(List<String> reports) {
    Map<String, Activity> bySession = new TreeMap<>();
    for (String report : reports) {
      if (report.startsWith("v=1 ")) {
        Activity activity = parse(report.lines().map(KeyValueCodec::parse).toList());
        bySession.put(activity.session, activity);
      }
    }
    return bySession;
  }

  private static Activity parse(List<Map<String, String>> lines) {
    Map<String, String> header = lines.get(0);
    List<Hold> holds = new ArrayList<>();
    List<Wait> waits = new ArrayList<>();
    for (Map<String, String> line : lines) {
      Party party =
          new Party(
              text(header, "client"),
              text(header, "host"),
              number(header, "pid"),
              text(line, "thread"),
              text(line, "note"));
      long thread = number(line, "tid");
      boolean shared = line.containsKey("shared");
      if (line.containsKey("hold")) {
        holds.add(
            new Hold(
                text(line, "hold"),
                party,
                thread,
                shared,
                number(line, "token"),
                line.containsKey("owned")));
      } else if (line.containsKey("wait")) {
        int sharers = (int) Math.max(1, Math.min(Integer.MAX_VALUE, number(line, "sharers")));
        waits.add(
            new Wait(
                text(line, "wait"),
                party,
                thread,
                shared,
                number(line, "since"),
                text(line, "request"),
                sharers,
                line.containsKey("polls")));
      }
    }
    return new Activity(
        text(header, "session"),
        number(header, "version"),
        holds,
        waits,
        lines.stream().anyMatch(line -> line.containsKey("truncated")));
  }

  private static String text(Map<String, String> line, String name) {
    return line.getOrDefault(name, "");
  }

  private static long number(Map<String, String> line, String name) {
    return KeyValueCodec.numberOrZero(line, name);
  }
}
