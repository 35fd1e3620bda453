package dev.holdfast.etcd;

import dev.holdfast.LockSummary;
import dev.holdfast.LockView;
import dev.holdfast.etcd.layout.EntryText;
import dev.holdfast.etcd.layout.Line;
import dev.holdfast.etcd.wire.Found;
import dev.holdfast.etcd.wire.KeyRange;
import dev.holdfast.etcd.wire.KeyValue;
import dev.holdfast.etcd.wire.Op;
import dev.holdfast.etcd.wire.Rpcs;
import dev.holdfast.spi.ListPage;
import dev.holdfast.spi.NamePattern;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Reads a page of what is held or waited for in the shared layout, where requests stand among all
 * other keys: a key that ends with the name of its own lease is one. The locks of a page are then
 * looked at again by one read, because keys of other locks may lie between their own.
 */
final class SharedListing {

  /** A transaction of etcd has at most 128 steps. */
  private static final int KEYS_PER_PAGE = 128;

  private final Parts parts;
  private final NamePattern pattern;
  private final KeyRange all;

  SharedListing(Parts parts, NamePattern pattern, String prefix) {
    this.parts = parts;
    this.pattern = pattern;
    this.all = KeyRange.startingWith(prefix);
  }

  CompletableFuture<ListPage> page(String cursor) {
    KeyRange rest = new KeyRange(cursor.isEmpty() ? all.first() : cursor, all.end());
    return parts
        .calls()
        .repeat(Rpcs.read(Op.inOrder(rest, KEYS_PER_PAGE)), parts.calls().deadline())
        .thenCompose(answer -> page(answer.steps().get(0)));
  }

  private CompletableFuture<ListPage> page(Found found) {
    List<KeyValue> keys = found.keys();
    Optional<String> next =
        found.count() > keys.size()
            ? Optional.of(keys.get(keys.size() - 1).key() + "\0")
            : Optional.empty();
    List<Look> locks =
        keys.stream()
            .filter(SharedListing::isRequest)
            .map(parts.keys::lockOf)
            .distinct()
            .filter(lock -> !lock.name().isEmpty() && pattern.matches(lock.name()))
            .map(lock -> new Look(parts, lock))
            .toList();
    return locks.isEmpty()
        ? CompletableFuture.completedFuture(new ListPage(List.of(), next))
        : look(locks).thenApply(summaries -> new ListPage(summaries, next));
  }

  private CompletableFuture<List<LockSummary>> look(List<Look> locks) {
    Views views = new Views(parts, parts.calls().deadline());
    return parts
        .calls()
        .readEach(
            locks.stream().map(lock -> Op.oldest(lock.range, 0)).toList(), parts.calls().deadline())
        .thenCompose(
            answer -> {
              Map<Look, Line> lines = new LinkedHashMap<>();
              for (Look lock : locks) {
                lines.put(lock, lock.line(answer, lines.size()));
              }
              return views
                  .remaining(lines.values())
                  .thenApply(
                      remaining ->
                          lines.entrySet().stream()
                              .map(e -> views.view(e.getKey().resource, e.getValue(), remaining))
                              .filter(LockView::inUse)
                              .map(LockSummary::of)
                              .toList());
            });
  }

  /** Sessions of the other layout look alike, but say nothing of a request. */
  private static boolean isRequest(KeyValue stored) {
    return stored.lease() != 0
        && stored.key().endsWith("/" + Long.toHexString(stored.lease()))
        && !(EntryText.isOurs(stored.value())
            && EntryText.parse(stored.value()).request().isEmpty());
  }
}
