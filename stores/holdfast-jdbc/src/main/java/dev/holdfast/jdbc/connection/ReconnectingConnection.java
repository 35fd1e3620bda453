package dev.holdfast.jdbc.connection;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.NANOSECONDS;

import dev.holdfast.jdbc.table.Dialect;
import dev.holdfast.jdbc.table.SqlFunction;
import dev.holdfast.jdbc.table.Tables;
import dev.holdfast.spi.TimeSource;
import dev.holdfast.store.support.Blocking;
import dev.holdfast.store.support.Futures;
import dev.holdfast.store.support.SlowStart;
import java.sql.SQLException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * One connection, which is opened on demand and replaced after a failure. Confined to the thread of
 * its {@link Worker}, except where noted.
 */
public final class ReconnectingConnection {

  private static final long BACKOFF_NANOS_MIN = MILLISECONDS.toNanos(25);
  private static final long BACKOFF_NANOS_MAX = MILLISECONDS.toNanos(1000);
  private static final long ATTEMPT_POLL_NANOS = MILLISECONDS.toNanos(5);
  private static final long JITTER_NANOS = MILLISECONDS.toNanos(50);

  private final Connector connector;
  private final TimeSource time;
  private final SlowStart slowStart;
  private @Nullable Tables tables;
  private Duration networkTimeout = Duration.ZERO;
  private @Nullable CompletableFuture<Tables> attempt;
  private long attemptStartNanos;
  private long backoffNanos;
  private long retryNanos;
  private int generation;

  /** Whether the next connection must create or verify the tables. */
  private boolean tablesMissing;

  // Written by the worker's thread, and read by any.
  private volatile @Nullable DatabaseFailure lastFailure;
  private volatile boolean down;

  ReconnectingConnection(Connector connector) {
    this.connector = connector;
    time = connector.context().time();
    slowStart = connector.context().slowStart();
    retryNanos = time.nanos();
  }

  /**
   * Runs statements. They run once more on a new connection, and so must be safe to repeat, if a
   * table or key is missing, or if the server has closed or refuses an older connection. Its login
   * may be out of date.
   *
   * @param timeout bounds the wait for a connection, and for each response
   * @throws DatabaseFailure if they fail
   */
  public <T> T call(Duration timeout, SqlFunction<Tables, T> statements) {
    boolean reused = tables != null;
    boolean preparesTables = tablesMissing;
    Tables connected = tables == null ? connect(timeout) : tables;
    long startNanos = time.nanos();
    try {
      T result = run(connected, timeout, statements);
      backoffNanos = 0;
      return result;
    } catch (SQLException error) {
      if (Dialect.isContention(error)) {
        throw connector.failure(error);
      }
      disconnect();
      boolean inTime = time.nanos() - startNanos < timeout.toNanos() / 2;
      tablesMissing = DatabaseFailure.isMissingTableOrKey(error);
      DatabaseFailure failure = connector.failure(error);
      boolean newConnectionHelps =
          tablesMissing
              ? !preparesTables
              : reused && (DatabaseFailure.isClosedConnection(error) || failure.isRefusal());
      if (inTime && newConnectionHelps) {
        return call(timeout, statements);
      }
      if (reused && backoffNanos == 0) {
        // The first failure after a success. The lock client repeats the call.
        connector.replacement().begin();
      }
      throw recordFailure(failure);
    }
  }

  private <T> T run(Tables connected, Duration timeout, SqlFunction<Tables, T> statements)
      throws SQLException {
    if (!timeout.equals(networkTimeout)) {
      Connector.setTimeout(connected.sql().connection(), timeout);
      networkTimeout = timeout;
    }
    long startNanos = time.nanos();
    while (true) {
      try {
        return statements.apply(connected);
      } catch (SQLException error) {
        // PostgreSQL's lock timeout is short, to break deadlocks. The caller can wait longer.
        if (!"55P03".equals(error.getSQLState())
            || time.nanos() - startNanos >= timeout.toNanos() / 2) {
          throw error;
        }
      }
    }
  }

  /**
   * Starts a new {@linkplain #generation generation}, and drops the connection unless it leads to
   * the given server. A healthy connection is kept, because a server at its connection limit would
   * refuse a new one. If it is slow to answer, another is opened, and the first to answer is used.
   *
   * @param roundTripNanos how long the server took to answer on another connection
   */
  public void revalidate(String serverIdentity, long roundTripNanos) {
    generation++;
    Tables old = tables;
    if (old == null) {
      return;
    }
    networkTimeout = Duration.ZERO;
    CompletableFuture<Boolean> test = connector.leadsTo(old, serverIdentity);
    CompletableFuture<Boolean> keep = test.copy();
    try {
      Blocking.get(test, 2 * roundTripNanos + JITTER_NANOS, NANOSECONDS);
    } catch (TimeoutException | InterruptedException | ExecutionException late) {
      var _ = currentAttempt().thenRun(() -> keep.complete(false));
    }
    if (Blocking.join(keep)) {
      abandonAttempt();
      return;
    }
    tables = null;
    // Not during the test: MariaDB's driver would send KILL, possibly to another server.
    var _ = test.thenRun(() -> connector.abort(old.sql().connection()));
    // A full pool or server has room for the attempt only from now on.
    attemptStartNanos = time.nanos();
    if (attempt != null && attempt.isDone()) {
      if (attempt.isCompletedExceptionally()) {
        attempt = null;
      } else {
        connect(Duration.ZERO);
      }
    }
  }

