package dev.holdfast.engine.activity;

import dev.holdfast.LockView.Party;
import dev.holdfast.engine.queue.LocalQueue;
import dev.holdfast.engine.queue.RetryLoops;
import dev.holdfast.engine.session.ClientSession;
import dev.holdfast.engine.session.EngineContext;
import dev.holdfast.engine.session.SessionManager;
import dev.holdfast.engine.time.TimerSlot;
import dev.holdfast.store.support.Futures;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Publishes this client's {@link Activity} as its {@link WriteBudget} allows, and looks for cycles
 * while one of its threads both holds and waits. In a cycle it keeps publishing, which lets readers
 * tell a deadlock from a stale report.
 *
 * <p>A round scans, publishes and reads, and then schedules the next round, so the mutable fields
 * are confined to one step at a time. Scanning and parsing run on the wait timer, where they cannot
 * delay renewals.
 */
public final class ActivityMonitor {
  private static final Logger LOGGER = System.getLogger(ActivityMonitor.class.getName());

  private static final long SECOND = TimeUnit.SECONDS.toNanos(1);
  private static final long RETRY_NANOS_MAX = 60 * SECOND;
  private static final long READ_PAUSE_NANOS = 2 * SECOND;

  // These limit a client's load on the store.
  private static final int BYTES_WRITTEN_PER_SECOND = 4_000;
  private static final int REPORTS_READ_PER_SECOND = 4;

  // A client with a suspect reads small reports faster, because a cycle awaits its confirmation.
  private static final int SUSPECT_BYTES_READ_PER_SECOND = 64_000;
  private static final int REPORT_COST_BYTES_MIN = 4_000;

  private final EngineContext context;
  private final List<SessionManager> sessions;
  private final Party client;
  private final ActivityScanner scanner;
  private final WriteBudget budget;
  private final CycleLog log;
  private final TimerSlot timer;

  // The session that may have a report. Also read by the closing thread.
  private volatile @Nullable ClientSession publisher;
  private String publishedId = "";
  private boolean lastWriteUnconfirmed;
  private long version;
  private long readDueNanos;
  private long suspectReadDueNanos;
  // The locks with waiters in the last reading.
  private Set<String> awaited = Set.of();
  private long pauseNanos = SECOND;

  public ActivityMonitor(
      EngineContext context,
      List<SessionManager> sessions,
      Collection<LocalQueue> queues,
      RetryLoops loops,
      String clientName,
      String host) {
    this.context = context;
    this.sessions = sessions;
    this.client = new Party(clientName, host, ProcessHandle.current().pid(), "", "");
    this.scanner = new ActivityScanner(queues, loops, context.time());
    this.budget = new WriteBudget(context.time().nanos());
    this.readDueNanos = context.time().nanos();
    this.suspectReadDueNanos = readDueNanos;
    this.log = new CycleLog(context.logs().cycle());
    this.timer = new TimerSlot(context.waitTimer());
    timer.schedule(this::runRound, SECOND);
  }

  /** Stops, and tries to remove the report. Readers ignore it anyway once its session has ended. */
  public void stop() {
    timer.close();
    ClientSession session = publisher;
    if (session != null) {
      Futures.forward(() -> session.store().publishActivity(""), new CompletableFuture<Void>());
    }
  }

  private void runRound() {
    CompletableFuture<Integer> round = new CompletableFuture<>();
    Futures.forward(
        () -> {
          Scan scan = scanner.scan(awaited);
          return publish(scan).thenCompose(bytes -> readIfDue(scan).thenApply(done -> bytes));
        },
        round);
    var _ =
        round.whenComplete((bytes, failure) -> {
          if (failure == null) {
            pauseNanos = Math.max(SECOND, bytes * SECOND / BYTES_WRITTEN_PER_SECOND);
          } else {
            LOGGER.log(Level.DEBUG, "Cannot report long holds and waits", failure);
            pauseNanos = Math.min(RETRY_NANOS_MAX, 2 * pauseNanos);
          }
          timer.schedule(this::runRound, pauseNanos);
        });
  }

  /** Completes with the size of what was written. */
  private CompletionStage<Integer> publish(Scan scan) {
    long nowNanos = context.time().nanos();
    ClientSession session = publisher;
    if (session == null || session.remainingNanos(nowNanos) <= 0) {
      session =
          scan.text().isEmpty()
              ? null
              : sessions.stream()
                  .flatMap(shard -> shard.opened().stream())
                  .findFirst()
                  .orElse(null);
      publisher = session;
    }
    if (session == null || !session.connected()) {
      return CompletableFuture.completedFuture(0);
    }
    String id = session.store().id();
    boolean forced = lastWriteUnconfirmed || !id.equals(publishedId) || log.inCycle();
    String entries = budget.take(scan, forced, nowNanos).map(Scan::text).orElse(null);
    if (entries == null) {
      return CompletableFuture.completedFuture(0);
    }
    lastWriteUnconfirmed = true;
    publishedId = id;
    String report = entries.isEmpty() ? "" : Activity.header(id, version, client) + entries;
    return session
        .store()
        .publishActivity(report)
        .thenApply(done -> {
          version++;
          lastWriteUnconfirmed = false;
          if (entries.isEmpty()) {
            publisher = null;
          }
          return report.getBytes(StandardCharsets.UTF_8).length;
        });
  }

  private CompletionStage<Void> readIfDue(Scan scan) {
    long dueNanos = scan.suspects().isEmpty() ? readDueNanos : suspectReadDueNanos;
    ClientSession session = publisher;
    if (!scanner.hasBlockedHolder()) {
      log.clear();
      awaited = Set.of();
    } else if (session != null && session.connected() && context.time().nanos() - dueNanos >= 0) {
      return context
          .store()
          .readActivity(Activity.READ_MAX)
          .thenAcceptAsync(
              this::onReading,
              task -> {
                var _ = context.waitTimer().schedule(task, 0);
              });
    }
    return CompletableFuture.completedFuture(null);
  }

  private void onReading(List<String> reports) {
    long nowNanos = context.time().nanos();
    long pause = reports.size() * SECOND / REPORTS_READ_PER_SECOND;
    long cost =
        reports.stream().mapToLong(it -> Math.max(REPORT_COST_BYTES_MIN, it.length())).sum();
    long suspectPause = Math.min(pause, cost * SECOND / SUSPECT_BYTES_READ_PER_SECOND);
    readDueNanos = nowNanos + Math.max(READ_PAUSE_NANOS, pause);
    suspectReadDueNanos = nowNanos + Math.max(READ_PAUSE_NANOS, suspectPause);
    Map<String, Activity> parsed = Activity.parseAll(reports);
    awaited =
        parsed.values().stream()
            .flatMap(report -> report.waits().stream())
            .map(Activity.Wait::name)
            .collect(Collectors.toSet());
    log.onReading(parsed, publishedId);
  }
}
