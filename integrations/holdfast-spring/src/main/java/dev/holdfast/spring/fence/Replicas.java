package dev.holdfast.spring.fence;

import dev.holdfast.spring.fence.CommitCheck.FirstUse;
import dev.holdfast.spring.fence.GuardTable.Row;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Prevents a {@code @Locked(fenced = true)} call from reading stale data from a database replica.
 * Runs on the calling thread.
 *
 * <p>The call first records its fencing token in the {@linkplain GuardTable guard table} on the
 * primary, and then waits until the replica shows that token. The token is recorded after all
 * commits of earlier lock holders, so a replica that has the token has those commits too.
 */
final class Replicas {

  /** JDBC work with an argument. */
  @FunctionalInterface
  interface SqlConsumer<T> {
    void accept(T argument) throws SQLException;
  }

  // The pause between polls of a replica starts at 1 ms and doubles. If the replica still lacks the
  // token when the pause reaches this value, awaitCatchUp suspects that the token went to the wrong
  // primary, and records it again.
  private static final long RECORD_AGAIN_AT_PAUSE_MILLIS = 16;
  private static final long MAX_POLL_MILLIS = 50;

  static final String LAG_MESSAGE =
      "the read replica has not caught up with the primary, so it could return data that is older"
          + " than the lock";

  private Replicas() {}

  /**
   * Records the call's tokens on the data source's primary, if {@link #needsPrimary} says that this
   * is necessary.
   */
  static void recordIfNeeded(GuardTable table, FencedCall call, DataSource source)
      throws SQLException {
    if (needsPrimary(call, call.recordedRow != null)) {
      recordTokensOnPrimary(table, call, source);
    }
  }

  /**
   * Whether the call must open a new connection to the primary before it reads from a replica.
   *
   * @param fencedOnPrimary whether the call has already prepared a primary for fencing: it has
   *     either recorded its tokens there, or found that its {@linkplain LockRow lock rows} are
   *     there and no guard table is needed
   */
  static boolean needsPrimary(FencedCall call, boolean fencedOnPrimary) {
    // If the call is already connected to a primary, do not open a second connection, which could
    // deadlock the pool. With several primaries, however, that connection may be to one that does
    // not feed this replica. An exclusive holder detects this later, when its token does not reach
    // the replica. A read-lock holder stores no token and cannot detect it, so with several
    // primaries it always opens a new connection.
    boolean hasPrimaryConnection =
        fencedOnPrimary && call.connections.stream().anyMatch(it -> it.checks.isWritable());
    return !hasPrimaryConnection || (!call.exclusive && hasSeveralPrimaries(call));
  }

  private static boolean hasSeveralPrimaries(FencedCall call) {
    List<DataSource> sources = call.setup.sources();
    return sources.size() > 1 || sources.stream().anyMatch(DataSourceProxy::isRoutingDataSource);
  }

  /**
   * Returns the data sources that may be the replica's primary: the default target of each
   * transaction manager's data source, except for the replica itself.
   */
  private static List<DataSource> candidatePrimaries(FencedCall call, FirstUse use) {
    List<DataSource> primaries = new ArrayList<>();
    for (DataSource source : call.setup.sources()) {
      DataSource primary = defaultTarget(source);
      if (primary != null && primary != use.source()) {
        primaries.add(primary);
      }
    }
    return primaries;
  }

  private static void recordTokensOnPrimary(GuardTable table, FencedCall call, DataSource source)
      throws SQLException {
    onPrimary(source, connection -> table.recordIfWritable(call, connection, source));
  }

  /** Runs work on a new connection to a data source's primary. */
  static void onPrimary(DataSource source, SqlConsumer<Connection> work) throws SQLException {
    // Clear the thread's read-only flag meanwhile, because routing data sources commonly use it to
    // choose a replica.
    boolean readOnly = TransactionSynchronizationManager.isCurrentTransactionReadOnly();
    TransactionSynchronizationManager.setCurrentTransactionReadOnly(false);
    try (Connection connection = source.getConnection()) {
      work.accept(connection);
    } finally {
      TransactionSynchronizationManager.setCurrentTransactionReadOnly(readOnly);
    }
  }

