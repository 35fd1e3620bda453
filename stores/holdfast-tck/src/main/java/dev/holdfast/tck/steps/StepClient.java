package dev.holdfast.tck.steps;

import static dev.holdfast.tck.fixture.TestSession.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.StoreUnavailableException;
import dev.holdfast.spi.LatchAnswer;
import dev.holdfast.spi.LatchRequest;
import dev.holdfast.spi.LockStore;
import dev.holdfast.spi.PermitsAnswer;
import dev.holdfast.spi.PermitsChange;
import dev.holdfast.spi.ReleaseAnswer;
import dev.holdfast.spi.RenewAnswer;
import dev.holdfast.spi.Request;
import dev.holdfast.spi.RequestAnswer;
import dev.holdfast.spi.SessionListener.Known;
import dev.holdfast.spi.StoreSession;
import dev.holdfast.tck.fixture.SessionLog;
import dev.holdfast.tck.fixture.Waits;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/** A session that, like the engine, repeats a call while the store reports it as unavailable. */
final class StepClient implements AutoCloseable {

  static final Duration TTL = Duration.ofMinutes(30);

  final LockStore store;
  final SessionLog log = new SessionLog();
  final StoreSession session;

  StepClient(LockStore store) {
    this.store = store;
    await(store.connect());
    session = await(store.openSession(0, TTL, log));
  }

  /** Returns the call's result, or nothing if the store was unavailable. */
  static <T> Optional<T> attempt(CompletionStage<T> call) {
    try {
      return Optional.of(await(call));
    } catch (StoreUnavailableException unavailable) {
      return Optional.empty();
    }
  }

  static <T> T answerOf(Supplier<CompletionStage<T>> call) {
    Supplier<Optional<T>> once = () -> attempt(call.get());
    return once.get()
        .or(() -> Waits.await("an answer").until(once::get, Optional::isPresent))
        .orElseThrow();
  }

  RequestAnswer send(Request request) {
    return answerOf(() -> session.request(request));
  }

  /** Asserts that the request is granted, and returns its sequence. */
  long acquire(Request request) {
    RequestAnswer answer = send(request);
    assertThat(answer).isInstanceOf(RequestAnswer.Granted.class);
    return ((RequestAnswer.Granted) answer).grant().sequence();
  }

  Request hold(Request request) {
    acquire(request);
    return request;
  }

  Request enqueue(Request request) {
    assertThat(send(request)).isInstanceOf(RequestAnswer.Queued.class);
    return request;
  }

  ReleaseAnswer release(Request request) {
    return answerOf(() -> session.release(request.resource(), request.id()));
  }

  RenewAnswer renew(List<Known> held) {
    return answerOf(() -> session.renew(held));
  }

  PermitsAnswer.Outcome change(PermitsChange change) {
    return answerOf(() -> session.changePermits(change)).outcome();
  }

  LatchAnswer latch(LatchRequest request) {
    return answerOf(() -> session.latch(request));
  }

  long raise(long floor) {
    return answerOf(() -> store.raiseSequences(floor).thenApply(raised -> floor));
  }

  @Override
  public void close() {
    await(store.close());
  }
}
