package dev.holdfast.redis.simulation;

import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.spi.HoldAnswer;
import dev.holdfast.spi.LockStore;
import dev.holdfast.spi.ReleaseAnswer.Outcome;
import dev.holdfast.spi.RenewAnswer;
import dev.holdfast.spi.Request;
import dev.holdfast.spi.RequestAnswer;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.spi.SessionListener.Known;
import dev.holdfast.spi.SettleAnswer;
import dev.holdfast.spi.StoreSession;
import dev.holdfast.store.support.BatchExtender;
import dev.holdfast.tck.fixture.SessionLog;
import dev.holdfast.tck.fixture.SessionLog.Event;
import dev.holdfast.tck.time.VirtualTime;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;

/**
 * A store session in virtual time, with one request for the lock {@link #NAME}. No lock engine
 * renews, retries or cleans up, so a test sees exactly what the store does.
 */
final class SimulatedSession {

  static final String NAME = "n";
  static final ResourceId LOCK = new ResourceId(ResourceKind.LOCK, NAME);

  final SessionLog log = new SessionLog();
  final RequestId id;
  final LockStore store;
  final List<Route> routes;
  final StoreSession session;
  private final VirtualTime time;

  SimulatedSession(
      String name, VirtualTime time, LockStore store, List<Route> routes, Duration ttl) {
    this.id = new RequestId(name);
    this.time = time;
    this.store = store;
    this.routes = routes;
    get(store.connect());
    this.session = get(store.openSession(0, ttl, log));
  }

  /** A request for any lock, which does not wait. */
  static Request attempt(String id, String name) {
    ResourceId lock = new ResourceId(ResourceKind.LOCK, name);
    return new Request(new RequestId(id), lock, false, false, Optional.empty(), "main", "");
  }

  /** Advances the time until the call ends, and returns its result or throws its failure. */
  <T> T get(CompletionStage<T> call) {
    CompletableFuture<T> result = call.toCompletableFuture();
    assertThat(time.runUntil(result::isDone, ofMinutes(2))).as("the call ends").isTrue();
    time.runDueTasks();
    try {
      return result.join();
    } catch (CompletionException failure) {
      throw failure.getCause() instanceof RuntimeException cause ? cause : failure;
    }
  }

  Route route(int server) {
    return routes.get(server);
  }

  /** Sends a request that may wait. */
  CompletableFuture<RequestAnswer> request() {
    return send(/* mayWait= */ true, Optional.empty());
  }

  CompletableFuture<RequestAnswer> request(Duration leaseTime) {
    return send(/* mayWait= */ true, Optional.of(leaseTime));
  }

  private CompletableFuture<RequestAnswer> send(boolean mayWait, Optional<Duration> leaseTime) {
    return session
        .request(new Request(id, LOCK, mayWait, /* fair= */ false, leaseTime, "main", ""))
        .toCompletableFuture();
  }

  boolean tryAcquire() {
    return get(send(/* mayWait= */ false, Optional.empty())) instanceof RequestAnswer.Granted;
  }

  /** Acquires the lock, which must be free, and returns the grant's sequence. */
  long acquire() {
    return sequenceOf(request());
  }

  long acquire(Duration leaseTime) {
    return sequenceOf(request(leaseTime));
  }

  /** Awaits the answer, which must be a grant. */
  long sequenceOf(CompletionStage<RequestAnswer> request) {
    RequestAnswer answer = get(request);
    assertThat(answer).isInstanceOf(RequestAnswer.Granted.class);
    log.setKnown(new Known(id, LOCK, /* held= */ true));
    return ((RequestAnswer.Granted) answer).grant().sequence();
  }

  /** Starts to wait for the lock, which must be held. */
  void enqueue() {
    assertThat(get(request())).isInstanceOf(RequestAnswer.Queued.class);
    log.setKnown(new Known(id, LOCK, /* held= */ false));
  }

  RenewAnswer renew() {
    return get(session.renew(log.known().stream().filter(Known::held).toList()));
  }

  SettleAnswer settle(Duration leaseTime) {
    return get(session.settle(LOCK, id, leaseTime));
  }

  HoldAnswer extendLeaseTime(Duration leaseTime) {
    return get(session.extendLeaseTime(LOCK, id, leaseTime));
  }

  /** Returns whether the extension is confirmed. */
  boolean extendInABatch(Duration leaseTime) {
    BatchExtender batches = (BatchExtender) session;
    var extension = new BatchExtender.Extension(batches.holder(LOCK, id), leaseTime.toNanos());
    return get(batches.extendLeaseTimes(List.of(extension))).get(0);
  }

  HoldAnswer holdAtLeast(Duration minimum) {
    return get(session.holdAtLeast(LOCK, id, minimum));
  }

  Outcome release() {
    log.setKnown();
    return get(session.release(LOCK, id)).outcome();
  }

  /** Advances the time until the session has next been verified on a new connection. */
  Event.Attached awaitAttached() {
    long before = log.count(Event.Attached.class);
    time.runUntil(() -> log.count(Event.Attached.class) > before, ofMinutes(2));
    time.runDueTasks();
    return (Event.Attached)
        log.events().stream()
            .filter(Event.Attached.class::isInstance)
            .skip(before)
            .findFirst()
            .orElseThrow();
  }

  boolean hasReportedLoss() {
    return log.count(Event.Missing.class) > 0;
  }

  void closeStore() {
    var _ = store.close();
    time.advance(ofSeconds(5));
  }
}
