package dev.holdfast.engine.admin;

import dev.holdfast.LockSummary;
import dev.holdfast.engine.request.RetryingQuery;
import dev.holdfast.engine.request.StoreQueries;
import dev.holdfast.engine.session.RetryPolicy.Limit;
import dev.holdfast.engine.session.SessionServices;
import dev.holdfast.spi.ListPage;
import dev.holdfast.spi.NamePattern;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.HashSet;
import java.util.Iterator;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * Lists locks lazily, page by page. Drops the duplicates that concurrent changes can cause, up to a
 * limit of remembered names. Confined to one thread.
 */
final class LockIterator implements Iterator<LockSummary> {

  private static final int REMEMBERED_NAMES_MAX = 100_000;
  private static final int COMMAND_TIMEOUTS_PER_PAGE = 10;

  private record Key(Enum<?> kind, String name) {}

  private final SessionServices client;
  private final NamePattern pattern;
  private final Queue<LockSummary> page = new ArrayDeque<>();
  private final Set<Key> returnedKeys = new HashSet<>();
  private Optional<String> cursor = Optional.of("");

  LockIterator(SessionServices client, NamePattern pattern) {
    this.client = client;
    this.pattern = pattern;
  }

  @Override
  public boolean hasNext() {
    while (page.isEmpty() && cursor.isPresent()) {
      ListPage next = readPage(cursor.get());
      next.found().stream().filter(this::isNew).forEach(page::add);
      cursor = next.next();
    }
    return !page.isEmpty();
  }

  private boolean isNew(LockSummary found) {
    Key key = new Key(found.kind(), found.name());
    return returnedKeys.size() < REMEMBERED_NAMES_MAX
        ? returnedKeys.add(key)
        : !returnedKeys.contains(key);
  }

  @Override
  public LockSummary next() {
    if (!hasNext()) {
      throw new NoSuchElementException();
    }
    return page.remove();
  }

  /** Reading a page takes several store calls, each with its own timeout. */
  private ListPage readPage(String pageCursor) {
    client.checkOpen();
    CompletableFuture<ListPage> response =
        RetryingQuery.run(
            client, Limit.DEFAULT, () -> client.context().store().list(pattern, pageCursor));
    Duration limit =
        client.context().store().commandTimeout().multipliedBy(COMMAND_TIMEOUTS_PER_PAGE);
    return StoreQueries.await(client, response, limit);
  }
}
