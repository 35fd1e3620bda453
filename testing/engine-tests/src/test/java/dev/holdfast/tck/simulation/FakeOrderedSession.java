package dev.holdfast.tck.simulation;

import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.holdfast.StoreUnavailableException;
import dev.holdfast.spi.LatchAnswer;
import dev.holdfast.spi.LatchRequest;
import dev.holdfast.spi.PermitsAnswer;
import dev.holdfast.spi.PermitsChange;
import dev.holdfast.spi.RenewAnswer;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.Scheduler;
import dev.holdfast.spi.SessionListener;
import dev.holdfast.spi.StoreContext;
import dev.holdfast.store.ordered.OrderedSession;
import dev.holdfast.store.ordered.PendingReleases;
import dev.holdfast.store.support.SessionEventDispatcher;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * A session on a simulated etcd or ZooKeeper server. It runs the real queueing logic of {@link
 * OrderedSession} over a {@link FakeEntryStore}.
 */
final class FakeOrderedSession extends OrderedSession {
  final FakeEntryStore entries;
  private final EntryServer server;
  private final Duration ttl;
  private Scheduler.Timer expiry = () -> {};

  FakeOrderedSession(
      EntryServer server,
      FakeEntryStore entries,
      StoreContext context,
      Duration ttl,
      SessionListener listener) {
    super(entries, context, new PendingReleases(), new SessionEventDispatcher(listener));
    this.server = server;
    this.entries = entries;
    this.ttl = ttl;
  }

  RenewAnswer renewInServer() {
    expiry.cancel();
    expiry = server.time.schedule(() -> server.endSession(id()), ttl.toNanos());
    return RenewAnswer.RENEWED;
  }

  void onEndedByServer() {
    expiry.cancel();
    entries.sendToClient(this::expire);
  }

  @Override
  public String id() {
    return Long.toString(entries.session());
  }

  @Override
  public Duration ttl() {
    return ttl;
  }

  @Override
  public CompletionStage<RenewAnswer> renew(List<SessionListener.Known> held) {
    // Time out after a seventh of the TTL, before the FaultyStore that wraps this session does:
    // FaultyStore drops its connection if a renewal takes a sixth.
    long deadline = server.time.nanos() + ttl.toNanos() / 7;
    revocations().redeliver();
    var heldCheck =
        reportMissingHolders(
            held, granted -> entries.missing(granted, deadline).exceptionally(lost -> List.of()));
    return call(
        "",
        RenewAnswer.GONE,
        () ->
            entries
                .call(deadline, this::renewInServer)
                .thenCombine(heldCheck, (answer, done) -> answer));
  }

  @Override
  public CompletionStage<PermitsAnswer> changePermits(PermitsChange change) {
    // Bypasses the simulated network, which may reorder calls, because the simulation relies on its
    // permit changes being applied in order.
    return completedFuture(server.changePermits(change));
  }

  @Override
  public CompletionStage<Void> acknowledge(RequestId id) {
    revocations().onDeleted(id, Long.MAX_VALUE);
    return completedFuture(null);
  }

  @Override
  public CompletionStage<LatchAnswer> latch(LatchRequest request) {
    throw new UnsupportedOperationException("Latches are not part of the ordered layer");
  }

  @Override
  public CompletionStage<Void> close() {
    return closeWith(() ->
        entries
            .call(
                entries.deadline(),
                () -> {
                  server.endSession(id());
                  return true;
                })
            .thenAccept(closed -> {}));
  }

  @Override
  protected RuntimeException translate(Throwable failure, String lockName) {
    if (!(failure instanceof StoreUnavailableException)) {
      System.getLogger("dev.holdfast").log(System.Logger.Level.ERROR, "Unexpected", failure);
    }
    return server.unavailable();
  }

  @Override
  protected CompletableFuture<Boolean> isHeld(ResourceId resource) {
    return completedFuture(!server.entries(resource).isEmpty());
  }

  @Override
  protected void onEnd() {}
}
