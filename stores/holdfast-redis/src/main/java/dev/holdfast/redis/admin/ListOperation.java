package dev.holdfast.redis.admin;

import dev.holdfast.LockSummary;
import dev.holdfast.LockView;
import dev.holdfast.redis.connection.ScanPage;
import dev.holdfast.redis.connection.ShardConnection;
import dev.holdfast.redis.error.RedisErrors;
import dev.holdfast.spi.ListPage;
import dev.holdfast.spi.NamePattern;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.store.support.Futures;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;

/**
 * Lists locks, semaphores and latches: scans the server for their state keys, a few hundred keys at
 * a time, and inspects each resource that it finds. Resources with a dead holder and no waiters are
 * omitted.
 */
final class ListOperation {

  private static final Logger LOGGER = System.getLogger(ListOperation.class.getName());

  private static final String FIRST_CURSOR = "0";

  private final ShardAdmin shard;
  private final ShardConnection connection;
  private final NamePattern pattern;

  ListOperation(ShardAdmin shard, ShardConnection connection, NamePattern pattern) {
    this.shard = shard;
    this.connection = connection;
    this.pattern = pattern;
  }

  /**
   * Reads a page.
   *
   * @param cursor the connection's epoch (a number that increases with each reconnect) and the
   *     {@code SCAN} cursor; a cursor is valid on one server only, so the scan restarts on a new
   *     connection
   */
  CompletionStage<ListPage> readPage(String cursor) {
    String epochPrefix = connection.epoch() + " ";
    return connection
        .scan(
            cursor.startsWith(epochPrefix) ? cursor.substring(epochPrefix.length()) : FIRST_CURSOR,
            shard.keys.recordPattern(pattern))
        .thenCompose(this::inspectAll)
        .handle((page, failure) -> {
          if (failure != null) {
            throw new CompletionException(
                shard.errors.forServer(connection.server()).translate(failure, ""));
          }
          return page;
        });
  }

  private CompletionStage<ListPage> inspectAll(ScanPage scanPage) {
    List<CompletableFuture<Optional<LockView>>> views =
        scanPage.keys().stream()
            .distinct()
            .map(shard.keys::resourceOf)
            .flatMap(Optional::stream)
            .filter(resource -> pattern.matches(resource.name()))
            .map(this::inspect)
            .toList();
    Optional<String> next =
        scanPage.last()
            ? Optional.empty()
            : Optional.of(connection.epoch() + " " + scanPage.cursor());
    return CompletableFuture.allOf(views.toArray(CompletableFuture<?>[]::new))
        .thenApply(all ->
            new ListPage(
                views.stream()
                    .map(Futures::resultOf)
                    .flatMap(Optional::stream)
                    .filter(LockView::inUse)
                    .map(LockSummary::of)
                    .toList(),
                next));
  }

  /**
   * Returns empty for a resource that is unreadable during slot migration, so that the other
   * resources are still listed.
   */
  private CompletableFuture<Optional<LockView>> inspect(ResourceId resource) {
    return new InspectOperation(shard, connection, resource)
        .readFirstPage()
        .handle((view, failure) -> {
          if (failure == null) {
            return Optional.of(view);
          }
          if (!RedisErrors.isSlotMigrating(failure)) {
            throw new CompletionException(failure);
          }
          LOGGER.log(
              Level.WARNING,
              "''{0}'' is omitted from the list because its slot is migrating",
              resource.name());
          return Optional.<LockView>empty();
        })
        .toCompletableFuture();
  }
}
