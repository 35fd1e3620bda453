package dev.holdfast.memory.model;

import dev.holdfast.spi.LatchRequest;
import dev.holdfast.spi.LatchState;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import java.time.Duration;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The latest round of a latch, and the waiters that subscribe to its end. A <i>round</i> runs from
 * setting the count until it reaches zero; a latch can be reused for further rounds. Accessed only
 * by {@link LatchTable}.
 */
final class LatchRecord {

  /** How long an ended round is retained for waiters that missed its end. */
  static final Duration RETENTION = Duration.ofDays(1);

  final ResourceId resource;
  final long round;

  /**
   * The first round since the latch was created. All rounds since then are known to have ended,
   * except possibly this one.
   */
  final long earliestKnownRound;

  /** The request that began the round. */
  final RequestId startedBy;

  private final long total;

  /** The ids of the round's countdowns, for deduplication. */
  private final Set<RequestId> countDownIds = new HashSet<>();

  private final Map<RequestId, SessionRecord> subscribers = new LinkedHashMap<>();
  private boolean ended;
  private long endNanos;

  LatchRecord(Moment now, LatchRequest.SetCount set, long round, long earliestKnownRound) {
    this.resource = set.latch();
    this.round = round;
    this.earliestKnownRound = earliestKnownRound;
    this.startedBy = set.id();
    this.total = set.count();
    endIfDone(now);
  }

  LatchState state() {
    return new LatchState(round, earliestKnownRound, ended ? 0 : total - countDownIds.size());
  }

  boolean isOpen() {
    return !ended;
  }

  /** Whether the round has ended and its retention time has passed. */
  boolean isExpired(Moment now) {
    return ended && now.until(endNanos + RETENTION.toNanos()) <= 0;
  }

  void countDown(Moment now, RequestId id) {
    if (!ended) {
      countDownIds.add(id);
      endIfDone(now);
    }
  }

  private void endIfDone(Moment now) {
    if (countDownIds.size() == total) {
      ended = true;
      endNanos = now.nanos();
      countDownIds.clear();
    }
  }

  /**
   * Subscribes to the end of the round. Replaces another session's subscription with the same id.
   */
  void subscribe(RequestId id, SessionRecord session) {
    SessionRecord previous = subscribers.put(id, session);
    if (previous != null) {
      previous.subscriptions.remove(id);
    }
    session.subscriptions.put(id, this);
  }

  int subscriberCount() {
    return subscribers.size();
  }

  boolean unsubscribe(RequestId id) {
    SessionRecord session = subscribers.remove(id);
    if (session != null) {
      session.subscriptions.remove(id);
    }
    return session != null;
  }

  /** Removes and returns all subscriptions. */
  Map<RequestId, SessionRecord> drainSubscribers() {
    Map<RequestId, SessionRecord> all = new LinkedHashMap<>(subscribers);
    List.copyOf(subscribers.keySet()).forEach(this::unsubscribe);
    return all;
  }
}
