package dev.holdfast.redis;

import dev.holdfast.LockView;
import dev.holdfast.QueueHead;
import dev.holdfast.redis.connection.Link;
import dev.holdfast.redis.layout.LockKeys;
import dev.holdfast.redis.layout.ViewText;
import dev.holdfast.redis.script.InspectHead;
import dev.holdfast.redis.script.InspectLock;
import dev.holdfast.redis.script.InspectLock.Row;
import dev.holdfast.redis.script.ReadLatch;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;

/**
 * Looks at a lock, semaphore or latch, page by page, so that no call of a long queue stops the
 * server for others.
 */
final class Inspection {

  static final int ROWS_PER_PAGE = 500;
  static final int ROWS_MAX = 100_000;

  private final StoreParts parts;
  private final Link link;
  private final ResourceId resource;
  private final LockKeys keys;
  private final List<LockView.Holder> holders = new ArrayList<>();
  private final List<LockView.Waiter> queue = new ArrayList<>();
  private final List<LockView.Holder> minimumHolds = new ArrayList<>();
  private long capacity;
  // Whether some sharers were not read.
  private boolean partial;

  /** The fields are changed by one answer after the other. */
  Inspection(StoreParts parts, Link link, ResourceId resource) {
    this.parts = parts;
    this.link = link;
    this.resource = resource;
    this.keys = parts.keys.lock(resource);
  }

  /** Shows all. */
  CompletionStage<LockView> run() {
    return view(isLatch() ? count() : page(0));
  }

  /** Shows no more of those who share or wait than one call brings. */
  CompletionStage<LockView> firstPage() {
    return view(isLatch() ? count() : InspectLock.call(link, keys, 0).thenAccept(this::add));
  }

  /** Reads the first holders and waiters of a lock or semaphore, and counts the others. */
  CompletionStage<QueueHead> head() {
    CompletionStage<InspectHead.Reply> call = InspectHead.call(link, keys, QueueHead.LISTED_MAX);
    return view(call.thenAccept(this::addHead))
        .thenCompose(view -> call.thenApply(reply -> head(view, reply)));
  }

  private void addHead(InspectHead.Reply reply) {
    capacity = reply.capacity();
    partial = reply.omittedHolders() > 0;
    reply.rows().forEach(this::add);
  }

  private static QueueHead head(LockView view, InspectHead.Reply reply) {
    QueueHead listed = QueueHead.of(view);
    return new QueueHead(
        listed.view(),
        listed.omittedHolders() + reply.omittedHolders(),
        listed.omittedUnits() + reply.omittedUnits(),
        reply.omittedWaiters(),
        true);
  }

  private boolean isLatch() {
    return resource.kind() == ResourceKind.LATCH;
  }

  private CompletionStage<Void> count() {
    return ReadLatch.call(link, parts.keys.latch(resource)).thenAccept(count -> capacity = count);
  }

  private CompletionStage<LockView> view(CompletionStage<Void> pages) {
    return pages.handle(
        (done, failure) -> {
          if (failure != null) {
            throw new CompletionException(parts.errors.at(link).of(failure, resource.name()));
          }
          mergeMinimumHolds();
          return new LockView(resource.name(), resource.kind().shown(), capacity, holders, queue);
        });
  }

  private CompletionStage<Void> page(int skipped) {
    return InspectLock.call(link, keys, skipped)
        .thenCompose(
            page -> {
              add(page);
              int next = skipped + ROWS_PER_PAGE;
              return page.more() && next < ROWS_MAX
                  ? page(next)
                  : CompletableFuture.completedFuture(null);
            });
  }

  private void add(InspectLock.Page page) {
    capacity = page.capacity();
    page.rows().forEach(this::add);
  }

  private void add(Row row) {
    boolean exclusive = row.request().isEmpty();
    String request = exclusive ? ViewText.request(row.text()) : row.request();
    if (exclusive || ViewText.isSharer(row.text())) {
      LockView.Holder holder =
          exclusive
              ? ViewText.holder(row.text(), row.remaining(), row.description())
              : ViewText.sharer(row.text(), row.remaining(), row.description());
      if (ViewText.isHold(request)) {
        minimumHolds.add(ViewText.hold(request, holder.units(), holder.party(), row.remaining()));
      } else {
        holders.add(holder);
      }
      return;
    }
    LockView.Waiter waiter = ViewText.waiter(row.text(), request, row.description());
    if (!ViewText.isHold(request)) {
      queue.add(waiter);
      return;
    }
    LockView.Holder hold = ViewText.hold(request, waiter.units(), waiter.party(), row.remaining());
    // The hold of a sharer that was not read must not be shown as if that sharer were gone.
    if (!partial || holders.stream().anyMatch(it -> it.fencingToken() == hold.fencingToken())) {
      minimumHolds.add(hold);
    }
  }

  /** Shows each minimum hold as part of its holder, or in its place. */
  private void mergeMinimumHolds() {
    Instant now = Instant.ofEpochMilli(parts.context.time().wallMillis());
    List<Long> tokens = holders.stream().map(LockView.Holder::fencingToken).toList();
    for (LockView.Holder hold : minimumHolds) {
      int index = tokens.indexOf(hold.fencingToken());
      if (index < 0) {
        holders.add(hold.withMinimumHold(now, hold.remaining(), true));
      } else {
        holders.set(index, holders.get(index).withMinimumHold(now, hold.remaining(), false));
      }
    }
  }
}
