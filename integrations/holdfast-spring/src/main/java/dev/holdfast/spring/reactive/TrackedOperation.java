package dev.holdfast.spring.reactive;

import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Publisher;
import org.reactivestreams.Subscription;
import reactor.core.CoreSubscriber;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Operators;
import reactor.util.context.Context;

/**
 * One subscription to a publisher of an R2DBC driver, such as that of a statement.
 *
 * <p>This class keeps a cancellation from reaching the driver during the driver's {@code subscribe}
 * call. A driver that is cancelled then still sends the statement, perhaps after the lock's
 * release, and MariaDB's driver never reads the reply. So an operation that is already cancelled is
 * not started, and a later cancellation is held back until the driver has queued the statement.
 * Thread-safe.
 */
final class TrackedOperation extends Operators.DeferredSubscription
    implements CoreSubscriber<Object> {

  private final Publisher<?> operation;
  private final CoreSubscriber<? super Object> subscriber;
  private final Runnable onAbandoned;

  /** Completes when the driver has queued the operation, or the operation was not started. */
  final CompletableFuture<@Nullable Void> queued = new CompletableFuture<>();

  /** Completes when the driver reports the end, before the subscriber learns of it. */
  final CompletableFuture<@Nullable Void> ended = new CompletableFuture<>();

  /** Set by the thread that cancels. */
  private volatile boolean cancelled;

  /** Not volatile: only onSubscribe and onNext use it, and the driver calls them serially. */
  private Subscription driver = Operators.emptySubscription();

  /**
   * Creates the subscription.
   *
   * @param onAbandoned runs if the operation is cancelled before it has ended
   */
  TrackedOperation(
      Publisher<?> operation, CoreSubscriber<? super Object> subscriber, Runnable onAbandoned) {
    this.operation = operation;
    this.subscriber = subscriber;
    this.onAbandoned = onAbandoned;
  }

  void start() {
    try {
      subscriber.onSubscribe(this);
      if (!cancelled) {
        operation.subscribe(this);
      }
    } finally {
      queued.complete(null);
    }
  }

  @Override
  public void cancel() {
    cancelled = true;
    if (!ended.isDone()) {
      onAbandoned.run();
    }
    var _ = queued.thenRun(super::cancel);
  }

  @Override
  public Context currentContext() {
    return subscriber.currentContext();
  }

  @Override
  public void onSubscribe(Subscription subscription) {
    driver = subscription;
    set(subscription);
  }

  @Override
  public void onNext(Object value) {
    if (operation instanceof Mono) {
      ended.complete(null);
    }
    subscriber.onNext(value);
    if (cancelled) {
      // Cancel the driver directly. It emits rows that have already arrived from inside its
      // subscribe call, and cancel() holds the cancellation back until that call returns.
      driver.cancel();
    }
  }

  @Override
  public void onError(Throwable failure) {
    ended.complete(null);
    subscriber.onError(failure);
  }

  @Override
  public void onComplete() {
    ended.complete(null);
    subscriber.onComplete();
  }
}
