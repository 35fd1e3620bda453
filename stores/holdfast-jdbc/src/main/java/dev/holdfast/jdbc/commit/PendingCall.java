package dev.holdfast.jdbc.commit;

import dev.holdfast.jdbc.connection.DatabaseFailure;
import dev.holdfast.jdbc.connection.Worker;
import dev.holdfast.jdbc.state.MutableRow;
import dev.holdfast.jdbc.state.RefusedChangeException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * A submitted change, with the result of its latest attempt. Confined to the {@link Committer}'s
 * thread.
 */
final class PendingCall<T> {

  final Change<T> change;

  /** The connection's last failure at the time of submission. */
  final @Nullable DatabaseFailure earlierFailure;

  private final CompletableFuture<T> result = new CompletableFuture<>();
  private final Worker worker;
  private Runnable completion = () -> {};
  private boolean attempted;
  private long firstAttemptNanos;

  /** Called on the submitting thread. */
  PendingCall(Change<T> change, Worker worker) {
    this.change = change;
    this.worker = worker;
    this.earlierFailure = worker.connection().lastFailure();
  }

  CompletableFuture<T> result() {
    return result;
  }

  /** Applies the change to a copy of its row. The result is withheld until {@link #complete}. */
  void attempt(MutableRow edited, long nowNanos) {
    startTimeout(nowNanos);
    try {
      T answer = change.rule().apply(edited);
      completion = () -> result.complete(answer);
    } catch (RefusedChangeException refusal) {
      completion = () -> fail(refusal);
    }
  }

  /** Has no effect after the first time. */
  void startTimeout(long nowNanos) {
    if (!attempted) {
      attempted = true;
      firstAttemptNanos = nowNanos;
    }
  }

  boolean hasBeenRetriedFor(Duration time, long nowNanos) {
    return attempted && nowNanos - firstAttemptNanos >= time.toNanos();
  }

  void complete() {
    completion.run();
  }

  void fail(Throwable failure) {
    worker.fail(result, failure, change.key().isResource() ? change.key().name() : "");
  }
}
