package dev.holdfast.engine.lease;

import dev.holdfast.AcquireOutcome;
import dev.holdfast.ClientOverloadedException;
import dev.holdfast.HoldfastException;
import dev.holdfast.QueueHead;
import dev.holdfast.engine.queue.AcquireSpec;
import dev.holdfast.engine.queue.EngineLease;
import dev.holdfast.engine.queue.Waiter;
import dev.holdfast.engine.request.FailureDetails;
import dev.holdfast.engine.session.Failures;
import dev.holdfast.spi.ResourceId;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;

/** An acquisition whose future is the application's, and completes on the callback executor. */
public final class AsyncAcquisition<T> {

  private final LeaseServices client;
  private final Executor callbacks;
  private final ResourceId resource;
  private final AcquireSpec spec;
  private final Function<EngineLease, T> wrap;
  private final PendingAcquisition pending;
  private final CompletableFuture<T> result = new CompletableFuture<>();

  public AsyncAcquisition(
      LeaseServices client, ResourceId resource, AcquireSpec spec, Function<EngineLease, T> wrap) {
    this.client = client;
    this.callbacks = client::deliver;
    this.resource = resource;
    this.spec = spec;
    this.wrap = wrap;
    this.pending = new PendingAcquisition(client, resource, spec);
  }

  public CompletableFuture<T> start() {
    CompletableFuture<Waiter> end = pending.start();
    if (end.isDone() && end.join().failure() instanceof ClientOverloadedException) {
      // Nothing depends on the result yet, and refusals must not queue up for the executor.
      notGranted(end.join());
      return result;
    }
    var unusedEnd = end.thenAccept(this::ended);
    // Cancelled, or completed by the application in another way, as orTimeout does.
    var unusedResult = result.whenComplete((lease, failure) -> pending.withdraw());
    return result;
  }

  private void ended(Waiter waiter) {
    if (waiter.state() == Waiter.State.GIVEN) {
      var unused =
          client
              .minimumHolds()
              .store(waiter.lease())
              .thenAccept(failure -> callbacks.execute(() -> granted(failure)));
    } else if (waiter.state() == Waiter.State.WITHDRAWN) {
      pending.report();
    } else {
      callbacks.execute(() -> notGranted(waiter));
    }
  }

  private void granted(Optional<HoldfastException> minimumFailure) {
    if (minimumFailure.isPresent()) {
      var unused = pending.rollBack(AcquireOutcome.FAILED);
      result.completeExceptionally(Failures.forCaller(minimumFailure.get(), resource));
    } else if (result.complete(wrap.apply(pending.lease()))) {
      pending.report();
    } else {
      // The grant raced with a cancellation.
      var unused = pending.rollBack(AcquireOutcome.CANCELLED);
    }
  }

  private void notGranted(Waiter waiter) {
    pending.report();
    HoldfastException failure = waiter.failure();
    if (failure != null) {
      result.completeExceptionally(Failures.forCaller(failure, resource));
    } else if (waiter.state() == Waiter.State.NOT_ACQUIRED) {
      var unused =
          FailureDetails.headAsync(client, resource)
              .thenAccept(head -> callbacks.execute(() -> refuse(head)));
    }
  }

  private void refuse(Optional<QueueHead> head) {
    result.completeExceptionally(AcquireFailures.failure(client, resource, spec, head, ""));
  }
}
