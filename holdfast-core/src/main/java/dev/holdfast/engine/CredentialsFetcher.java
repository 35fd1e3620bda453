package dev.holdfast.engine;

import dev.holdfast.Credentials;
import dev.holdfast.CredentialsSupplier;
import dev.holdfast.StoreUnavailableException;
import dev.holdfast.spi.CredentialsSource;
import dev.holdfast.spi.DurationText;
import dev.holdfast.spi.Scheduler;
import java.io.IOException;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Runs the application's credentials supplier on a callback thread, because the supplier may block
 * and the stores request credentials on their network threads. Concurrent requests share one call
 * of the supplier.
 */
final class CredentialsFetcher implements CredentialsSource {

  static final Duration TIMEOUT = Duration.ofSeconds(10);

  private final CredentialsSupplier supplier;
  private final Executor executor;
  private final Scheduler scheduler;
  private final String store;
  private final AtomicReference<@Nullable CompletableFuture<Credentials>> latestFetch =
      new AtomicReference<>();

  CredentialsFetcher(
      CredentialsSupplier supplier, Executor executor, Scheduler scheduler, String store) {
    this.supplier = supplier;
    this.executor = executor;
    this.scheduler = scheduler;
    this.store = store;
  }

  @Override
  public CompletionStage<Credentials> fetch() {
    while (true) {
      CompletableFuture<Credentials> pending = latestFetch.get();
      if (pending != null && !pending.isDone()) {
        return pending.copy();
      }
      CompletableFuture<Credentials> result = new CompletableFuture<>();
      if (latestFetch.compareAndSet(pending, result)) {
        start(result);
        return result.copy();
      }
    }
  }

  private void start(CompletableFuture<Credentials> result) {
    FutureTask<Boolean> call = new FutureTask<>(() -> callSupplier(result));
    Scheduler.Timer timeout =
        scheduler.schedule(
            () -> {
              if (fail(result, "did not return within " + DurationText.of(TIMEOUT), null)) {
                // Cancel on the executor, not on the timer: interrupting a thread that reads from a
                // channel closes that channel, which can block.
                executor.execute(() -> call.cancel(true));
              }
            },
            TIMEOUT.toNanos());
    var _ = result.whenComplete((credentials, failure) -> timeout.cancel());
    executor.execute(call);
  }

  private boolean callSupplier(CompletableFuture<Credentials> result) {
    try {
      return result.complete(Objects.requireNonNull(supplier.get(), "the supplier returned null"));
    } catch (IOException | RuntimeException | LinkageError failure) {
      // Keep only the exception's type and stack trace, because its message may contain the secret.
      Exception redacted = new Exception(failure.getClass().getName());
      redacted.setStackTrace(failure.getStackTrace());
      return fail(result, "failed with " + failure.getClass().getName(), redacted);
    }
  }

  private boolean fail(
      CompletableFuture<Credentials> result, String problem, @Nullable Throwable cause) {
    return result.completeExceptionally(
        new StoreUnavailableException(
            "Cannot authenticate to " + store + ": the credentials supplier " + problem,
            "",
            store,
            cause));
  }
}
