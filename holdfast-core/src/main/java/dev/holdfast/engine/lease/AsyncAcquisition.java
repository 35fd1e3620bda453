package dev.holdfast.engine.lease;

import dev.holdfast.AcquireOutcome;
import dev.holdfast.HoldfastException;
import dev.holdfast.LockView;
import dev.holdfast.engine.queue.AcquireSpec;
import dev.holdfast.engine.queue.EngineLease;
import dev.holdfast.engine.queue.Waiter;
import dev.holdfast.engine.request.StoreQueries;
import dev.holdfast.engine.session.EngineContext;
import dev.holdfast.engine.session.Failures;
import dev.holdfast.spi.ResourceId;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * One attempt to get a lease, or what is made of it, without blocking the caller. The attempt's
 * end, on any thread, passes the word to the callback executor, which completes the future.
 */
public final class AsyncAcquisition<T> {

  private final LeaseServices client;
  private final EngineContext context;
  private final ResourceId resource;
  private final AcquireSpec spec;
  private final Function<EngineLease, T> wrap;
  private final PendingAcquisition pending;
  private final CompletableFuture<T> result = new CompletableFuture<>();

  public AsyncAcquisition(
      LeaseServices client, ResourceId resource, AcquireSpec spec, Function<EngineLease, T> wrap) {
    this.client = client;
    this.context = client.context();
    this.resource = resource;
    this.spec = spec;
    this.wrap = wrap;
    this.pending = new PendingAcquisition(client, resource, spec);
  }

  public CompletableFuture<T> start() {
    var unusedEnd = pending.start().thenAccept(this::ended);
    // Cancelled, or completed by the application in another way, as orTimeout does.
    var unusedResult = result.whenComplete((lease, failure) -> pending.withdraw());
    return result;
  }

  private void ended(Waiter waiter) {
    if (waiter.state() != Waiter.State.GIVEN) {
      context.callbacks().run(() -> finish(waiter));
      return;
    }
    var unused =
        client
            .minimumHolds()
            .store(waiter.lease())
            .thenAccept(
                failure ->
                    context
                        .callbacks()
                        .run(() -> failure.ifPresentOrElse(this::rollBack, () -> finish(waiter))));
  }

  private void rollBack(HoldfastException failure) {
    PendingAcquisition.giveBack(pending.lease());
    pending.tell(AcquireOutcome.FAILED);
    result.completeExceptionally(Failures.forCaller(failure, resource));
  }

  private void finish(Waiter waiter) {
    switch (waiter.state()) {
      case GIVEN -> {
        EngineLease lease = waiter.lease();
        if (result.complete(wrap.apply(lease))) {
          pending.reportGranted();
        } else {
          // Cancelled while the grant was on its way.
          PendingAcquisition.giveBack(lease);
          pending.tell(AcquireOutcome.CANCELLED);
        }
      }
      case WITHDRAWN -> pending.tell(AcquireOutcome.CANCELLED);
      case FAILED -> {
        HoldfastException failure = BlockingAcquisition.failureOf(waiter, resource);
        pending.tell(AcquireOutcome.FAILED);
        result.completeExceptionally(
            failure == null ? new IllegalStateException("failed without a cause") : failure);
      }
      default -> {
        pending.tell(AcquireOutcome.NOT_ACQUIRED);
        var unused =
            StoreQueries.inspectOnce(client, resource)
                .handle(
                    (view, failure) -> {
                      // The answer comes on a thread of the store, where no application code runs.
                      context.callbacks().run(() -> refuse(view));
                      return true;
                    });
      }
    }
  }

  private void refuse(@Nullable LockView view) {
    result.completeExceptionally(AcquireFailures.failure(client, resource, spec, view));
  }
}
