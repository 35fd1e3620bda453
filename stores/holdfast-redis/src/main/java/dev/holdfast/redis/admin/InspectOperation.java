package dev.holdfast.redis.admin;

import dev.holdfast.LockView;
import dev.holdfast.redis.connection.ShardConnection;
import dev.holdfast.redis.layout.LockKeys;
import dev.holdfast.redis.layout.LockRecordParser;
import dev.holdfast.redis.script.AdminScripts;
import dev.holdfast.redis.script.AdminScripts.Row;
import dev.holdfast.redis.script.LatchScripts;
import dev.holdfast.spi.QueueHead;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;

/**
 * Inspects a lock, semaphore or latch. It reads page by page, so that a long queue does not block
 * the server.
 *
 * <p>A minimum hold keeps a lock unavailable for a set time, even if its holder releases it or
 * dies. The scripts store it as an extra holder or waiter, and this class merges it back into the
 * real holder.
 *
 * <p>Each instance is used once. Replies update its fields one after another.
 */
final class InspectOperation {

  static final int ROWS_PER_PAGE = 500;
  static final int ROWS_MAX = 100_000;

  private final ShardAdmin shard;
  private final ShardConnection connection;
  private final ResourceId resource;
  private final LockKeys keys;
  private final List<LockView.Holder> holders = new ArrayList<>();
  private final List<LockView.Waiter> queue = new ArrayList<>();
  private final List<LockView.Holder> minimumHolds = new ArrayList<>();
  // The total number of permits or lock shares, or a latch's remaining count.
  private long capacity;
  // Whether the reply omitted some shared holders.
  private boolean holdersOmitted;

  InspectOperation(ShardAdmin shard, ShardConnection connection, ResourceId resource) {
    this.shard = shard;
    this.connection = connection;
    this.resource = resource;
    this.keys = shard.keys.lock(resource);
  }

  /** Reads all holders and waiters, up to {@link #ROWS_MAX}. */
  CompletionStage<LockView> readAll() {
    return toView(isLatch() ? readLatchCount() : readPages(0));
  }

  /** Reads only the holders and waiters that one call returns. */
  CompletionStage<LockView> readFirstPage() {
    return toView(
        isLatch()
            ? readLatchCount()
            : AdminScripts.inspect(connection, keys, 0).thenAccept(this::add));
  }

  /** Reads the first holders and waiters of a lock or semaphore, and counts the others. */
  CompletionStage<QueueHead> readHead() {
    CompletionStage<AdminScripts.TruncatedListing> call =
        AdminScripts.inspectHead(connection, keys, QueueHead.LISTED_MAX);
    return toView(call.thenAccept(this::addHeadReply))
        .thenCompose(view -> call.thenApply(reply -> toQueueHead(view, reply)));
  }

  private void addHeadReply(AdminScripts.TruncatedListing reply) {
    capacity = reply.capacity();
    holdersOmitted = reply.omittedHolders() > 0;
    reply.rows().forEach(this::add);
  }

  private static QueueHead toQueueHead(LockView view, AdminScripts.TruncatedListing reply) {
    QueueHead listed = QueueHead.of(view);
    return new QueueHead(
        listed.view(),
        listed.omittedHolders() + reply.omittedHolders(),
        listed.omittedUnits() + reply.omittedUnits(),
        reply.omittedWaiters(),
        /* holdersCounted= */ true);
  }

  private boolean isLatch() {
    return resource.kind() == ResourceKind.LATCH;
  }

  private CompletionStage<Void> readLatchCount() {
    return LatchScripts.readCount(connection, shard.keys.latch(resource))
        .thenAccept(count -> capacity = count);
  }

  private CompletionStage<LockView> toView(CompletionStage<Void> pages) {
    return pages.handle((done, failure) -> {
      if (failure != null) {
        throw new CompletionException(
            shard.errors.forServer(connection.server()).translate(failure, resource.name()));
      }
      mergeMinimumHolds();
      return new LockView(resource.name(), resource.kind().shown(), capacity, holders, queue);
    });
  }

  private CompletionStage<Void> readPages(int offset) {
    return AdminScripts.inspect(connection, keys, offset)
        .thenCompose(page -> {
          add(page);
          int next = offset + ROWS_PER_PAGE;
          return page.hasMore() && next < ROWS_MAX
              ? readPages(next)
              : CompletableFuture.completedFuture(null);
        });
  }

  private void add(AdminScripts.Page page) {
    capacity = page.capacity();
    page.rows().forEach(this::add);
  }

  private void add(Row row) {
    boolean exclusive = row.request().isEmpty();
    String request = exclusive ? LockRecordParser.request(row.text()) : row.request();
    if (exclusive || LockRecordParser.isSharedHolder(row.text())) {
      LockView.Holder holder =
          exclusive
              ? LockRecordParser.holder(row.text(), row.remaining(), row.description())
              : LockRecordParser.sharedHolder(row.text(), row.remaining(), row.description());
      if (LockRecordParser.isMinimumHold(request)) {
        // party() describes the holder's client and thread.
        minimumHolds.add(
            LockRecordParser.minimumHold(request, holder.units(), holder.party(), row.remaining()));
      } else {
        holders.add(holder);
      }
      return;
    }
    LockView.Waiter waiter = LockRecordParser.waiter(row.text(), request, row.description());
    if (!LockRecordParser.isMinimumHold(request)) {
      queue.add(waiter);
      return;
    }
    LockView.Holder minimumHold =
        LockRecordParser.minimumHold(request, waiter.units(), waiter.party(), row.remaining());
    // If a shared holder was omitted from the reply, omit its minimum hold too. Otherwise the
    // minimum hold would be shown as if its holder were gone.
    if (!holdersOmitted
        || holders.stream().anyMatch(it -> it.fencingToken() == minimumHold.fencingToken())) {
      minimumHolds.add(minimumHold);
    }
  }

  /** Attaches each minimum hold to its holder, or lists it alone if the holder is gone. */
  private void mergeMinimumHolds() {
    Instant now = Instant.ofEpochMilli(shard.context.time().wallMillis());
    List<Long> tokens = holders.stream().map(LockView.Holder::fencingToken).toList();
    for (LockView.Holder minimumHold : minimumHolds) {
      int index = tokens.indexOf(minimumHold.fencingToken());
      if (index < 0) {
        holders.add(
            minimumHold.withMinimumHold(now, minimumHold.remaining(), /* holderGone= */ true));
      } else {
        holders.set(
            index,
            holders
                .get(index)
                .withMinimumHold(now, minimumHold.remaining(), /* holderGone= */ false));
      }
    }
  }
}
