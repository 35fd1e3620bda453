package dev.holdfast.jdbc.session;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import dev.holdfast.jdbc.commit.LocalSession;
import dev.holdfast.jdbc.state.Entry;
import dev.holdfast.jdbc.state.RevocationRules;
import dev.holdfast.jdbc.state.Row;
import dev.holdfast.jdbc.state.RowKey;
import dev.holdfast.spi.Scheduler;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Reads a session's revocations between its renewals: when notified or, if the client receives no
 * notifications, periodically while it has requests. Thread-safe.
 */
final class RevocationPoller {

  private static final long INTERVAL_NANOS = MILLISECONDS.toNanos(500);

  private final SessionManager manager;
  private final Scheduler scheduler;
  private final LocalSession session;
  private final AtomicBoolean readQueued = new AtomicBoolean();

  /** The revocations of the last read. Confined to the committer's thread. */
  private Set<Entry> delivered = Set.of();

  RevocationPoller(SessionManager manager, Scheduler scheduler, LocalSession session) {
    this.manager = manager;
    this.scheduler = scheduler;
    this.session = session;
  }

  LocalSession session() {
    return session;
  }

  /** Polls until the session ends, and then unregisters the session. */
  void start() {
    var _ = scheduler.schedule(this::tick, INTERVAL_NANOS);
  }

  /** Closes the session's event dispatcher, which stops this poller and any {@link Reconciler}. */
  void stop() {
    session.events().close();
  }

  private void tick() {
    if (session.events().hasEnded()) {
      manager.onEnded(session);
      return;
    }
    if (!manager.isListening() && manager.committer().hasRequests()) {
      read();
    }
    start();
  }

  /** Queues a read, unless one is queued. */
  void read() {
    if (!readQueued.compareAndSet(false, true)) {
      return;
    }
    RowKey key = RowKey.revocationsOf(session.id());
    var _ =
        manager
            .changeWorker()
            .submit(tables -> {
              readQueued.set(false);
              Row row = tables.reader().read(List.of(key), List.of(), List.of()).row(key);
              deliverChanges(row);
              return true;
            })
            .exceptionally(failure -> readQueued.getAndSet(false));
  }

  private void deliverChanges(Row row) {
    row.entries().stream()
        .filter(entry -> !delivered.contains(entry))
        .flatMap(entry -> RevocationRules.parse(entry).stream())
        .forEach(session.events()::onRevoked);
    delivered = new HashSet<>(row.entries());
  }
}
