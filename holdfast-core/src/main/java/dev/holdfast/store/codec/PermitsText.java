package dev.holdfast.store.codec;

import dev.holdfast.spi.PermitsChange;
import dev.holdfast.spi.RequestId;
import java.util.ArrayList;
import java.util.List;

/**
 * The stored capacity of a semaphore.
 *
 * @param permits the capacity
 * @param granted entries up to this sequence hold regardless of the capacity, because they held
 *     when it was last changed
 * @param changes the ids of recent changes, newest first, which make retries idempotent
 * @param unsettled entries up to this sequence may hold although they appear to wait, so only their
 *     own clients may remove them; 0 if there are none
 * @param deleted whether this is a tombstone, which blocks waiters until they are removed
 */
public record PermitsText(
    int permits, long granted, List<RequestId> changes, long unsettled, boolean deleted) {

  /** A number with no change in progress. */
  public PermitsText(int permits, long granted, List<RequestId> changes) {
    this(permits, granted, changes, 0, false);
  }

  /** The same with entries up to a revision in doubt. */
  public PermitsText unsettledUpTo(long revision) {
    return new PermitsText(permits, granted, changes, revision, deleted);
  }

  /** The tombstone that replaces this. */
  public PermitsText tombstone(long holding) {
    return new PermitsText(0, Math.max(granted, holding), List.of(), unsettled, true);
  }

  /** The same after a change. */
  public PermitsText changed(int now, long holding, RequestId change) {
    List<RequestId> known = new ArrayList<>();
    known.add(change);
    known.addAll(changes.subList(0, Math.min(changes.size(), PermitsChange.REMEMBERED - 1)));
    return new PermitsText(now, Math.max(granted, holding), List.copyOf(known), unsettled, false);
  }

  /** The text to store. */
  public String format() {
    StringBuilder text = new StringBuilder("v=1 permits=").append(permits);
    text.append(" granted=").append(granted).append(" changes=");
    for (int i = 0; i < changes.size(); i++) {
      text.append(i == 0 ? "" : ",").append(changes.get(i).value());
    }
    if (unsettled > granted) {
      text.append(" unsettled=").append(unsettled);
    }
    if (deleted) {
      text.append(" deleted=1");
    }
    return text.toString();
  }

  /** Parses a value; a foreign one has no permits. */
  public static PermitsText parse(String text) {
    int permits = 0;
    long granted = 0;
    long unsettled = 0;
    boolean deleted = false;
    List<RequestId> changes = new ArrayList<>();
    for (String word : text.split(" ", -1)) {
      if (word.matches("permits=\\d{1,10}")) {
        long number = Long.parseLong(word.substring(8));
        permits = (int) Math.min(Integer.MAX_VALUE, number);
      } else if (word.matches("granted=\\d{1,18}")) {
        granted = Long.parseLong(word.substring(8));
      } else if (word.matches("unsettled=\\d{1,18}")) {
        unsettled = Long.parseLong(word.substring(10));
      } else if (word.equals("deleted=1")) {
        deleted = true;
      } else if (word.startsWith("changes=") && word.length() > 8) {
        for (String id : word.substring(8).split(",", -1)) {
          changes.add(new RequestId(id));
        }
      }
    }
    return new PermitsText(permits, granted, List.copyOf(changes), unsettled, deleted);
  }
}
