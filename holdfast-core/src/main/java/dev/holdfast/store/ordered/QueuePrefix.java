package dev.holdfast.store.ordered;

import dev.holdfast.LockView;
import dev.holdfast.spi.QueueHead;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntFunction;

/**
 * The oldest entries (requests) of a lock's or semaphore's queue. Reading only these bounds the
 * cost of inspecting a long queue. Because entries are granted in FIFO order, a prefix that
 * contains a waiter also contains every holder.
 *
 * @param queue the entries that were read
 * @param unread how many entries follow them
 */
public record QueuePrefix(QueueSnapshot queue, int unread) {
  private static final int INITIAL_PREFIX_LENGTH = 2 * QueueHead.LISTED_MAX;
  private static final int GROWTH_FACTOR = 8;

  /**
   * The maximum number of entries to read for a {@link QueueHead}, the summary that lists only the
   * first holders and waiters.
   */
  public static final int HEAD_ENTRIES_MAX = INITIAL_PREFIX_LENGTH * GROWTH_FACTOR;

  /**
   * Reads increasingly long prefixes until one contains every holder.
   *
   * @param readOldest reads the given number of oldest entries
   * @param entriesMax the maximum prefix length to read
   */
  public static CompletableFuture<QueuePrefix> read(
      IntFunction<CompletableFuture<QueuePrefix>> readOldest, int entriesMax) {
    return read(readOldest, INITIAL_PREFIX_LENGTH, entriesMax);
  }

  private static CompletableFuture<QueuePrefix> read(
      IntFunction<CompletableFuture<QueuePrefix>> readOldest, int entries, int entriesMax) {
    return readOldest
        .apply(entries)
        .thenCompose(prefix ->
            prefix.hasAllHolders() || entries > entriesMax / GROWTH_FACTOR
                ? CompletableFuture.completedFuture(prefix)
                : read(readOldest, entries * GROWTH_FACTOR, entriesMax));
  }

  private boolean hasAllHolders() {
    return unread == 0 || !queue.waiters().isEmpty();
  }

  /**
   * The queue with its holders truncated to {@link QueueHead#LISTED_MAX}, so that the sessions of
   * the omitted holders need not be read.
   */
  public QueueSnapshot withTruncatedHolders() {
    return new QueueSnapshot(
        queue.capacity(),
        queue.permits(),
        queue.holders().subList(0, listedHolderCount()),
        queue.waiters(),
        queue.free(),
        true,
        queue.revision());
  }

  /**
   * Adds the counts of the omitted entries to a view that was built from {@link
   * #withTruncatedHolders}.
   */
  public QueueHead toQueueHead(LockView truncatedView) {
    List<QueueEntry> omitted = queue.holders().subList(listedHolderCount(), queue.holders().size());
    QueueHead head = QueueHead.of(truncatedView);
    return new QueueHead(
        head.view(),
        omitted.size(),
        omitted.stream().mapToLong(QueueEntry::units).sum(),
        head.omittedWaiters() + unread,
        hasAllHolders());
  }

  private int listedHolderCount() {
    return Math.min(QueueHead.LISTED_MAX, queue.holders().size());
  }
}
