package dev.holdfast.verification.chaos.worker;

import dev.holdfast.testing.history.HistoryEvent.Outcome;
import dev.holdfast.testing.history.HistoryEvent.ReleaseStatus;
import dev.holdfast.testing.history.HistoryLog;
import dev.holdfast.testing.history.Primitive;
import dev.holdfast.testing.history.RequestSpec;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;

/**
 * Writes the events of one acquisition to the history log. A multi-lock is logged as one request
 * for each of its locks. Confined to one thread.
 */
final class LoggedRequest {

  private record PerLockRequest(String name, long requestNumber) {}

  private final HistoryLog log;
  private final RequestSpec spec;
  private final List<String> names;
  private final List<PerLockRequest> perLockRequests = new ArrayList<>();

  /** Logs that the acquisition begins. */
  LoggedRequest(HistoryLog log, RequestSpec spec, List<String> names) {
    this.log = log;
    this.spec = spec;
    this.names = names;
    for (String name : names) {
      // A semaphore is independent of the lock of the same name.
      String loggedName = spec.primitive() == Primitive.SEMAPHORE ? "semaphore." + name : name;
      perLockRequests.add(new PerLockRequest(loggedName, log.request(loggedName, spec)));
    }
  }

  RequestSpec spec() {
    return spec;
  }

  List<String> names() {
    return names;
  }

  void logFailure(Outcome outcome) {
    perLockRequests.forEach(
        perLock -> log.outcome(perLock.name(), perLock.requestNumber(), outcome));
  }

  void logGrant(HeldLease held) {
    perLockRequests.forEach(perLock ->
        log.granted(perLock.name(), perLock.requestNumber(), held.token(perLock.name())));
  }

  boolean checkAndLogHeld(HeldLease held, BooleanSupplier isHeld) {
    return perLockRequests.stream()
        .allMatch(perLock ->
            log.isHeld(
                perLock.name(), perLock.requestNumber(), held.token(perLock.name()), isHeld));
  }

  void logWork(HeldLease held, long deadlineNanos) {
    perLockRequests.forEach(perLock ->
        log.worked(
            perLock.name(), perLock.requestNumber(), held.token(perLock.name()), deadlineNanos));
  }

  void logRelease(HeldLease held, long releaseNanos, ReleaseStatus outcome) {
    perLockRequests.forEach(perLock ->
        log.released(
            perLock.name(),
            perLock.requestNumber(),
            held.token(perLock.name()),
            releaseNanos,
            outcome));
  }
}
