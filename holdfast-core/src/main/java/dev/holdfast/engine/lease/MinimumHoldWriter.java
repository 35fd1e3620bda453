package dev.holdfast.engine.lease;

import dev.holdfast.ClientClosedException;
import dev.holdfast.HoldfastException;
import dev.holdfast.StoreUnavailableException;
import dev.holdfast.engine.queue.EngineLease;
import dev.holdfast.engine.queue.MinimumHold;
import dev.holdfast.engine.request.RetryingQuery;
import dev.holdfast.engine.session.Failures;
import dev.holdfast.engine.session.RetryPolicy.Limit;
import dev.holdfast.engine.session.SessionServices;
import dev.holdfast.engine.time.Waits;
import dev.holdfast.spi.HoldAnswer;
import dev.holdfast.store.support.Blocking;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Writes minimum hold times to the store, as the last step of an acquisition. A minimum hold time
 * keeps a lock held for at least that long, even if its holder releases it or crashes. Thread-safe.
 * The returned futures complete on threads of the store or the timer.
 */
public final class MinimumHoldWriter {

  private static final Logger LOGGER = System.getLogger(MinimumHoldWriter.class.getName());

  private final SessionServices client;
  private final AtomicBoolean unsupportedWarningLogged = new AtomicBoolean();

  public MinimumHoldWriter(SessionServices client) {
    this.client = client;
  }

  /** Writes the minimum hold time from the lease's options. Completes with the failure, if any. */
  public CompletableFuture<Optional<HoldfastException>> write(EngineLease lease) {
    if (lease.spec().options().atLeast().isZero()) {
      return CompletableFuture.completedFuture(Optional.empty());
    }
    return send(lease, lease.spec().options().atLeast())
        .handle((held, cause) -> {
          if (cause == null && held) {
            return Optional.empty();
          }
          HoldfastException failure = failure(lease, cause);
          if (cause != null) {
            client.storeHealth().onAcquisitionFailed(lease.queue().resource(), failure);
          }
          return Optional.of(failure);
        });
  }

  /**
   * Replaces the minimum hold time of a held lease, and blocks until the store responds. Returns
   * false if the lease has ended.
   */
  boolean replace(EngineLease lease, Duration minimum) {
    try {
      return Blocking.join(
          send(lease, Waits.checkedMinimumHold(minimum, lease.spec().options().leaseTime())));
    } catch (CompletionException failed) {
      throw Failures.forCaller(failure(lease, failed), lease.queue().resource());
    }
  }

  /**
   * Sends the minimum hold time, and completes with whether the lease is still held. Always
   * completes: at the latest shortly after two command timeouts, or when the client closes.
   */
  private CompletableFuture<Boolean> send(EngineLease lease, Duration minimum) {
    CompletableFuture<HoldAnswer> call =
        RetryingQuery.run(client, Limit.DEFAULT, () -> MinimumHold.set(lease, minimum));
    return Rollback.whenDoneOrTimedOut(
            client,
            call.handle((answer, failure) -> true),
            client.retryPolicy().responseWindowNanos())
        .thenApply(finished -> {
          if (!call.isDone() && lease.lossReason() == null) {
            throw new StoreUnavailableException(
                "The store did not confirm the minimum hold time. Try again.",
                lease.queue().resource().name(),
                client.store(),
                null);
          }
          HoldAnswer answer = call.getNow(HoldAnswer.NOT_HOLDING);
          if (answer == HoldAnswer.UNSUPPORTED
              && unsupportedWarningLogged.compareAndSet(false, true)) {
            LOGGER.log(
                Level.WARNING,
                "{0} cannot enforce the minimum hold time of ''{1}'': it is guaranteed only while this client is open",
                client.context().store().description(),
                lease.queue().resource().name());
          }
          return answer != HoldAnswer.NOT_HOLDING && MinimumHold.commit(lease);
        });
  }

  private HoldfastException failure(EngineLease lease, @Nullable Throwable cause) {
    String name = lease.queue().resource().name();
    if (client.closed()) {
      return new ClientClosedException("The lock client is closed", name, client.store(), cause);
    }
    return cause != null
        ? Failures.of(cause, client.store())
        : new StoreUnavailableException(
            "The lease ended before its minimum hold time was stored. Try again.",
            name,
            client.store(),
            null);
  }
}
