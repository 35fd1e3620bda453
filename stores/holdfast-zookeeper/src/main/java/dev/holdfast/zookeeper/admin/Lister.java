package dev.holdfast.zookeeper.admin;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import dev.holdfast.LockView;
import dev.holdfast.spi.ListPage;
import dev.holdfast.spi.NamePattern;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.store.codec.KeyValueCodec;
import dev.holdfast.store.ordered.LockViews;
import dev.holdfast.store.support.Futures;
import dev.holdfast.zookeeper.client.CallException;
import dev.holdfast.zookeeper.client.SessionCalls;
import dev.holdfast.zookeeper.layout.EntryName;
import dev.holdfast.zookeeper.layout.NodePaths;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/**
 * Reads one page of the resources in use, by a depth-first walk of the node tree in name order. The
 * cursor is the last path visited. In the default layout, a resource's path has three segments:
 * kind, hash bucket and name. Only one node is visited at a time, so the fields need no lock.
 */
public final class Lister {
  private static final int NODES_PER_PAGE = 200;

  private final SessionCalls calls;
  private final NodePaths paths;
  private final NamePattern pattern;
  private final List<String> cursor;
  private final long pageEndNanos;
  private final List<ResourceId> found = new ArrayList<>();
  private int visited;
  private Optional<String> nextCursor = Optional.empty();

  /**
   * Creates a lister for the page that follows a cursor. An empty cursor selects the first page.
   */
  public Lister(SessionCalls calls, NamePattern pattern, String cursor) {
    this.calls = calls;
    this.paths = calls.paths();
    this.pattern = pattern;
    this.cursor = cursor.isEmpty() ? List.of() : List.of(cursor.split("/", -1));
    this.pageEndNanos = calls.context().time().nanos() + calls.options().timeout().toNanos() / 4;
  }

  /** Reads the page. */
  public CompletableFuture<ListPage> page() {
    return walk(List.of())
        .thenCompose(done -> {
          List<CompletableFuture<LockView>> views =
              found.stream().map(new Inspector(calls)::inspect).toList();
          return Futures.forEach(views, view -> view)
              .thenApply(all ->
                  LockViews.page(views.stream().map(Futures::resultOf).toList(), nextCursor));
        });
  }

  private CompletableFuture<Void> walk(List<String> segments) {
    if (!paths.curatorLayout() && segments.size() == 3) {
      visit(
          segments,
          kindOf(segments.get(0))
              .map(kind -> new ResourceId(kind, KeyValueCodec.decode(segments.get(2)))));
      return completedFuture(null);
    }
    return children(segments)
        .thenCompose(names -> {
          boolean visitedByEarlierPage =
              segments.size() <= cursor.size()
                  && cursor.subList(0, segments.size()).equals(segments);
          if (!visitedByEarlierPage) {
            visit(segments, curatorLock(segments, names));
          }
          String firstChildName =
              visitedByEarlierPage && segments.size() < cursor.size()
                  ? cursor.get(segments.size())
                  : "";
          CompletableFuture<Void> done = completedFuture(null);
          for (String name :
              names.stream()
                  .filter(child ->
                      child.compareTo(firstChildName) >= 0 && mayContainResources(segments, child))
                  .sorted()
                  .limit(NODES_PER_PAGE + 1)
                  .toList()) {
            done =
                done.thenCompose(previous ->
                    nextCursor.isPresent()
                        ? completedFuture(null)
                        : walk(Stream.concat(segments.stream(), Stream.of(name)).toList()));
          }
          return done;
        });
  }

  private CompletableFuture<List<String>> children(List<String> segments) {
    String path =
        segments.isEmpty() && !paths.root().isEmpty()
            ? paths.root()
            : paths.root() + "/" + String.join("/", segments);
    // Curator's locks share the tree with other applications, whose nodes may be unreadable.
    return calls
        .children(path, calls.deadline())
        .exceptionallyCompose(failure ->
            paths.curatorLayout() && !segments.isEmpty() && CallException.isDenied(failure)
                ? completedFuture(List.of())
                : failedFuture(failure));
  }

  private boolean mayContainResources(List<String> parent, String child) {
    return paths.curatorLayout()
        ? EntryName.parse(child).isEmpty()
        : !parent.isEmpty() || kindOf(child).isPresent();
  }

  private Optional<ResourceKind> kindOf(String folder) {
    return Stream.of(ResourceKind.values())
        .filter(kind -> NodePaths.name(paths.of(kind)).equals(folder))
        .findFirst();
  }

  /**
   * Returns the lock at this path, if any of its children is a queue node. A lock name may omit the
   * leading slash, so the form that matches the pattern is used.
   */
  private Optional<ResourceId> curatorLock(List<String> segments, List<String> children) {
    String name = String.join("/", segments);
    return paths.curatorLayout()
            && children.stream().anyMatch(child -> EntryName.parse(child).isPresent())
        ? Optional.of(new ResourceId(ResourceKind.LOCK, pattern.matches(name) ? name : "/" + name))
        : Optional.empty();
  }

  private void visit(List<String> segments, Optional<ResourceId> resource) {
    if (segments.equals(cursor)) {
      return;
    }
    resource.filter(id -> pattern.matches(id.name())).ifPresent(found::add);
    visited++;
    if (visited >= NODES_PER_PAGE || calls.context().time().nanos() - pageEndNanos > 0) {
      nextCursor = Optional.of(String.join("/", segments));
    }
  }
}
