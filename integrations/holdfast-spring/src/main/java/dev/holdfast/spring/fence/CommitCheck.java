package dev.holdfast.spring.fence;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.function.Predicate;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * The strategy for verifying the fencing tokens of a {@code @Locked(fenced = true)} call in a
 * database. {@link ConnectionFence} calls these methods on the application's thread and connection,
 * and checks the leases itself. To reject a call, an implementation throws the exception that
 * {@link FencedCall#reject} returns.
 */
interface CommitCheck {

  /** What a fenced call may do on a connection. */
  enum Access {
    /** Read and write. */
    WRITABLE,
    /** Read only: the server accepts no writes, and has caught up with its primary. */
    REPLICA,
    /** Read only: the server has caught up. It accepts writes, but may still be a replica. */
    READ_ONLY,
    /** Read only: no fenced call can write to this database, so it needs no fencing. */
    UNGUARDED
  }

  /**
   * How a call is fenced on a connection.
   *
   * @param lockRows the SQL store's rows for the call's locks, if they are in this database
   * @param usesGuardTable whether commits also check the guard table, which stores each lock's
   *     highest token
   */
  record Plan(Access access, List<LockRow> lockRows, boolean usesGuardTable) {

    static Plan guardTableOnly(Access access) {
      return new Plan(access, List.of(), true);
    }
  }

  /**
   * The first use of a connection in a call.
   *
   * @param readOnly whether the application has set the connection's read-only flag
   * @param routedBy the lazy data source (one that picks its database at the first statement) that
   *     chose this connection for a read-only transaction, if any. The connection may then lead to
   *     a replica, which must not be written to even if it accepts writes
   * @param isWrite whether the pending statement is classified as a write
   */
  record FirstUse(
      Connection connection,
      DataSource source,
      boolean readOnly,
      @Nullable DataSource routedBy,
      boolean isWrite) {

    boolean isRouted() {
      return routedBy != null;
    }
  }

  /**
   * The tokens that earlier calls in the same transaction have already recorded. Recording them
   * again would make a loop over many locks quadratic.
   *
   * @param callCount the number of calls that {@code plan} covers, from the start of the call chain
   */
  record Recorded(int callCount, Plan plan) {
    static final Recorded NOTHING = new Recorded(0, Plan.guardTableOnly(Access.WRITABLE));

    /** How many calls, from the start of the chain, have their tokens in the guard table. */
    int callsInGuardTable() {
      return plan.usesGuardTable() ? callCount : 0;
    }
  }

  /** Called before a lazy data source chooses the database for a read-only transaction. */
  void beforeRouting(FencedCall call, DataSource source) throws SQLException;

  /**
   * Records the tokens, so that earlier holders can no longer commit. The connection has no open
   * transaction before or after this call.
   */
  Plan recordTokens(FencedCall call, FirstUse use) throws SQLException;

  /**
   * Like {@link #recordTokens}, but inside an open transaction. Used if the call has joined that
   * transaction, or the transaction has switched to another schema. The result replaces the plan of
   * {@code earlier}, and may reuse its list of rows.
   */
  Plan recordTokensInTransaction(FencedCall call, Connection connection, Recorded earlier)
      throws SQLException;

  /**
   * Verifies the tokens, and blocks later holders until the transaction ends.
   *
   * @param skipRowUpdate selects the calls whose guard rows must be locked but not updated, because
   *     this transaction may be read-only, or the update would make another transaction of the call
   *     fail
   */
  void beforeCommit(
      FencedCall call, Connection connection, Plan plan, Predicate<FencedCall> skipRowUpdate)
      throws SQLException;
}
