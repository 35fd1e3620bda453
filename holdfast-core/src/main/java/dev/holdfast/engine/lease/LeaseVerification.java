package dev.holdfast.engine.lease;

import dev.holdfast.Lease;
import dev.holdfast.LockLostException;
import dev.holdfast.LossReason;
import dev.holdfast.StoreRefusedException;
import dev.holdfast.StoreUnavailableException;
import dev.holdfast.engine.queue.EngineLease;
import dev.holdfast.spi.StoreLease.OwnRequest;
import dev.holdfast.spi.Token;
import dev.holdfast.store.support.Blocking;
import dev.holdfast.store.support.Futures;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Asks the store whether it still holds a lease. The store knows of a revocation or a loss of data
 * before the client does. Confined to the asking thread.
 */
final class LeaseVerification {
  private static final long RETRY_NANOS = Duration.ofMillis(50).toNanos();

  private final LeaseServices client;
  private final EngineLease lease;
  private final Lease handle;
  private CompletableFuture<Boolean> answer;

  LeaseVerification(LeaseServices client, EngineLease lease, Lease handle) {
    this.client = client;
    this.lease = lease;
    this.handle = handle;
    this.answer = ask(client, lease);
  }

  private static CompletableFuture<Boolean> ask(LeaseServices client, EngineLease lease) {
    OwnRequest request = lease.queue().currentRequest(lease).orElse(null);
    if (request == null) {
      return CompletableFuture.completedFuture(false);
    }
    return request
        .isGranted()
        .exceptionallyCompose(failure ->
            Futures.cause(failure) instanceof StoreRefusedException
                ? isListed(client, request)
                : CompletableFuture.failedFuture(failure))
        .toCompletableFuture();
  }

  /** For a store with only exclusive locks. Another library's holder has no token. */
  private static CompletionStage<Boolean> isListed(LeaseServices client, OwnRequest request) {
    return client
        .context()
        .store()
        .inspect(request.resource())
        .thenApply(view ->
            view.holders().stream()
                .anyMatch(it ->
                    it.fencingToken() > 0
                        && Token.sequence(it.fencingToken()) <= request.sequence()));
  }

  /** Returns if the lease is held. Waits at most for the validity that it had at the start. */
  void await() {
    long deadlineNanos = client.nanos() + handle.remaining().toNanos();
    boolean granted;
    for (; ; answer = ask(client, lease)) {
      try {
        if (Blocking.await(answer, deadlineNanos - client.nanos(), client.context().time())) {
          granted = Blocking.join(answer);
          break;
        }
      } catch (StoreRefusedException refused) {
        handle.requireRemaining(Duration.ZERO);
        LockLostException lost = lost("the store has refused to confirm it", LossReason.STORE_SAID);
        lost.initCause(refused);
        throw lost;
      } catch (StoreUnavailableException unavailable) {
        var _ = Blocking.await(new CompletableFuture<>(), RETRY_NANOS, client.context().time());
      }
      handle.requireRemaining(Duration.ZERO);
      if (client.nanos() - deadlineNanos >= 0) {
        throw lost("the store has not confirmed it in time", LossReason.EXPIRED);
      }
    }
    // If the lease is still open, no handoff has given its request to another one.
    handle.requireRemaining(Duration.ZERO);
    if (!granted) {
      throw lost("the store no longer has it", LossReason.STORE_SAID);
    }
  }

  private LockLostException lost(String cause, LossReason reason) {
    String message = "Lease of '%s' was lost: %s".formatted(handle.name(), cause);
    return new LockLostException(message, handle.name(), client.store(), reason);
  }
}
