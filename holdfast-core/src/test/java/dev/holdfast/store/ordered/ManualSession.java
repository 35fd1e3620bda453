package dev.holdfast.store.ordered;

import static java.time.Duration.ofSeconds;
import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.holdfast.StoreUnavailableException;
import dev.holdfast.spi.LatchAnswer;
import dev.holdfast.spi.LatchRequest;
import dev.holdfast.spi.PermitsAnswer;
import dev.holdfast.spi.PermitsChange;
import dev.holdfast.spi.RenewAnswer;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.SessionListener;
import dev.holdfast.spi.SessionListener.Known;
import dev.holdfast.spi.StoreContext;
import dev.holdfast.store.support.SessionEventDispatcher;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** An ordered session on {@link ManualEntries}, which supports only locks. */
final class ManualSession extends OrderedSession {

  ManualSession(ManualEntries entries, StoreContext context, SessionListener listener) {
    super(entries, context, new PendingReleases(), new SessionEventDispatcher(listener));
  }

  @Override
  protected RuntimeException translate(Throwable failure, String lockName) {
    return new StoreUnavailableException("failed", lockName, "test", failure);
  }

  @Override
  protected CompletableFuture<Boolean> isHeld(ResourceId resource) {
    return completedFuture(false);
  }

  @Override
  protected void onEnd() {}

  @Override
  public String id() {
    return "test";
  }

  @Override
  public Duration ttl() {
    return ofSeconds(30);
  }

  @Override
  public CompletionStage<RenewAnswer> renew(List<Known> held) {
    return reportMissingHolders(held, entries -> store.missing(entries, 0))
        .thenApply(done -> RenewAnswer.RENEWED);
  }

  @Override
  public CompletionStage<LatchAnswer> latch(LatchRequest request) {
    throw new AssertionError("unexpected call");
  }

  @Override
  public CompletionStage<PermitsAnswer> changePermits(PermitsChange change) {
    throw new AssertionError("unexpected call");
  }

  @Override
  public CompletionStage<Void> acknowledge(RequestId id) {
    throw new AssertionError("unexpected call");
  }

  @Override
  public CompletionStage<Void> close() {
    throw new AssertionError("unexpected call");
  }
}