  /**
   * Waits until the replica shows what the call has recorded on the primary. Records the tokens
   * there first if necessary. Rejects the call if no primary is found, or if the wait times out.
   */
  static void awaitCatchUp(
      GuardTable table,
      FencedCall call,
      FirstUse use,
      Row initialRow,
      FencedCall.SqlCallable<Row> readRow)
      throws SQLException {
    if (hasCaughtUp(call, initialRow)) {
      return;
    }
    if (!use.isRouted() || call.recordedRow == null) {
      for (DataSource primary : candidatePrimaries(call, use)) {
        recordIfNeeded(table, call, primary);
      }
    }
    if (call.recordedRow == null && call.lockRowsSuffice && use.routedBy() != null) {
      // The call has recorded no token, because the primary that it has used so far has no guard
      // table. This replica does have one, so it must follow a different primary. Record the token
      // there, through the data source that chose this replica.
      recordTokensOnPrimary(table, call, use.routedBy());
    }
    if (call.recordedRow == null) {
      throw call.rejectAsUnfenceable(
          "it reads from a database where it cannot write the guard table, and no transaction"
              + " manager's data source can write it either. Grant INSERT and UPDATE on the table, or make"
              + " the primary the default target of the router",
          null);
    }
    await(
        call,
        () -> hasCaughtUp(call, poll(use, readRow)),
        pause -> {
          if (pause == RECORD_AGAIN_AT_PAUSE_MILLIS
              && call.exclusive
              && hasSeveralPrimaries(call)) {
            // The token has not arrived, so it may have gone to a primary that does not feed this
            // replica. Record it again through the data source that chose the replica or, if there
            // is none, on every candidate primary.
            DataSource router = use.routedBy();
            for (DataSource primary :
                router == null ? candidatePrimaries(call, use) : List.of(router)) {
              recordTokensOnPrimary(table, call, primary);
            }
          }
        },
        LAG_MESSAGE);
  }

  /**
   * Polls a replica until it has caught up, or rejects the call.
   *
   * @param afterPause receives the length of each pause in milliseconds
   */
  static void await(
      FencedCall call,
      FencedCall.SqlCallable<Boolean> hasCaughtUp,
      SqlConsumer<Long> afterPause,
      String timeoutReason)
      throws SQLException {
    long start = System.nanoTime();
    for (long pause = 1; !hasCaughtUp.run(); ) {
      if (System.nanoTime() - start >= call.maxWait.toNanos()) {
        throw call.rejectAsTimedOut(timeoutReason);
      }
      try {
        Thread.sleep(pause);
      } catch (InterruptedException interrupted) {
        Thread.currentThread().interrupt();
        throw call.rejectAsTimedOut("it was interrupted while it waited for the read replica");
      }
      afterPause.accept(pause);
      pause = Math.min(2 * pause, MAX_POLL_MILLIS);
      call.requireLeases();
    }
  }

  static Row poll(FirstUse use, FencedCall.SqlCallable<Row> readRow) throws SQLException {
    try {
      return readRow.run();
    } catch (SQLException error) {
      if (Objects.requireNonNull(SqlDialect.of(use.connection())).isMissingTable(error)) {
        return new Row(0, 0, true);
      }
      throw error;
    }
  }

  /**
   * Whether the replica has the commits of all earlier holders. For an exclusive holder, it does
   * once its row shows that holder's own token. A read-lock holder stores no token, so it compares
   * the replica's row with the primary's. Both the token and the {@code checks} counter, which each
   * writer's commit increments, must have reached the primary's values.
   */
  static boolean hasCaughtUp(FencedCall call, Row replica) {
    Row primary = call.recordedRow;
    return call.exclusive
        ? replica.token() == call.lease.fencingToken()
        : primary != null
            && replica.token() >= primary.token()
            && replica.checks() >= primary.checks();
  }

  /**
   * Unwraps a data source, following each router to its default target. Returns null if a router
   * has no default target.
   */
  private static @Nullable DataSource defaultTarget(@Nullable DataSource source) {
    if (source instanceof DelegatingDataSource wrapper) {
      return defaultTarget(wrapper.getTargetDataSource());
    }
    if (source instanceof AbstractRoutingDataSource router) {
      return defaultTarget(router.getResolvedDefaultDataSource());
    }
    return source instanceof FencedDataSource fenced ? fenced.unfenced() : source;
  }
}
