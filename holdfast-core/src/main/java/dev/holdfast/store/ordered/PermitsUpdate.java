package dev.holdfast.store.ordered;

import dev.holdfast.spi.PermitsAnswer;
import dev.holdfast.spi.PermitsAnswer.Outcome;
import dev.holdfast.spi.PermitsChange;
import dev.holdfast.spi.PermitsChange.Action;
import dev.holdfast.store.codec.PermitsValue;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Computes the effect of a change to a semaphore's permits. The store must write the result
 * atomically with respect to the queue.
 *
 * @param change the change
 * @param queue the whole queue before the change, with the values of all entries
 */
public record PermitsUpdate(PermitsChange change, QueueSnapshot queue) {
  /**
   * Returns the result if the change is rejected or was already applied; empty if it must be
   * written.
   */
  public Optional<PermitsAnswer> answerWithoutWrite() {
    return Optional.ofNullable(outcomeWithoutWrite())
        .map(result -> new PermitsAnswer(result, queue.capacity()));
  }

  private @Nullable Outcome outcomeWithoutWrite() {
    if (change.action() == Action.DELETE && queue.permits().isPresent()) {
      return null;
    }
    if (!queue.isInitialized()) {
      return change.action() == Action.SET ? null : Outcome.NOT_SET;
    }
    if (previousValue().recentChanges().contains(change.id())) {
      return Outcome.CHANGED;
    }
    if (change.action() == Action.SET) {
      return Outcome.ALREADY_SET;
    }
    if (previousValue().recentChanges().size() >= PermitsChange.REMEMBERED
        && !change.age().isZero()) {
      // This is a retry and the history of change IDs is full, so an earlier attempt may have been
      // applied and evicted from it.
      return Outcome.UNKNOWN;
    }
    long sum = (long) queue.capacity() + change.permits();
    return sum < 0 || sum > Integer.MAX_VALUE ? Outcome.OUT_OF_RANGE : null;
  }

  /** The capacity after the change. */
  public int permits() {
    return switch (change.action()) {
      case SET -> change.permits();
      case ADD -> queue.capacity() + change.permits();
      case DELETE -> 0;
    };
  }

  /** The value to write; a tombstone for a deletion. */
  public PermitsValue newValue() {
    List<QueueEntry> holders = queue.holders();
    long lastHolderSequence = holders.isEmpty() ? 0 : holders.get(holders.size() - 1).sequence();
    return change.action() == Action.DELETE
        ? previousValue().tombstone(lastHolderSequence)
        : previousValue().withChange(permits(), lastHolderSequence, change.id());
  }

  /** The waiters to delete, because they need more permits than remain. */
  public List<QueueEntry> refusedWaiters() {
    return queue.waiters().stream()
        .filter(waiter ->
            waiter.units() > permits() && waiter.sequence() > previousValue().uncertainUpTo())
        .toList();
  }

  private PermitsValue previousValue() {
    return queue.permits().orElse(new PermitsValue(0, 0, List.of()));
  }
}
