package dev.holdfast.memory;

import dev.holdfast.spi.HoldAnswer;
import dev.holdfast.spi.LatchAnswer;
import dev.holdfast.spi.LatchRequest;
import dev.holdfast.spi.PermitsAnswer;
import dev.holdfast.spi.PermitsChange;
import dev.holdfast.spi.ReleaseAnswer;
import dev.holdfast.spi.RenewAnswer;
import dev.holdfast.spi.Request;
import dev.holdfast.spi.RequestAnswer;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.SessionListener;
import dev.holdfast.spi.SessionListener.Known;
import dev.holdfast.spi.SettleAnswer;
import dev.holdfast.spi.ShrinkAnswer;
import dev.holdfast.spi.StoreSession;
import dev.holdfast.store.support.SessionEventDispatcher;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/** A session of a {@link MemoryStore}. The listener is called on the scheduler's thread only. */
final class MemorySession implements StoreSession {

  private final MemoryStore store;
  private final String id;
  private final Duration ttl;
  private final SessionEventDispatcher events;

  MemorySession(MemoryStore store, String id, Duration ttl, SessionListener listener) {
    this.store = store;
    this.id = id;
    this.ttl = ttl;
    this.events = new SessionEventDispatcher(listener, store::post);
  }

  @Override
  public String id() {
    return id;
  }

  @Override
  public Duration ttl() {
    return ttl;
  }

  /** Renews the session, and verifies that the given requests still hold their locks. */
  @Override
  public CompletionStage<RenewAnswer> renew(List<Known> held) {
    return call(
        "",
        command -> {
          RenewAnswer answer = command.model().renew(command.now(), id);
          Set<RequestId> missing = command.model().findMissing(command.now(), held);
          if (answer == RenewAnswer.RENEWED && !missing.isEmpty()) {
            events.onMissing(missing);
          }
          return answer;
        });
  }

  @Override
  public CompletionStage<RequestAnswer> request(Request request) {
    return call(
            request.resource().name(),
            command ->
                command.model().request(command.now(), id, store.highestSeenSequence(), request))
        .thenApply(this::recordSequence);
  }

  private RequestAnswer recordSequence(RequestAnswer answer) {
    if (answer instanceof RequestAnswer.Granted granted) {
      store.observeSequence(granted.grant().sequence());
    }
    return answer;
  }

  @Override
  public CompletionStage<LatchAnswer> latch(LatchRequest request) {
    return call(
            request.latch().name(),
            command ->
                command.model().latch(command.now(), id, store.highestSeenSequence(), request))
        .thenApply(this::recordSequence);
  }

  private LatchAnswer recordSequence(LatchAnswer answer) {
    if (answer instanceof LatchAnswer.Applied applied) {
      store.observeSequence(applied.state().round());
    } else if (answer instanceof LatchAnswer.Other mismatch) {
      store.observeSequence(mismatch.state().round());
    }
    return answer;
  }

  @Override
  public CompletionStage<List<RequestAnswer>> requestTogether(
      List<Request> requests, boolean allOrNone) {
    return call(
            requests.get(0).resource().name(),
            command ->
                command
                    .model()
                    .requestBatch(
                        command.now(), id, store.highestSeenSequence(), requests, allOrNone))
        .thenApply(answers -> {
          answers.forEach(this::recordSequence);
          return answers;
        });
  }

  @Override
  public CompletionStage<ReleaseAnswer> release(ResourceId resource, RequestId request) {
    return call(
        resource.name(),
        command ->
            command
                .model()
                .release(command.now(), id, store.highestSeenSequence(), resource, request));
  }

  /** Starts the lease time of a granted request. */
  @Override
  public CompletionStage<SettleAnswer> settle(
      ResourceId resource, RequestId request, Duration leaseTime) {
    return call(
        resource.name(),
        command -> command.model().startLeaseTime(command.now(), id, resource, request, leaseTime));
  }

  @Override
  public CompletionStage<HoldAnswer> extendLeaseTime(
      ResourceId resource, RequestId request, Duration leaseTime) {
    return call(
        resource.name(),
        command ->
            command.model().extendLeaseTime(command.now(), id, resource, request, leaseTime));
  }

  @Override
  public CompletionStage<HoldAnswer> holdAtLeast(
      ResourceId resource, RequestId request, Duration minimum) {
    return call(
        resource.name(),
        command -> command.model().holdAtLeast(command.now(), id, resource, request, minimum));
  }

  @Override
  public CompletionStage<ShrinkAnswer> shrink(ResourceId resource, RequestId request, int units) {
    return call(
        resource.name(),
        command ->
            command
                .model()
                .shrink(command.now(), id, store.highestSeenSequence(), resource, request, units));
  }

  @Override
  public CompletionStage<PermitsAnswer> changePermits(PermitsChange change) {
    return call(
        change.semaphore().name(),
        command ->
            command.model().changePermits(command.now(), id, store.highestSeenSequence(), change));
  }

  @Override
  public CompletionStage<Void> acknowledge(RequestId request) {
    return call(
            "",
            command -> {
              command.model().acknowledge(command.now(), id, request);
              return id;
            })
        .thenAccept(acknowledged -> {});
  }

  @Override
  public CompletionStage<Void> publishActivity(String report) {
    return call(
            "",
            command -> {
              command.model().publishActivity(command.now(), id, report);
              return id;
            })
        .thenAccept(published -> {});
  }

  @Override
  public CompletionStage<Void> close() {
    return store
        .call(
            "",
            command -> {
              events.close();
              command.model().close(command.now(), id);
              store.onSessionEnded(command, id);
              return id;
            })
        .thenAccept(closed -> {});
  }

  /**
   * Executes a call. If the session has expired, the listener receives {@code onGone} before the
   * response is delivered.
   */
  private <T> CompletionStage<T> call(String lockName, Function<CommandContext, T> call) {
    return store.call(
        lockName,
        command -> {
          T answer = call.apply(command);
          if (!command.model().isAlive(command.now(), id)) {
            events.expire(() -> store.onSessionEnded(command, id));
          }
          return answer;
        });
  }

  SessionListener events() {
    return events;
  }

  /**
   * Records a grant sequence number that this client has seen, so that later grants get higher
   * numbers, and thus higher fencing tokens.
   */
  void observeSequence(long sequence) {
    store.observeSequence(sequence);
  }
}
