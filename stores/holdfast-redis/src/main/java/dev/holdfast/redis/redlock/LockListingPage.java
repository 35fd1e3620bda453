package dev.holdfast.redis.redlock;

import dev.holdfast.HoldfastException;
import dev.holdfast.LockSummary;
import dev.holdfast.LockView;
import dev.holdfast.redis.connection.ScanPage;
import dev.holdfast.redis.connection.ShardConnection;
import dev.holdfast.redis.layout.RedisGlob;
import dev.holdfast.spi.ListPage;
import dev.holdfast.spi.NamePattern;
import dev.holdfast.store.support.Futures;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Reads one page of a lock listing. Lock keys have no common prefix, so this scans for the keys of
 * their fencing counters instead. Other programs do not write those counters. A quorum of the nodes
 * is scanned in turn, because every held lock is on at least one node of any quorum. Immutable.
 */
final class LockListingPage {

  private static final String START = "0";

  private final RedlockContext redlock;
  private final NamePattern pattern;
  private final String prefix;
  private final RedlockNode node;
  private final int scannedNodes;
  private final String epoch;
  private final String scanCursor;

  /**
   * The cursor has four space-separated fields: the node's index, the number of nodes scanned, the
   * connection's epoch, and the SCAN cursor. The epoch changes with each reconnect, which restarts
   * the scan of that node.
   */
  LockListingPage(RedlockContext redlock, NamePattern pattern, String cursor) {
    String[] fields = (cursor.isEmpty() ? cursor(0, 0, "", START) : cursor).split(" ", -1);
    this.redlock = redlock;
    this.pattern = pattern;
    this.prefix = redlock.counterKey(redlock.options().prefix());
    this.node = redlock.nodes().get(Integer.parseInt(fields[0]));
    this.scannedNodes = Integer.parseInt(fields[1]);
    this.epoch = fields[2];
    this.scanCursor = fields[3];
  }

  private static String cursor(int node, int scannedNodes, String epoch, String scanCursor) {
    return node + " " + scannedNodes + " " + epoch + " " + scanCursor;
  }

  CompletionStage<ListPage> page() {
    ShardConnection connection;
    try {
      connection = node.connection();
    } catch (HoldfastException unavailable) {
      return skipNode(unavailable);
    }
    String current = String.valueOf(connection.epoch());
    return connection
        .scan(
            current.equals(epoch) ? scanCursor : START,
            RedisGlob.literal(prefix) + RedisGlob.of(pattern))
        .handle((found, failure) ->
            failure == null
                ? inspect(found.keys(), next(found, current))
                : skipNode(redlock.nodeFailure(node, failure, "")))
        .thenCompose(page -> page);
  }

  private Optional<String> next(ScanPage found, String connectionEpoch) {
    if (!found.last()) {
      return Optional.of(cursor(node.index(), scannedNodes, connectionEpoch, found.cursor()));
    }
    return scannedNodes + 1 == redlock.quorum() ? Optional.empty() : nextNode(scannedNodes + 1);
  }

  private Optional<String> nextNode(int scannedCount) {
    return Optional.of(cursor(node.index() + 1, scannedCount, "", START));
  }

  private CompletionStage<ListPage> skipNode(HoldfastException cause) {
    int maxScannableNodes = scannedNodes + redlock.nodes().size() - node.index() - 1;
    return maxScannableNodes < redlock.quorum()
        ? CompletableFuture.failedFuture(redlock.noQuorum(maxScannableNodes, List.of(cause), ""))
        : CompletableFuture.completedFuture(new ListPage(List.of(), nextNode(scannedNodes)));
  }

  private CompletionStage<ListPage> inspect(List<String> counters, Optional<String> next) {
    List<CompletableFuture<LockView>> views =
        counters.stream()
            .filter(key -> !key.startsWith(redlock.minimumHoldKey("")))
            .map(key -> key.substring(prefix.length()))
            .filter(pattern::matches)
            .map(name -> new QuorumInspect(redlock, name).view())
            .toList();
    return CompletableFuture.allOf(views.toArray(CompletableFuture<?>[]::new))
        .thenApply(all ->
            new ListPage(
                views.stream()
                    .map(Futures::resultOf)
                    .filter(view -> !view.holders().isEmpty())
                    .map(LockSummary::of)
                    .toList(),
                next));
  }
}
