package dev.holdfast.tck.simulation;

import dev.holdfast.ClientStatus;
import dev.holdfast.LockNotAcquiredException;
import dev.holdfast.LockView;
import dev.holdfast.engine.session.AsyncReleases;
import dev.holdfast.spi.Token;
import dev.holdfast.store.support.Futures;
import dev.holdfast.tck.time.VirtualTime;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * A request that does not wait, sent after its client has released the lock without awaiting the
 * store. It may be refused only if it has a competitor, or if that release is overdue.
 *
 * <p>An {@link EntryServer} lists the request's own entry, which counts as a competitor. A wrong
 * refusal is therefore detected only on the in-memory store.
 */
final class OwnReleaseProbe {

  // Less than the engine's limit, because a client's clock may run fast.
  private static final long OVERDUE_NANOS = AsyncReleases.TIMEOUT_NANOS * 9 / 10;

  private final SimulatedStore store;
  private final VirtualTime time;
  private final TrackedLease released;
  private final long releasedNanos;
  private final CompletableFuture<?> request;
  private boolean excused;

  OwnReleaseProbe(
      SimulatedStore store,
      VirtualTime time,
      TrackedLease released,
      Supplier<CompletableFuture<?>> send) {
    this.store = store;
    this.time = time;
    this.released = released;
    this.releasedNanos = time.elapsedNanos();
    this.excused = hasCompetitor(0);
    this.request = send.get();
  }

  /** Called after every event. Returns true once the probe has nothing more to check. */
  boolean check() {
    if (excused || time.elapsedNanos() - releasedNanos > OVERDUE_NANOS) {
      return true;
    }
    if (!request.isDone()) {
      excused = hasCompetitor(1);
      return excused;
    }
    Throwable failure =
        request.handle((lease, thrown) -> thrown == null ? null : Futures.cause(thrown)).join();
    if (failure instanceof LockNotAcquiredException && !hasCompetitor(0)) {
      throw new AssertionError("Refused because of its client's own release: " + released, failure);
    }
    return true;
  }

  /** Whether the request has had a competitor. Its own grant counts as one. */
  boolean isExcused() {
    return excused;
  }

  private boolean hasCompetitor(int ownWaiters) {
    String name = released.resource().name();
    LockView view = store.inspect(released.resource());
    ClientStatus status = released.client.client().status();
    return !view.queue().isEmpty()
        || view.holders().stream()
            .anyMatch(holder -> Token.sequence(holder.fencingToken()) != released.sequence())
        || status.held().stream().anyMatch(held -> held.name().equals(name))
        || status.waiting().stream()
            .anyMatch(waiting -> waiting.name().equals(name) && waiting.waiters() > ownWaiters);
  }
}
