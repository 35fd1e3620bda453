package dev.holdfast.engine.admin;

import dev.holdfast.HoldfastException;
import dev.holdfast.LockKind;
import dev.holdfast.LockSummary;
import dev.holdfast.LockView.Holder;
import dev.holdfast.engine.request.StoreQueries;
import dev.holdfast.engine.session.SessionServices;
import dev.holdfast.spi.Grant;
import dev.holdfast.spi.ListPage;
import dev.holdfast.spi.LockStore;
import dev.holdfast.spi.NamePattern;
import dev.holdfast.spi.Request;
import dev.holdfast.spi.RequestAnswer;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.spi.SessionListener;
import dev.holdfast.spi.StoreSession;
import dev.holdfast.store.support.AbstractSessionListener;
import dev.holdfast.store.support.Futures;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;

/**
 * Makes all clients give up the grants that they cached before a raise, whose reuse would yield low
 * tokens. A client of any release does that when another session waits, so this waits briefly for
 * each such lock. Confined to the calling thread, which it blocks, except for {@link Waiters}.
 */
final class CacheRecall {

  private static final Logger LOGGER = System.getLogger(CacheRecall.class.getName());
  private static final Duration TIME_MAX = Duration.ofSeconds(30);
  private static final int BATCH_SIZE = 128;

  /** A lock that takes longer is probably in use. Its holder will not cache it afterwards. */
  private static final long WAIT_NANOS = Duration.ofMillis(500).toNanos();

  private final SessionServices client;
  private final LockStore store;
  private final long above;
  private final long deadlineNanos;
  private final Map<Integer, Set<ResourceId>> batchesByShard = new HashMap<>();

  CacheRecall(SessionServices client, long above) {
    this.client = client;
    this.store = client.context().store();
    this.above = above;
    this.deadlineNanos = client.nanos() + TIME_MAX.toNanos();
  }

  /** Only logs a failure: the raise is in force, and its user may not be allowed to list locks. */
  void run() {
    if (!store.notifiesHolders()) {
      return;
    }
    try {
      Optional<String> cursor = Optional.of("");
      while (cursor.isPresent() && deadlineNanos - client.nanos() > 0) {
        ListPage page = await(store.list(NamePattern.of("*"), cursor.get()));
        page.found().stream().filter(it -> it.kind() == LockKind.LOCK).forEach(this::examine);
        cursor = page.next();
      }
      batchesByShard.forEach(this::recall);
      if (cursor.isPresent()) {
        warn("not all locks were examined in " + TIME_MAX.toSeconds() + "s");
      }
    } catch (HoldfastException failure) {
      warn(String.valueOf(failure.getMessage()));
    }
  }

  private static void warn(String reason) {
    LOGGER.log(
        Level.WARNING,
        "The tokens were raised, but locks that other clients have cached may keep lower ones: {0}",
        reason);
  }

  private void examine(LockSummary summary) {
    ResourceId lock = new ResourceId(ResourceKind.LOCK, summary.name());
    List<Holder> holders =
        summary.holders() > 1
            ? await(store.inspect(lock)).holders()
            : summary.holder().stream().toList();
    if (holders.stream().anyMatch(it -> it.cacheTime().isPresent() && it.fencingToken() <= above)) {
      int shard = store.shardOf(lock);
      Set<ResourceId> batch = batchesByShard.computeIfAbsent(shard, key -> new HashSet<>());
      batch.add(lock);
      if (batch.size() == BATCH_SIZE) {
        batchesByShard.remove(shard);
        recall(shard, batch);
      }
    }
  }

  /** Each batch has its own session, which therefore needs no renewal. */
  private void recall(int shard, Set<ResourceId> locks) {
    Waiters waiters = new Waiters();
    var _ =
        await(
            store
                .openSession(shard, client.sessionTtl(), waiters)
                .thenCompose(session -> waiters.visitAndClose(session, locks))
                .thenApply(done -> true));
  }

  private <T> T await(CompletionStage<T> call) {
    return StoreQueries.await(client, call.toCompletableFuture(), TIME_MAX);
  }

  /** The requests of one session. Runs on store and timer threads. */
  private final class Waiters extends AbstractSessionListener {
    private final Map<RequestId, CompletableFuture<Void>> waits = new ConcurrentHashMap<>();

    CompletionStage<Void> visitAndClose(StoreSession session, Set<ResourceId> locks) {
      CompletableFuture<Void> visited =
          Futures.forEach(List.copyOf(locks), lock -> visit(session, lock));
      return visited
          .handle((done, failure) -> session)
          .thenCompose(StoreSession::close)
          .thenCompose(closed -> visited);
    }

    private CompletableFuture<?> visit(StoreSession session, ResourceId lock) {
      RequestId id = client.nextRequestId();
      CompletableFuture<Void> wait = new CompletableFuture<>();
      waits.put(id, wait);
      return session
          .request(new Request(id, lock, true, false, Optional.empty(), "tokens raise", ""))
          .thenCompose(answer -> {
            long nanos = answer instanceof RequestAnswer.Queued ? WAIT_NANOS : 0;
            return wait.thenRun(
                client.context().scheduler().schedule(() -> endWait(id), nanos)::cancel);
          })
          .thenCompose(ended -> session.release(lock, id))
          .toCompletableFuture();
    }

    private void endWait(RequestId id) {
      Optional.ofNullable(waits.remove(id)).ifPresent(wait -> wait.complete(null));
    }

    @Override
    public void onGrant(RequestId id, ResourceId resource, Grant grant) {
      endWait(id);
    }

    /** During a move, this stands for the grant of one store. */
    @Override
    public void onRefused(RequestId id) {
      endWait(id);
    }

    @Override
    protected void forward(Consumer<SessionListener> event) {}

    @Override
    public List<Known> known() {
      return List.of();
    }
  }
}
