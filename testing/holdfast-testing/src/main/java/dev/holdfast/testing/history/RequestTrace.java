package dev.holdfast.testing.history;

import dev.holdfast.testing.history.HistoryEvent.Kind;
import dev.holdfast.testing.history.HistoryEvent.Outcome;
import dev.holdfast.testing.history.HistoryEvent.ReleaseStatus;
import dev.holdfast.testing.history.Violation.Rule;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The state of one request, built from its events in log order. Each event is validated against
 * these sequences:
 *
 * <pre>
 *  REQUEST -> OUTCOME(not granted)
 *  REQUEST -> OUTCOME(GRANTED) -> ENTER -> (HELD | WORKED)* -> (LOST)* -> LEAVE?
 * </pre>
 */
final class RequestTrace {

  private final Consumer<Violation> violations;
  private final HistoryEvent requested;

  private @Nullable Outcome outcome;
  private @Nullable HistoryEvent acquired;
  private @Nullable HistoryEvent lastValid;
  private @Nullable HistoryEvent lost;
  private @Nullable HistoryEvent released;
  private @Nullable HistoryEvent worked;
  private long validWorkEndNanos = Long.MIN_VALUE;

  /** Begins a trace with its first event, which must be the request itself. */
  RequestTrace(HistoryEvent first, Consumer<Violation> violations) {
    this.violations = violations;
    this.requested = first;
    if (first.kind() != Kind.REQUEST) {
      report(Rule.ORDER, "without a request event before it", first);
    }
  }

  /** Adds an event after the first. */
  void add(HistoryEvent event) {
    if (!event.lock().equals(requested.lock())) {
      report(Rule.ORDER, "lock name differs from " + requested.source(), event);
    }
    if (acquired != null && event.token() != acquired.token()) {
      report(Rule.ORDER, "token differs from " + acquired.source(), event);
    }
    switch (event.kind()) {
      case OUTCOME -> onOutcome(event);
      case ENTER -> onAcquired(event);
      case HELD -> onHeld(event);
      case WORKED -> onWorked(event);
      case LOST -> onLost(event);
      case LEAVE -> onRelease(event);
      default -> report(Rule.ORDER, "in the middle of a request", event);
    }
  }

  private void onOutcome(HistoryEvent event) {
    if (outcome != null) {
      report(Rule.ONE_OUTCOME, "a second outcome", event);
    }
    outcome = Outcome.valueOf(event.detail());
  }

  private void onAcquired(HistoryEvent event) {
    if (outcome != Outcome.GRANTED || acquired != null) {
      report(Rule.ORDER, "entered without a grant, or twice", event);
    }
    acquired = event;
  }

  private void onHeld(HistoryEvent event) {
    requireAcquired(event);
    if (lost != null) {
      report(Rule.LOSS_IS_FINAL, "held again after it was lost at " + lost.source(), event);
    }
    lastValid = event;
  }

  private void onWorked(HistoryEvent event) {
    requireAcquired(event);
    worked = event;
    validWorkEndNanos =
        Math.max(validWorkEndNanos, Math.min(event.nanos(), Long.parseLong(event.detail())));
  }

  private void onLost(HistoryEvent event) {
    requireAcquired(event);
    lost = event;
  }

  private void onRelease(HistoryEvent event) {
    requireAcquired(event);
    if (released != null) {
      report(Rule.ORDER, "released twice", event);
    }
    released = event;
    if (ReleaseStatus.valueOf(event.detail()) == ReleaseStatus.RELEASED) {
      if (lost != null) {
        report(Rule.LOSS_IS_FINAL, "released after it was lost at " + lost.source(), event);
      }
      lastValid = event;
    }
  }

  private void requireAcquired(HistoryEvent event) {
    if (acquired == null) {
      report(Rule.ORDER, "without a preceding ENTER event", event);
    }
  }

  /** Called at the end of the log. The requests of a killed process may be incomplete. */
  void finish(boolean killed) {
    if (killed) {
      return;
    }
    if (outcome == null) {
      report(Rule.ONE_OUTCOME, "no outcome", requested);
    } else if (outcome == Outcome.GRANTED && acquired == null) {
      report(Rule.ORDER, "granted and never entered", requested);
    }
  }

  Optional<Outcome> outcome() {
    return Optional.ofNullable(outcome);
  }

  /** The resulting lease, if the request was granted. */
  Optional<ObservedLease> lease() {
    return intervalTo(lastValid);
  }

  /** The interval in which the holder worked, whether or not its lease was still valid. */
  Optional<ObservedLease> work() {
    return intervalTo(worked).filter(ObservedLease::confirmed);
  }

  /** The work interval, cut off at the time at which the lease was due to expire. */
  Optional<ObservedLease> workWithinValidity() {
    return work().map(work -> work.truncatedAt(validWorkEndNanos));
  }

  private Optional<ObservedLease> intervalTo(@Nullable HistoryEvent end) {
    HistoryEvent start = acquired;
    if (start == null) {
      return Optional.empty();
    }
    return Optional.of(
        new ObservedLease(
            start.lock(),
            RequestSpec.parse(requested.kind() == Kind.REQUEST ? requested.detail() : ""),
            start.token(),
            requested.nanos(),
            start.nanos(),
            start.source(),
            end == null ? start.nanos() : end.nanos(),
            end == null ? start.source() : end.source(),
            end != null));
  }

  private void report(Rule rule, String description, HistoryEvent event) {
    violations.accept(
        new Violation(
            rule,
            "%s: %s of request %d for lock %s: %s"
                .formatted(
                    event.source(), event.kind(), event.request(), event.lock(), description)));
  }
}
