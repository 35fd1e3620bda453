package dev.holdfast.memory.model;

import dev.holdfast.spi.PermitsAnswer;
import dev.holdfast.spi.PermitsAnswer.Outcome;
import dev.holdfast.spi.PermitsChange;
import dev.holdfast.spi.RequestId;
import java.util.ArrayDeque;
import java.util.Deque;

/** A semaphore's total permits, and its recent changes for deduplicating retries. */
final class PermitsRecord {

  private record AppliedChange(RequestId id, long nanos) {}

  // Newest first.
  private final Deque<AppliedChange> changes = new ArrayDeque<>();
  private int capacity;

  PermitsRecord(Moment now, PermitsChange first) {
    capacity = first.permits();
    remember(now, first.id());
  }

  int capacity() {
    return capacity;
  }

  /** Applies a change to a semaphore whose permits are set. */
  PermitsAnswer change(Moment now, PermitsChange change) {
    if (changes.stream().anyMatch(applied -> applied.id().equals(change.id()))) {
      return new PermitsAnswer(Outcome.CHANGED, capacity);
    }
    if (change.action() == PermitsChange.Action.SET) {
      return new PermitsAnswer(Outcome.ALREADY_SET, capacity);
    }
    boolean historyMayBeIncomplete =
        changes.size() == PermitsChange.REMEMBERED && !change.age().isZero();
    if (historyMayBeIncomplete
        && now.nanos() - changes.getLast().nanos() <= change.age().toNanos()) {
      return new PermitsAnswer(Outcome.UNKNOWN, capacity);
    }
    long sum = (long) capacity + change.permits();
    if (sum < 0 || sum > Integer.MAX_VALUE) {
      return new PermitsAnswer(Outcome.OUT_OF_RANGE, capacity);
    }
    capacity = (int) sum;
    remember(now, change.id());
    return new PermitsAnswer(Outcome.CHANGED, capacity);
  }

  private void remember(Moment now, RequestId id) {
    changes.addFirst(new AppliedChange(id, now.nanos()));
    if (changes.size() > PermitsChange.REMEMBERED) {
      changes.removeLast();
    }
  }
}
