package dev.holdfast.zookeeper.client;

import dev.holdfast.spi.StoreContext;
import dev.holdfast.zookeeper.connection.SessionHandle;
import java.time.Duration;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.zookeeper.KeeperException.Code;

/**
 * Times out requests with one periodic check, because a timer per request would wake the timer
 * thread each time. ZooKeeper replies in order. As long as replies keep arriving, an overdue
 * request is merely waiting behind a backlog, so it does not time out. Thread-safe.
 */
final class Deadlines {
  private static final long PERIOD_NANOS = Duration.ofMillis(50).toNanos();

  private record Pending(String path, long sentNanos, long deadlineNanos, boolean needsTest) {}

  private final StoreContext context;

  @SuppressWarnings("UndefinedEquals") // A CompletableFuture equals only itself.
  private final Map<CompletableFuture<?>, Pending> pending = new ConcurrentHashMap<>();

  private final AtomicBoolean scheduled = new AtomicBoolean();
  private final long timeoutNanos;
  private final long idleTimeoutNanos;
  private final SessionHandle handle;
  private volatile long lastActivityNanos;

  // Written by the timer thread.
  private volatile long nextLateReportNanos;

  // Written by the thread that starts a renewal.
  private volatile OptionalLong untestedDeadline = OptionalLong.empty();

  /**
   * Creates a tracker. An overdue request times out only once no reply or watch event has arrived
   * for {@code idleTimeout}.
   */
  Deadlines(StoreContext context, Duration timeout, Duration idleTimeout, SessionHandle handle) {
    this.handle = handle;
    this.context = context;
    this.timeoutNanos = timeout.toNanos();
    this.idleTimeoutNanos = idleTimeout.toNanos();
    this.lastActivityNanos = context.time().nanos() - idleTimeoutNanos;
    this.nextLateReportNanos = lastActivityNanos;
  }

  void recordActivity() {
    handle.onActivity();
    lastActivityNanos = context.time().nanos();
  }

  void skipTestFor(long deadlineNanos) {
    untestedDeadline = OptionalLong.of(deadlineNanos);
  }

  void add(CompletableFuture<?> reply, String path, long deadlineNanos) {
    OptionalLong untested = untestedDeadline;
    boolean needsTest = untested.isEmpty() || untested.getAsLong() != deadlineNanos;
    pending.put(reply, new Pending(path, context.time().nanos(), deadlineNanos, needsTest));
    schedule();
  }

  @SuppressWarnings("CollectionUndefinedEquality") // Identity is intended.
  void remove(CompletableFuture<?> reply) {
    pending.remove(reply);
  }

  /** Whether a deadline has passed. A slow start postpones it. */
  boolean isOverdue(long deadlineNanos) {
    long lateNanos = context.time().nanos() - deadlineNanos;
    return lateNanos >= 0
        && lateNanos >= context.slowStart().nanosSince(deadlineNanos - timeoutNanos);
  }

  private void schedule() {
    if (scheduled.compareAndSet(false, true)) {
      var _ = context.scheduler().schedule(this::check, PERIOD_NANOS);
    }
  }

  private void check() {
    scheduled.set(false);
    long now = context.time().nanos();
    long lateNanos = idleTimeoutNanos / 2;
    if (now - nextLateReportNanos >= 0
        && now - lastActivityNanos >= lateNanos
        && pending.values().stream()
            .anyMatch(call ->
                call.needsTest()
                    && now - call.sentNanos() >= lateNanos
                    && call.deadlineNanos() - now <= lateNanos)) {
      // Each report causes a write, and a slow server is late all the time.
      nextLateReportNanos = now + handle.sessionTimeout().toNanos();
      handle.onLate();
    }
    if (now - lastActivityNanos >= idleTimeoutNanos) {
      pending.forEach((reply, call) -> {
        if (isOverdue(call.deadlineNanos())) {
          remove(reply);
          handle.onUnanswered(call.sentNanos(), call.needsTest());
          reply.completeExceptionally(new CallException(Code.OPERATIONTIMEOUT, call.path()));
        }
      });
    }
    if (!pending.isEmpty()) {
      schedule();
    }
  }
}
