package dev.holdfast.store.moving;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import dev.holdfast.StoreRefusedException;
import dev.holdfast.spi.LockStore;
import dev.holdfast.spi.Request;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.spi.SessionListener;
import dev.holdfast.spi.StoreSession;
import dev.holdfast.store.support.AbstractSessionListener;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;

/** Verifies, before the first request, that locks can move between two stores. Thread-safe. */
final class MoveCheck {

  private static final Duration PROBE_TTL = Duration.ofSeconds(30);

  private static final class NoEvents extends AbstractSessionListener {
    @Override
    protected void forward(Consumer<SessionListener> event) {}

    @Override
    public List<Known> known() {
      return List.of();
    }
  }

  private final Both<LockStore> stores;
  private final FloorSync sync;

  /** Set by any thread that completes a check. Concurrent checks are harmless. */
  private volatile boolean passed;

  MoveCheck(Both<LockStore> stores, FloorSync sync) {
    this.stores = stores;
    this.sync = sync;
  }

  CompletionStage<Void> passed() {
    if (passed) {
      return completedFuture(null);
    }
    for (LockStore store : List.of(stores.previous(), stores.next())) {
      if (!store.sharesUnits()) {
        return failedFuture(
            refusal(
                "%s uses a layout that other programs share, whose tokens cannot be raised"
                    .formatted(store.address())));
      }
    }
    // Raise the floors before our first request. A store need not apply a floor to waiters that
    // were queued before its first raise, so such a waiter must not be queued behind our request.
    return requireDistinct().thenCompose(distinct -> sync.start()).thenRun(() -> passed = true);
  }

  /** Addresses can be aliases, so this looks in one store for a lock that the other has granted. */
  private CompletionStage<Void> requireDistinct() {
    String id = UUID.randomUUID().toString().replace("-", "");
    ResourceId lock = new ResourceId(ResourceKind.LOCK, "holdfast-move-" + id);
    Request request = new Request(new RequestId(id), lock, false, false, Optional.empty(), "", "");
    LockStore previous = stores.previous();
    return previous
        .openSession(previous.shardOf(lock), PROBE_TTL, new NoEvents())
        .thenCompose(session -> isVisibleInNext(session, request))
        .thenAccept(visible -> {
          if (visible) {
            throw refusal("both addresses lead to the same locks; remove the previous one");
          }
        });
  }

  private CompletionStage<Boolean> isVisibleInNext(StoreSession session, Request request) {
    List<SessionListener.Known> held =
        List.of(new SessionListener.Known(request.id(), request.resource(), true));
    CompletionStage<Boolean> visible =
        session
            .request(request)
            .thenCompose(granted -> stores.next().inspect(request.resource()))
            .thenApply(view -> !view.holders().isEmpty());
    return visible
        .handle((result, failure) -> held)
        .thenCompose(session::closeHolding)
        .thenCompose(closed -> visible);
  }

  private StoreRefusedException refusal(String reason) {
    String next = stores.next().address();
    return new StoreRefusedException(
        "Locks cannot move from %s to %s: %s".formatted(stores.previous().address(), next, reason),
        "",
        next,
        null);
  }
}
