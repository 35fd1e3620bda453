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
 * Prevents a {@code @Locked(fenced = true)} call from reading database replica data that predates
 * its lock. The fencing token is recorded on the primary after every earlier holder's commit, so a
 * replica that has the token has those commits too. Runs on the calling thread.
 */
final class Replicas {

  /** JDBC work with an argument. */
  @FunctionalInterface
  interface SqlConsumer<T> {
    void accept(T argument) throws SQLException;
  }

  // The pause between polls doubles from 1 ms. When it reaches this value, the token may be
  // recorded again on other primaries.
  private static final long RECORD_AGAIN_AT_PAUSE_MILLIS = 16;
  private static final long MAX_POLL_MILLIS = 50;

  private Replicas() {}

  /**
   * Records the tokens through a writable connection, unless the call appears to have recorded them
   * already.
   */
  static void recordIfNeeded(GuardTable table, FencedCall call, DataSource source)
      throws SQLException {
    if (needsPrimary(call, call.recordedRow != null)) {
      recordTokensOnPrimary(table, call, source);
    }
  }

  /**
   * Whether the call must connect to the primary before it reads from a replica.
   *
   * @param fencedOnPrimary whether the call has already recorded its tokens, or found its lock
   *     rows, on some primary
   */
  static boolean needsPrimary(FencedCall call, boolean fencedOnPrimary) {
    // Avoid a second connection to the primary, which could deadlock the pool. With several
    // primaries, the token may have gone to the wrong one. An exclusive holder notices that when
    // its token does not reach the replica; a read-lock holder cannot, so it always records again.
    boolean hasPrimaryConnection =
        fencedOnPrimary && call.connections.stream().anyMatch(it -> it.checks.isWritable());
    return !hasPrimaryConnection || (!call.exclusive && hasSeveralPrimaries(call));
  }

  private static boolean hasSeveralPrimaries(FencedCall call) {
    List<DataSource> sources = call.setup.sources();
    return sources.size() > 1 || sources.stream().anyMatch(DataSourceProxy::isRoutingDataSource);
  }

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

  /** Runs work on a new connection to the writable side of a data source. */
  static void onPrimary(DataSource source, SqlConsumer<Connection> work) throws SQLException {
    // Clear the read-only flag, because routing data sources commonly use it to choose a replica.
    boolean readOnly = TransactionSynchronizationManager.isCurrentTransactionReadOnly();
    TransactionSynchronizationManager.setCurrentTransactionReadOnly(false);
    try (Connection connection = source.getConnection()) {
      work.accept(connection);
    } finally {
      TransactionSynchronizationManager.setCurrentTransactionReadOnly(readOnly);
    }
  }

  /** Returns once the replica shows what the call has recorded on the primary. */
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
      // So far the call has used only a primary without a guard table. This replica has the
      // table, so it follows another primary.
      recordTokensOnPrimary(table, call, use.routedBy());
    }
    if (call.recordedRow == null) {
      throw call.rejectAsUnfenceable(
          "it reads from a database where it cannot write the guard table, and no transaction"
              + " manager leads to one where it can. Grant INSERT and UPDATE on the table, or make"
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
            // The call may have recorded its token on a primary that does not feed this replica.
            DataSource router = use.routedBy();
            for (DataSource primary :
                router == null ? candidatePrimaries(call, use) : List.of(router)) {
              recordTokensOnPrimary(table, call, primary);
            }
          }
        },
        "the read replica has not caught up with the primary, so it could return data that is"
            + " older than the lock");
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

  private static Row poll(FirstUse use, FencedCall.SqlCallable<Row> readRow) throws SQLException {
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
   * An exclusive holder waits for its own token. A read-lock holder stores no token, so it waits
   * until the replica's row has the primary's token and {@code checks} counter, which each writer's
   * commit increments.
   */
  private static boolean hasCaughtUp(FencedCall call, Row replica) {
    Row primary = call.recordedRow;
    return call.exclusive
        ? replica.token() == call.lease.fencingToken()
        : primary != null
            && replica.token() >= primary.token()
            && replica.checks() >= primary.checks();
  }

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