  /** An attempt that outlasts this call's timeout continues, and a later call uses its result. */
  private Tables connect(Duration timeout) {
    if (lastFailure != null && time.nanos() - retryNanos < 0) {
      throw lastFailure;
    }
    CompletableFuture<Tables> pending = currentAttempt();
    Duration connectTimeout = connector.options().connectTimeout();
    long remainingNanos = remainingAttemptNanos();
    try {
      Tables connected = await(pending, Math.min(timeout.toNanos(), remainingNanos));
      attempt = null;
      tables = connected;
      tablesMissing = false;
      down = false;
      networkTimeout = Duration.ZERO;
      generation++;
      return connected;
    } catch (ExecutionException failed) {
      attempt = null;
      connector.replacement().fail();
      throw recordFailure((DatabaseFailure) Futures.cause(failed));
    } catch (TimeoutException | InterruptedException unfinished) {
      boolean abandon = remainingNanos <= timeout.toNanos();
      if (abandon) {
        abandonAttempt();
      }
      throw recordFailure(connector.noAnswer(abandon ? connectTimeout : timeout));
    }
  }

  /** Waits for an attempt. The timeout excludes a slow start. */
  private Tables await(CompletableFuture<Tables> pending, long timeoutNanos)
      throws InterruptedException, ExecutionException, TimeoutException {
    var _ = slowStart.await(pending.handle((opened, failure) -> true), timeoutNanos, time);
    return Blocking.get(pending, 0, NANOSECONDS);
  }

  private long remainingAttemptNanos() {
    long elapsedNanos = time.nanos() - attemptStartNanos - slowStart.nanosSince(attemptStartNanos);
    return connector.options().connectTimeout().toNanos() - elapsedNanos;
  }

  private CompletableFuture<Tables> currentAttempt() {
    if (attempt == null) {
      attempt = connector.connect(tablesMissing);
      attemptStartNanos = time.nanos();
    }
    return attempt;
  }

  /**
   * Replaces a failed connection in the background, even if no call needs it. Does not block.
   *
   * @return the nanoseconds until this should be called again
   */
  public long reconnect() {
    if (!down) {
      return Long.MAX_VALUE;
    }
    if (retryNanos - time.nanos() > 0) {
      return retryNanos - time.nanos();
    }
    Duration connectTimeout = connector.options().connectTimeout();
    if (currentAttempt().isDone() || remainingAttemptNanos() <= 0) {
      try {
        connect(connectTimeout);
      } catch (DatabaseFailure alreadyRecorded) {
        // The next attempt follows the backoff.
      }
    }
    return ATTEMPT_POLL_NANOS;
  }

  /** The first failure after a success causes no backoff: the server may just have restarted. */
  private DatabaseFailure recordFailure(DatabaseFailure failure) {
    lastFailure = failure;
    down = true;
    retryNanos = time.nanos() + (attempt == null ? backoffNanos : 0);
    backoffNanos = Math.min(BACKOFF_NANOS_MAX, Math.max(BACKOFF_NANOS_MIN, 2 * backoffNanos));
    return failure;
  }

  /** Returns why the connection is down, or null if it is not. May be called by any thread. */
  public @Nullable DatabaseFailure outage() {
    return down ? lastFailure : null;
  }

  /** Returns the latest failure of the connection. May be called by any thread. */
  public @Nullable DatabaseFailure lastFailure() {
    return lastFailure;
  }

  /**
   * Returns the latest failure if it is newer than {@code earlier}, a previous result of {@link
   * #lastFailure}; otherwise null. Calls that were already queued fail with it at once, instead of
   * each waiting for its own timeout.
   */
  @SuppressWarnings("ReferenceEquality") // Each failure is a new instance.
  public @Nullable DatabaseFailure failureSince(@Nullable DatabaseFailure earlier) {
    return lastFailure == earlier ? null : lastFailure;
  }

  /**
   * Returns a number that increases with each new or revalidated connection. Data that was read in
   * an earlier generation may have been lost in a failover.
   */
  public int generation() {
    return generation;
  }

  /** Drops the connection; the next call opens another. */
  private void disconnect() {
    if (tables != null) {
      connector.abort(tables.sql().connection());
      tables = null;
    }
  }

  void close() {
    abandonAttempt();
    if (tables != null) {
      connector.close(tables.sql().connection());
      tables = null;
    }
  }

  private void abandonAttempt() {
    if (attempt != null) {
      var _ = attempt.thenAccept(late -> connector.abort(late.sql().connection()));
      attempt = null;
    }
  }
}
