package dev.holdfast.store.codec;

import dev.holdfast.spi.PermitsChange;
import dev.holdfast.spi.RequestId;
import java.util.ArrayList;
import java.util.List;

/**
 * The value that etcd or ZooKeeper stores for a semaphore's capacity. Each request for permits is
 * an entry in the semaphore's queue, with a sequence number that increases along the queue. The
 * oldest entries that fit into the capacity are the holders.
 *
 * @param permits the capacity
 * @param grantedUpTo entries up to this sequence number are holders even if they exceed the
 *     capacity, because they were granted before the capacity last changed
 * @param recentChanges the IDs of recent changes, newest first, which make retries idempotent
 * @param uncertainUpTo entries up to this sequence number may have been granted under the old
 *     capacity even if they now appear to be waiting, so only their own clients may remove them; 0
 *     if there are none
 * @param deleted whether this is the tombstone of a deleted semaphore. It keeps the remaining
 *     waiters from being granted until they are removed
 */
public record PermitsValue(
    int permits,
    long grantedUpTo,
    List<RequestId> recentChanges,
    long uncertainUpTo,
    boolean deleted) {

  /** Creates a value that is not a tombstone and marks no entries as uncertain. */
  public PermitsValue(int permits, long grantedUpTo, List<RequestId> recentChanges) {
    this(permits, grantedUpTo, recentChanges, 0, false);
  }

  /** A copy with another {@link #uncertainUpTo}. */
  public PermitsValue withUncertainUpTo(long revision) {
    return new PermitsValue(permits, grantedUpTo, recentChanges, revision, deleted);
  }

  /** The tombstone that replaces this value on deletion. */
  public PermitsValue tombstone(long lastHolderSequence) {
    return new PermitsValue(
        0, Math.max(grantedUpTo, lastHolderSequence), List.of(), uncertainUpTo, true);
  }

  /** A copy with a new total, and the change added to the history. */
  public PermitsValue withChange(int newPermits, long lastHolderSequence, RequestId change) {
    List<RequestId> history = new ArrayList<>();
    history.add(change);
    history.addAll(
        recentChanges.subList(0, Math.min(recentChanges.size(), PermitsChange.REMEMBERED - 1)));
    return new PermitsValue(
        newPermits,
        Math.max(grantedUpTo, lastHolderSequence),
        List.copyOf(history),
        uncertainUpTo,
        false);
  }

  /** The text to store. */
  public String format() {
    StringBuilder text = new StringBuilder("v=1 permits=").append(permits);
    text.append(" granted=").append(grantedUpTo).append(" changes=");
    for (int i = 0; i < recentChanges.size(); i++) {
      text.append(i == 0 ? "" : ",").append(recentChanges.get(i).value());
    }
    if (uncertainUpTo > grantedUpTo) {
      text.append(" unsettled=").append(uncertainUpTo);
    }
    if (deleted) {
      text.append(" deleted=1");
    }
    return text.toString();
  }

  /** Parses a value. A value in an unknown format yields zero permits. */
  public static PermitsValue parse(String text) {
    int permits = 0;
    long grantedUpTo = 0;
    long uncertainUpTo = 0;
    boolean deleted = false;
    List<RequestId> recentChanges = new ArrayList<>();
    for (String field : text.split(" ", -1)) {
      if (field.matches("permits=\\d{1,10}")) {
        long number = Long.parseLong(field.substring(8));
        permits = (int) Math.min(Integer.MAX_VALUE, number);
      } else if (field.matches("granted=\\d{1,18}")) {
        grantedUpTo = Long.parseLong(field.substring(8));
      } else if (field.matches("unsettled=\\d{1,18}")) {
        uncertainUpTo = Long.parseLong(field.substring(10));
      } else if (field.equals("deleted=1")) {
        deleted = true;
      } else if (field.startsWith("changes=") && field.length() > 8) {
        for (String id : field.substring(8).split(",", -1)) {
          recentChanges.add(new RequestId(id));
        }
      }
    }
    return new PermitsValue(
        permits, grantedUpTo, List.copyOf(recentChanges), uncertainUpTo, deleted);
  }
}
