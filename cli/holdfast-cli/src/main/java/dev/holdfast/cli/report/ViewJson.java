package dev.holdfast.cli.report;

import dev.holdfast.LockCycle;
import dev.holdfast.LockKind;
import dev.holdfast.LockSummary;
import dev.holdfast.LockView;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;

/**
 * Converts locks, holders and waiters to JSON objects. Fencing tokens are strings, because JSON
 * numbers lose digits above 2^53; times are ISO 8601.
 */
public final class ViewJson {

  private ViewJson() {}

  /** The JSON object of one holder. */
  public static Map<String, Object> holder(LockView.Holder holder) {
    Map<String, Object> fields = processFields(holder.party());
    if (!holder.since().equals(Instant.EPOCH)) {
      fields.put("since", holder.since().toString());
    }
    fields.put("remainingMillis", holder.remaining().toMillis());
    fields.put("token", Long.toString(holder.fencingToken()));
    putUnits(fields, holder.units());
    holder
        .minimumHoldUntil()
        .ifPresent(until -> {
          fields.put("minimumHoldUntil", until.toString());
          fields.put("minimumHoldOnly", holder.minimumHoldOnly());
        });
    holder.cacheTime().ifPresent(time -> fields.put("cacheMillis", time.toMillis()));
    return fields;
  }

  /**
   * Adds the requested units: the permits for a semaphore, or 1 for a read lock. Omits them for an
   * exclusive lock.
   */
  private static void putUnits(Map<String, Object> fields, int units) {
    if (units != LockView.ALL_UNITS) {
      fields.put("units", units);
    }
  }

  private static Map<String, Object> waiter(LockView.Waiter waiter) {
    Map<String, Object> fields = processFields(waiter.party());
    waiter.since().ifPresent(since -> fields.put("since", since.toString()));
    fields.put("request", waiter.requestId());
    putUnits(fields, waiter.units());
    return fields;
  }

  private static Map<String, Object> processFields(LockView.Party process) {
    Map<String, Object> fields = new LinkedHashMap<>();
    fields.put("client", process.client());
    fields.put("host", process.host());
    fields.put("pid", process.pid());
    fields.put("thread", process.thread());
    fields.put("note", process.note());
    return fields;
  }

  /** The JSON object of one {@code ls} entry. */
  public static Map<String, Object> summary(LockSummary lock) {
    Map<String, Object> fields = new LinkedHashMap<>();
    fields.put("name", lock.name());
    fields.put("kind", kind(lock.kind()));
    putCapacity(fields, lock.kind(), lock.capacity());
    fields.put("holders", lock.holders());
    lock.holder().ifPresent(holder -> fields.put("holder", holder(holder)));
    fields.put("waiting", lock.waiting());
    return fields;
  }

  private static void putCapacity(Map<String, Object> fields, LockKind kind, long capacity) {
    switch (kind) {
      case SEMAPHORE -> fields.put("permits", capacity);
      case LATCH -> fields.put("count", capacity);
      case LOCK -> {}
    }
  }

  private static String kind(LockKind kind) {
    return kind.name().toLowerCase(Locale.ROOT);
  }

  /** The JSON object of a lock with all its holders and waiters. */
  public static Map<String, Object> view(LockView view) {
    Map<String, Object> fields = new LinkedHashMap<>();
    fields.put("name", view.name());
    fields.put("kind", kind(view.kind()));
    putCapacity(fields, view.kind(), view.capacity());
    fields.put("holders", view.holders().stream().map(ViewJson::holder).toList());
    fields.put("queue", view.queue().stream().map(ViewJson::waiter).toList());
    return fields;
  }

  /** The JSON object of a cycle. */
  public static Map<String, Object> cycle(LockCycle cycle) {
    Map<String, Object> fields = new LinkedHashMap<>();
    fields.put("status", cycle.deadlock() ? "deadlock" : "probable");
    fields.put("links", cycle.links().stream().map(ViewJson::link).toList());
    fields.put("command", cycle.releaseCommand());
    return fields;
  }

  private static Map<String, Object> link(LockCycle.Link link) {
    Map<String, Object> fields = processFields(link.party());
    fields.put("holds", link.holds());
    fields.put("token", Long.toString(link.fencingToken()));
    fields.put("threadOwned", link.threadOwned());
    fields.put("waitsFor", link.waitsFor());
    return fields;
  }
}
