package dev.holdfast.memory.model;

import dev.holdfast.LockKind;
import dev.holdfast.LockView;
import dev.holdfast.spi.LatchAnswer;
import dev.holdfast.spi.LatchAnswer.Applied;
import dev.holdfast.spi.LatchAnswer.Other;
import dev.holdfast.spi.LatchEnd;
import dev.holdfast.spi.LatchRequest;
import dev.holdfast.spi.LatchState;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The latches of a {@link LockSpace}, and their operations. A <i>round</i> of a latch runs from
 * setting its count until the count reaches zero. A request that names a round other than the
 * current one changes nothing; its response is {@link Other}, which reports the mismatch. Called
 * only for live sessions.
 */
final class LatchTable {

  private final SessionNotifier notifier;
  private final Map<ResourceId, LatchRecord> latches = new HashMap<>();

  /** The ended rounds, in order of expiry. */
  private final Set<LatchRecord> ended = new LinkedHashSet<>();

  LatchTable(SessionNotifier notifier) {
    this.notifier = notifier;
  }

  /**
   * Executes a request.
   *
   * @param roundNumbers supplies the number of a new round, higher than all earlier ones
   */
  LatchAnswer execute(
      Moment now, SessionRecord session, LongSupplier roundNumbers, LatchRequest request) {
    removeExpired(now);
    LatchRecord latch = latches.get(request.latch());
    LatchState state = latch == null ? LatchState.NONE : latch.state();
    if (request instanceof LatchRequest.SetCount set) {
      return setCount(now, latch, roundNumbers, set);
    }
    if (request instanceof LatchRequest.CountDown countDown) {
      if (latch == null || latch.round != countDown.round()) {
        return new Other(state);
      }
      boolean wasOpen = latch.isOpen();
      latch.countDown(now, countDown.id());
      if (wasOpen) {
        notifyIfEnded(latch);
      }
      return new Applied(latch.state());
    }
    if (request instanceof LatchRequest.Delete delete) {
      if (latch == null || latch.round != delete.round()) {
        return new Other(state);
      }
      latches.remove(delete.latch());
      ended.remove(latch);
      notifySubscribers(latch, LatchEnd.DELETED);
      return new Applied(LatchState.NONE);
    }
    if (request instanceof LatchRequest.Await && latch != null && latch.isOpen()) {
      latch.subscribe(request.id(), session);
    }
    return new Applied(state);
  }

  private LatchAnswer setCount(
      Moment now,
      @Nullable LatchRecord latch,
      LongSupplier roundNumbers,
      LatchRequest.SetCount set) {
    LatchState state = latch == null ? LatchState.NONE : latch.state();
    if (latch != null && latch.startedBy.equals(set.id())) {
      return new Applied(state);
    }
    if (state.round() != set.round() || state.count() > 0) {
      return new Other(state);
    }
    long round = roundNumbers.getAsLong();
    long earliestKnownRound = latch == null ? round : latch.earliestKnownRound;
    LatchRecord newRound = new LatchRecord(now, set, round, earliestKnownRound);
    latches.put(set.latch(), newRound);
    if (latch != null) {
      ended.remove(latch);
    }
    notifyIfEnded(newRound);
    return new Applied(newRound.state());
  }

  private void notifyIfEnded(LatchRecord latch) {
    if (!latch.isOpen()) {
      ended.add(latch);
      notifySubscribers(latch, LatchEnd.COUNTED_DOWN);
    }
  }

  private void notifySubscribers(LatchRecord latch, LatchEnd end) {
    latch
        .drainSubscribers()
        .forEach((id, session) -> notifier.latchEnded(session.id, id, latch.round, end));
  }

  /** Cancels a subscription. */
  boolean unsubscribe(ResourceId resource, RequestId id) {
    LatchRecord latch = latches.get(resource);
    return latch != null && latch.unsubscribe(id);
  }

  /** Cancels the subscriptions of an ended session. */
  void onSessionEnded(SessionRecord session) {
    List.copyOf(session.subscriptions.entrySet())
        .forEach(entry -> entry.getValue().unsubscribe(entry.getKey()));
  }

  /** Deletes a latch without notifying its subscribers. */
  void forget(ResourceId resource) {
    LatchRecord latch = latches.remove(resource);
    if (latch != null) {
      ended.remove(latch);
      latch.drainSubscribers();
    }
  }

  /** A view with the latch's count. Subscribers are not listed. */
  LockView view(Moment now, ResourceId resource) {
    removeExpired(now);
    LatchRecord latch = latches.get(resource);
    long count = latch == null ? 0 : latch.state().count();
    return new LockView(resource.name(), LockKind.LATCH, count, List.of(), List.of());
  }

  int subscriberCount(ResourceId resource) {
    LatchRecord latch = latches.get(resource);
    return latch == null ? 0 : latch.subscriberCount();
  }

  /** The latches whose count has not reached zero. */
  List<ResourceId> openLatches() {
    return latches.entrySet().stream()
        .filter(entry -> entry.getValue().isOpen())
        .map(Map.Entry::getKey)
        .toList();
  }

  private void removeExpired(Moment now) {
    Iterator<LatchRecord> oldestFirst = ended.iterator();
    while (oldestFirst.hasNext()) {
      LatchRecord latch = oldestFirst.next();
      if (!latch.isExpired(now)) {
        return;
      }
      oldestFirst.remove();
      latches.remove(latch.resource);
    }
  }
}
