package dev.holdfast.memory.model;

import dev.holdfast.LockView.Holder;
import dev.holdfast.LockView.Party;
import dev.holdfast.LockView.Waiter;
import dev.holdfast.spi.Request;
import dev.holdfast.spi.Token;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/**
 * A waiting or granted request in the in-memory store. Confined to its {@link LockSpace}.
 *
 * <p>A granted request keeps its units (permits, or shares of a lock) until its lease ends, or
 * until its minimum hold ends if that is later. A minimum hold keeps a lock held for a set time
 * even after release.
 */
final class RequestRecord {

  /** The longest lease time whose deadline can be compared safely: half of the clock's range. */
  private static final Duration LEASE_TIME_MAX = Duration.ofNanos(Long.MAX_VALUE / 2);

  final Request request;
  final SessionRecord session;

  private Instant since;
  private int units;
  private long sequence;
  private boolean hasLeaseTime;
  private long leaseDeadlineNanos;
  private long minimumHoldEndNanos;
  // Whether the request was released or its session has ended, so that only its minimum hold
  // remains.
  private boolean leaseEnded;

  RequestRecord(Request request, SessionRecord session, Moment now) {
    this.request = request;
    this.session = session;
    this.since = now.wall();
    this.minimumHoldEndNanos = now.nanos();
    this.units = request.units();
  }

  /** The units requested or held. */
  int units() {
    return units;
  }

  void setUnits(int newUnits) {
    units = newUnits;
  }

  void grant(Moment now, long grantSequence) {
    since = now.wall();
    sequence = grantSequence;
  }

  long sequence() {
    return sequence;
  }

  /** Starts the lease time. Only the first call has an effect. */
  void startLeaseTime(Moment now, Duration leaseTime) {
    if (hasLeaseTime) {
      return;
    }
    hasLeaseTime = true;
    Duration capped = leaseTime.compareTo(LEASE_TIME_MAX) > 0 ? LEASE_TIME_MAX : leaseTime;
    leaseDeadlineNanos = now.nanos() + capped.toNanos();
  }

  void extendLeaseTime(Moment now, Duration leaseTime) {
    startLeaseTime(now, leaseTime);
    leaseDeadlineNanos = now.nanos() + Math.max(leaseTime.toNanos(), now.until(leaseDeadlineNanos));
  }

  /**
   * How long the lease lasts if the session is not renewed; zero once its lease time has passed.
   */
  Duration leaseRemaining(Moment now) {
    long nanos = leaseEnded ? 0 : now.until(session.deadlineNanos);
    if (hasLeaseTime) {
      nanos = Math.min(nanos, now.until(leaseDeadlineNanos));
    }
    return Duration.ofNanos(Math.max(0, nanos));
  }

  /** How long the request keeps its units: until both the lease and the minimum hold have ended. */
  Duration remaining(Moment now) {
    return Duration.ofNanos(
        Math.max(leaseRemaining(now).toNanos(), now.until(minimumHoldEndNanos)));
  }

  void holdAtLeast(Moment now, Duration minimumHold) {
    minimumHoldEndNanos = now.nanos() + minimumHold.toNanos();
  }

  /** Ends the lease; returns whether a minimum hold remains. */
  boolean endLease(Moment now) {
    leaseEnded = true;
    return now.until(minimumHoldEndNanos) > 0;
  }

  Holder asHolder(Moment now) {
    Duration lease = leaseRemaining(now);
    Holder holder = new Holder(party(), since, lease, Token.of(sequence, 0), units);
    long minimumHold = now.until(minimumHoldEndNanos);
    return minimumHold > 0
        ? holder.withMinimumHold(now.wall(), Duration.ofNanos(minimumHold), lease.isZero())
        : holder;
  }

  Waiter asWaiter() {
    return new Waiter(party(), Optional.of(since), request.id().value(), units);
  }

  /** The requester's identity, for display. */
  private Party party() {
    return session.clientInfo.toParty(request.thread(), request.note());
  }
}
