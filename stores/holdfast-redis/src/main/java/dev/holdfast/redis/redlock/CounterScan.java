package dev.holdfast.redis.redlock;

import dev.holdfast.HoldfastException;
import dev.holdfast.LockSummary;
import dev.holdfast.LockView;
import dev.holdfast.redis.connection.FoundKeys;
import dev.holdfast.redis.connection.Link;
import dev.holdfast.redis.layout.GlobText;
import dev.holdfast.spi.ListPage;
import dev.holdfast.spi.NamePattern;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * One page of a listing. Any key may be a lock, so locks are found by their fencing counters, which
 * other programs do not write. Scans a quorum of the nodes in turn: every held lock is on one of
 * them. Immutable.
 */
final class CounterScan {

  private static final String START = "0";

  private final RedlockParts parts;
  private final NamePattern pattern;
  private final String prefix;
  private final Node node;
  private final int scanned;
  private final String epoch;
  private final String position;

  /** The cursor has the node, how many were scanned, the link's epoch and the server's cursor. */
  CounterScan(RedlockParts parts, NamePattern pattern, String cursor) {
    String[] words = (cursor.isEmpty() ? cursor(0, 0, "", START) : cursor).split(" ", -1);
    this.parts = parts;
    this.pattern = pattern;
    this.prefix = parts.counter(parts.options().prefix());
    this.node = parts.nodes().get(Integer.parseInt(words[0]));
    this.scanned = Integer.parseInt(words[1]);
    this.epoch = words[2];
    this.position = words[3];
  }

  private static String cursor(int node, int scanned, String epoch, String position) {
    return node + " " + scanned + " " + epoch + " " + position;
  }

  CompletionStage<ListPage> page() {
    Link link;
    try {
      link = node.link();
    } catch (HoldfastException away) {
      return skipNode(away);
    }
    String current = String.valueOf(link.epoch());
    return link.scan(
            current.equals(epoch) ? position : START,
            GlobText.literal(prefix) + GlobText.of(pattern))
        .handle(
            (found, failure) ->
                failure == null
                    ? inspect(found.keys(), next(found, current))
                    : skipNode(parts.failed(node, failure, "")))
        .thenCompose(page -> page);
  }

  private Optional<String> next(FoundKeys found, String linkEpoch) {
    if (!found.last()) {
      return Optional.of(cursor(node.index(), scanned, linkEpoch, found.cursor()));
    }
    return scanned + 1 == parts.quorum() ? Optional.empty() : nextNode(scanned + 1);
  }

  private Optional<String> nextNode(int done) {
    return Optional.of(cursor(node.index() + 1, done, "", START));
  }

  private CompletionStage<ListPage> skipNode(HoldfastException why) {
    int possible = scanned + parts.nodes().size() - node.index() - 1;
    return possible < parts.quorum()
        ? CompletableFuture.failedFuture(parts.noQuorum(possible, List.of(why), ""))
        : CompletableFuture.completedFuture(new ListPage(List.of(), nextNode(scanned)));
  }

  private CompletionStage<ListPage> inspect(List<String> counters, Optional<String> next) {
    List<CompletableFuture<LockView>> views =
        counters.stream()
            .filter(key -> !key.startsWith(parts.holdState("")))
            .map(key -> key.substring(prefix.length()))
            .filter(pattern::matches)
            .map(name -> new Looking(parts, name).view())
            .toList();
    return CompletableFuture.allOf(views.toArray(CompletableFuture<?>[]::new))
        .thenApply(
            all ->
                new ListPage(
                    views.stream()
                        .map(CompletableFuture::join)
                        .filter(view -> !view.holders().isEmpty())
                        .map(LockSummary::of)
                        .toList(),
                    next));
  }
}
