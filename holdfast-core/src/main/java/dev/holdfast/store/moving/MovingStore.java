package dev.holdfast.store.moving;

import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.holdfast.HoldfastException;
import dev.holdfast.LockView;
import dev.holdfast.StoreFinding;
import dev.holdfast.spi.ListPage;
import dev.holdfast.spi.LockStore;
import dev.holdfast.spi.NamePattern;
import dev.holdfast.spi.Permits;
import dev.holdfast.spi.QueueHead;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.spi.RevokeAnswer;
import dev.holdfast.spi.SessionListener;
import dev.holdfast.spi.StoreContext;
import dev.holdfast.spi.StoreSession;
import dev.holdfast.store.support.GrantsPausedException;
import dev.holdfast.store.support.PausesGrants;
import dev.holdfast.store.support.ReplacesConnections;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Presents the previous and the next store of a move as one. A lock is held only while both hold
 * it, so its holder excludes the clients of either. Thread-safe.
 */
public final class MovingStore implements LockStore, ReplacesConnections, PausesGrants {

  private static final long PAUSE_POLL_NANOS = Duration.ofMillis(200).toNanos();

  private final Both<LockStore> stores;
  private final StoreContext context;
  private final FloorSync sync;
  private final MoveCheck check;
  private final MovingAdmin admin;
  private final OppositeMoves opposite;

  /** Takes ownership of both stores, which have not connected yet. */
  public MovingStore(LockStore previous, LockStore next, StoreContext context) {
    this.stores = new Both<>(previous, next);
    this.context = context;
    this.sync = new FloorSync(stores, context.scheduler());
    this.check = new MoveCheck(stores, sync);
    this.admin = new MovingAdmin(stores);
    this.opposite = new OppositeMoves(stores, context);
  }

  @Override
  public String kind() {
    return stores.previous().kind() + "+" + stores.next().kind();
  }

  @Override
  public String address() {
    return stores.next().address();
  }

  @Override
  public String location() {
    return stores.next().location();
  }

  @Override
  public String description() {
    return stores.next().description() + " (moving from " + stores.previous().address() + ")";
  }

  /** Each pair of shards has its own sessions, so that a failed shard affects only its names. */
  @Override
  public int shards() {
    return stores.previous().shards() * stores.next().shards();
  }

  @Override
  public int shardOf(ResourceId resource) {
    return stores.previous().shardOf(resource) * stores.next().shards()
        + stores.next().shardOf(resource);
  }

  @Override
  public void checkName(String name) {
    stores.stream().forEach(store -> store.checkName(name));
  }

  @Override
  public void checkKind(ResourceKind kind) {
    if (kind != ResourceKind.LOCK) {
      throw new UnsupportedOperationException(MovingSession.ONLY_LOCKS);
    }
  }

  @Override
  public Duration commandTimeout() {
    return stores.previous().commandTimeout().plus(stores.next().commandTimeout());
  }

  @Override
  public boolean sharesUnits() {
    return true;
  }

  @Override
  public boolean notifiesHolders() {
    return stores.stream().allMatch(LockStore::notifiesHolders);
  }

  @Override
  public boolean isMoving(HoldfastException failure) {
    return stores.stream().anyMatch(store -> store.isMoving(failure));
  }

  @Override
  public boolean isSwitchingServers() {
    return stores.stream().anyMatch(LockStore::isSwitchingServers);
  }

  @Override
  public Replacement replacement() {
    return stores.stream().map(ReplacesConnections::of).reduce(Replacement.NONE, Replacement::or);
  }

  @Override
  public boolean awaitsClient() {
    return stores.stream().flatMap(PausesGrants::of).anyMatch(PausesGrants::awaitsClient);
  }

  @Override
  public Optional<String> currentPause() {
    return stores.stream()
        .flatMap(PausesGrants::of)
        .flatMap(store -> store.currentPause().stream())
        .findFirst();
  }

  @Override
  public void onPaused(Consumer<Duration> receiver) {
    stores.stream().flatMap(PausesGrants::of).forEach(store -> store.onPaused(receiver));
  }

