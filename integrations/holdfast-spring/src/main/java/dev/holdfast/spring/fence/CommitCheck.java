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
    /** The call may only read. The server accepts no writes, and has caught up with its primary. */
    REPLICA,
    /**
     * The call may only read. The server has caught up with the primary. It accepts writes, but may
     * be a replica nonetheless.
     */
    READ_ONLY,
    /**
     * The call may only read. No fenced call can write to this database, so reads from it need no
     * fencing.
     */
    UNGUARDED
  }

  /**
   * How a call is fenced on a connection.
   *
   * @param lockRows the {@linkplain LockRow rows in which the SQL store keeps the call's locks}, if
   *     they are in this database
   * @param usesGuardTable whether commits also check the {@linkplain GuardTable guard table}, which
   *     stores each lock's highest token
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
   * The tokens that earlier calls in the same transaction have already recorded. They are not
   * recorded again, because a loop over many locks would then take quadratic time.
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
   * Records the call's tokens in the database, so that earlier lock holders can no longer commit.
   * The connection has no open transaction before or after this call.
   */
  Plan recordTokens(FencedCall call, FirstUse use) throws SQLException;

  /**
   * Whether the server that answers on this connection shows the tokens or grants of the plan, and
   * so has the commits of all earlier holders. Requires auto-commit.
   */
  boolean isVisible(FencedCall call, FirstUse use, Plan plan) throws SQLException;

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
   * @param skipRowUpdate selects the calls whose rows in the guard table must be locked but not
   *     updated. That applies if this transaction may be read-only, or if an update would cause a
   *     serialization failure in another open transaction under the same lock
   */
  void beforeCommit(
      FencedCall call, Connection connection, Plan plan, Predicate<FencedCall> skipRowUpdate)
      throws SQLException;
}
