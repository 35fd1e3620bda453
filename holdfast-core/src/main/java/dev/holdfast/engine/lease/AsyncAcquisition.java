package dev.holdfast.engine.lease;

import dev.holdfast.AcquireOutcome;
import dev.holdfast.ClientOverloadedException;
import dev.holdfast.HoldfastException;
import dev.holdfast.engine.queue.AcquireSpec;
import dev.holdfast.engine.queue.EngineLease;
import dev.holdfast.engine.queue.Waiter;
import dev.holdfast.engine.request.FailureDetails;
import dev.holdfast.engine.session.Failures;
import dev.holdfast.spi.QueueHead;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.store.support.Futures;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;

/**
 * An acquisition that returns a future to the application and completes it on the callback
 * executor.
 */
public final class AsyncAcquisition<T> {

  private final LeaseServices client;
  private final Executor callbackExecutor;
  private final ResourceId resource;
  private final AcquireSpec spec;
  private final Function<EngineLease, T> handleFactory;
  private final PendingAcquisition acquisition;
  private final CompletableFuture<T> result = new CompletableFuture<>();

  public AsyncAcquisition(
      LeaseServices client,
      ResourceId resource,
      AcquireSpec spec,
      Function<EngineLease, T> handleFactory) {
    this.client = client;
    this.callbackExecutor = client::deliverResult;
    this.resource = resource;
    this.spec = spec;
    this.handleFactory = handleFactory;
    this.acquisition = new PendingAcquisition(client, resource, spec);
  }

  public CompletableFuture<T> start() {
    CompletableFuture<Waiter> completion = acquisition.start();
    if (completion.isDone()
        && Futures.resultOf(completion).failure() instanceof ClientOverloadedException) {
      // Fail on this thread: the result has no dependent actions yet, and overload rejections must
      // not pile up in the executor.
      onNotGranted(Futures.resultOf(completion));
      return result;
    }
    var unusedEnd = completion.thenAccept(this::onWaiterEnded);
    // Withdraw the request if the application cancels the future or completes it, as orTimeout
    // does.
    var unusedResult = result.whenComplete((lease, failure) -> acquisition.withdraw());
    return result;
  }

  private void onWaiterEnded(Waiter waiter) {
    if (waiter.state() == Waiter.State.GRANTED) {
      var _ =
          client
              .minimumHoldWriter()
              .write(waiter.lease())
              .thenAccept(failure -> callbackExecutor.execute(() -> onGranted(failure)));
    } else if (waiter.state() == Waiter.State.WITHDRAWN) {
      acquisition.report();
    } else {
      callbackExecutor.execute(() -> onNotGranted(waiter));
    }
  }

  private void onGranted(Optional<HoldfastException> minimumHoldFailure) {
    if (minimumHoldFailure.isPresent()) {
      var _ = acquisition.rollBack(AcquireOutcome.FAILED);
      result.completeExceptionally(Failures.forCaller(minimumHoldFailure.get(), resource));
    } else if (result.complete(handleFactory.apply(acquisition.lease()))) {
      acquisition.report();
    } else {
      // The grant raced with a cancellation.
      var _ = acquisition.rollBack(AcquireOutcome.CANCELLED);
    }
  }

  private void onNotGranted(Waiter waiter) {
    acquisition.report();
    HoldfastException failure = waiter.failure();
    if (failure != null) {
      result.completeExceptionally(Failures.forCaller(failure, resource));
    } else if (waiter.state() == Waiter.State.NOT_ACQUIRED) {
      var _ =
          FailureDetails.headAsync(client, resource)
              .thenAccept(head -> callbackExecutor.execute(() -> failNotAcquired(head)));
    }
  }

  private void failNotAcquired(Optional<QueueHead> head) {
    result.completeExceptionally(AcquireFailures.failure(client, resource, spec, head, ""));
  }
}