  @Override
  public List<String> warnings() {
    return stores.stream().flatMap(store -> store.warnings().stream()).toList();
  }

  @Override
  public CompletionStage<List<StoreFinding>> diagnose(Duration ttl) {
    return stores
        .call(store -> store.diagnose(ttl))
        .thenApply(
            found -> Stream.concat(found.next().stream(), found.previous().stream()).toList())
        .thenCompose(found ->
            found.stream().anyMatch(it -> it.status() == StoreFinding.Status.FAILED)
                ? completedFuture(found)
                : admin
                    .describePrevious()
                    .thenApply(more -> Stream.concat(found.stream(), more.stream()).toList()));
  }

  @Override
  public CompletionStage<Supplier<CompletionStage<Void>>> prepareCleanup(ResourceId scratch) {
    return stores
        .call(store -> store.prepareCleanup(scratch))
        .thenApply(actions -> () -> actions.run(Supplier::get));
  }

  @Override
  public CompletionStage<Void> connect() {
    return stores.run(LockStore::connect).thenCompose(connected -> checkAfterShortPause());
  }

  /** The check needs a grant, which a store that has just come into use may briefly refuse. */
  private CompletionStage<Void> checkAfterShortPause() {
    return check
        .passed()
        .exceptionallyCompose(failure -> {
          long nowNanos = context.time().nanos();
          if (GrantsPausedException.causing(failure)
              .filter(pause -> pause.retryUntilNanos() - nowNanos >= 0)
              .isEmpty()) {
            return CompletableFuture.failedFuture(failure);
          }
          CompletableFuture<Void> delay = new CompletableFuture<>();
          var _ = context.scheduler().schedule(() -> delay.complete(null), PAUSE_POLL_NANOS);
          return delay.thenCompose(due -> checkAfterShortPause());
        });
  }

  @Override
  public Optional<HoldfastException> missing(Duration waited) {
    return stores.stream().flatMap(store -> store.missing(waited).stream()).findFirst();
  }

  @Override
  public CompletionStage<StoreSession> openSession(
      int shard, Duration ttl, SessionListener listener) {
    int nextShards = stores.next().shards();
    MovingEvents events = new MovingEvents(listener, context, ttl);
    return check
        .passed()
        .thenCompose(
            ok -> stores.previous().openSession(shard / nextShards, ttl, events.previous()))
        .thenCompose(previous ->
            stores
                .next()
                .openSession(shard % nextShards, ttl, events.next())
                .whenComplete((next, failure) -> {
                  if (failure != null) {
                    events.close();
                    var _ = previous.close();
                  }
                })
                .thenApply(next ->
                    new MovingSession(
                        stores, new Both<>(previous, next), events, opposite, context.time())));
  }

  @Override
  public CompletionStage<LockView> inspect(ResourceId resource) {
    return admin.inspect(resource);
  }

  @Override
  public CompletionStage<QueueHead> inspectHead(ResourceId resource) {
    return admin.inspectHead(resource);
  }

  @Override
  public CompletionStage<Optional<Permits>> permits(ResourceId semaphore) {
    return completedFuture(Optional.empty());
  }

  @Override
  public CompletionStage<ListPage> list(NamePattern pattern, String cursor) {
    return admin.list(pattern, cursor);
  }

  @Override
  public CompletionStage<List<String>> readActivity(int limit) {
    return stores.next().readActivity(limit);
  }

  @Override
  public CompletionStage<RevokeAnswer> revoke(
      ResourceId resource, long sequence, OptionalLong token, boolean force) {
    return admin.revoke(resource, sequence, token, force);
  }

  @Override
  public CompletionStage<Long> highestSequence() {
    return stores.call(LockStore::highestSequence).thenApply(Both::max);
  }

  @Override
  public CompletionStage<Void> raiseSequences(long floor) {
    return stores.run(store -> store.raiseSequences(floor));
  }

  @Override
  public CompletionStage<Void> close() {
    sync.stop();
    return stores.run(LockStore::close);
  }
}
