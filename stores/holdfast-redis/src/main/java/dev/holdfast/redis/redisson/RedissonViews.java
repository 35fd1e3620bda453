package dev.holdfast.redis.redisson;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import dev.holdfast.LockSummary;
import dev.holdfast.LockView;
import dev.holdfast.redis.connection.ShardConnection;
import dev.holdfast.redis.error.RedisErrors;
import dev.holdfast.redis.layout.RedisGlob;
import dev.holdfast.redis.script.HashScripts;
import dev.holdfast.spi.ListPage;
import dev.holdfast.spi.NamePattern;
import dev.holdfast.spi.QueueHead;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.store.support.Futures;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Adds Redisson's holders to the results of lock inspections and listings. Redisson stores each
 * lock in a Redis hash, which inspections of Holdfast's own (<i>native</i>) layout do not see.
 * Stateless.
 */
public final class RedissonViews {

  private static final String HASHES_CURSOR_PREFIX = "hashes ";
  private static final String NATIVE_CURSOR_PREFIX = "native ";

  private final HashCommands hashes;
  private final Function<ResourceId, CompletionStage<LockView>> nativeView;

  /** Does not connect or send anything. */
  public RedissonViews(
      HashCommands hashes, Function<ResourceId, CompletionStage<LockView>> nativeView) {
    this.hashes = hashes;
    this.nativeView = nativeView;
  }

  /** The holder and the Holdfast waiters of a lock. */
  public CompletionStage<LockView> inspect(ResourceId lock) {
    return nativeView
        .apply(lock)
        .thenCombine(
            hashes.inspect(lock.name()),
            (view, owner) -> owner.map(it -> withRedissonHolder(it, view)).orElse(view));
  }

  /** Adds Redisson's holder, if any, to the head of the native queue. */
  public CompletionStage<QueueHead> inspectHead(
      ResourceId lock, CompletionStage<QueueHead> nativeHead) {
    return nativeHead.thenCombine(
        hashes.inspect(lock.name()),
        (head, owner) -> owner.map(it -> withRedissonHolder(it, head)).orElse(head));
  }

  private static QueueHead withRedissonHolder(HashScripts.Owner owner, QueueHead head) {
    QueueHead listed = QueueHead.of(withRedissonHolder(owner, head.view()));
    return new QueueHead(
        listed.view(),
        0,
        0,
        listed.omittedWaiters() + head.omittedWaiters(),
        /* holdersCounted= */ true);
  }

  /**
   * Shows the Redisson client as the holder. The holder of the native lock is still waiting for
   * Redisson's hash, so it is shown as the first waiter.
   */
  private static LockView withRedissonHolder(HashScripts.Owner owner, LockView view) {
    var redissonClient =
        new LockView.Party("Redisson " + owner.client(), "", 0, owner.thread(), "");
    Stream<LockView.Waiter> nativeHoldersAsWaiters =
        view.holders().stream()
            .map(next ->
                new LockView.Waiter(next.party(), Optional.of(next.since()), "", next.units()));
    return new LockView(
        view.name(),
        List.of(
            new LockView.Holder(
                redissonClient, Instant.EPOCH, owner.remaining(), 0, LockView.ALL_UNITS)),
        Stream.concat(nativeHoldersAsWaiters, view.queue().stream()).toList());
  }

  /**
   * Lists Redisson's locks before the native ones, because the caller keeps only the first result
   * for each lock name.
   */
  public CompletionStage<ListPage> list(
      NamePattern pattern, String cursor, Function<String, CompletionStage<ListPage>> nativePage) {
    if (cursor.startsWith(NATIVE_CURSOR_PREFIX)) {
      return nativePage
          .apply(cursor.substring(NATIVE_CURSOR_PREFIX.length()))
          .thenApply(
              page -> new ListPage(page.found(), page.next().map(NATIVE_CURSOR_PREFIX::concat)));
    }
    return hashes.onPrimaries(cursor.isEmpty(), primaries -> scan(primaries, pattern, cursor));
  }

  /**
   * A SCAN cursor is valid for one server process only, so a changed topology restarts the scan.
   */
  private CompletionStage<ListPage> scan(
      List<ShardConnection> primaries, NamePattern pattern, String cursor) {
    String topology =
        HASHES_CURSOR_PREFIX
            + primaries.stream().map(ShardConnection::serverIdentity).toList().hashCode()
            + " ";
    // The index of the server, and the SCAN cursor on it.
    String[] position =
        (cursor.startsWith(topology) ? cursor.substring(topology.length()) : "0 0").split(" ", 2);
    int server = Integer.parseInt(position[0]);
    return primaries
        .get(server)
        .scanHashes(position[1], RedisGlob.of(pattern))
        .thenCompose(found -> {
          String nextServerCursor =
              server + 1 < primaries.size() ? topology + (server + 1) + " 0" : NATIVE_CURSOR_PREFIX;
          String next = found.last() ? nextServerCursor : topology + server + " " + found.cursor();
          List<CompletableFuture<Optional<LockSummary>>> summaries =
              found.keys().stream().filter(pattern::matches).map(this::summary).toList();
          return CompletableFuture.allOf(summaries.toArray(CompletableFuture<?>[]::new))
              .thenApply(
                  done -> summaries.stream().flatMap(it -> Futures.resultOf(it).stream()).toList())
              .thenApply(locks -> new ListPage(locks, Optional.of(next)));
        });
  }

  private CompletableFuture<Optional<LockSummary>> summary(String name) {
    return hashes
        .inspect(name)
        .toCompletableFuture()
        // SCAN also returns the keys that the user's ACL excludes.
        .exceptionallyCompose(failure ->
            RedisErrors.isForbiddenKey(failure)
                ? completedFuture(Optional.empty())
                : failedFuture(failure))
        .thenCompose(owner ->
            owner.isEmpty()
                ? completedFuture(Optional.empty())
                : nativeView
                    .apply(new ResourceId(ResourceKind.LOCK, name))
                    .thenApply(view ->
                        Optional.of(LockSummary.of(withRedissonHolder(owner.get(), view)))));
  }
}
