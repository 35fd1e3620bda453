package dev.holdfast.guard.fence.call;

import dev.holdfast.guard.fence.statement.Execution;
import dev.holdfast.sql.SqlDialect;
import java.sql.SQLException;
import java.sql.SQLNonTransientConnectionException;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Explains a session that the idle timeout has ended. Drivers report only a lost connection, and
 * Spring replaces even that with the failure of its rollback. Used for one transaction, on its
 * thread.
 */
final class IdleWatch {

  private boolean started;
  private long lastAnswerNanos;

  /** Runs a step of the call's transaction, whose idle timeout is zero if it has none. */
  @Nullable Object run(FencedCall call, Duration timeout, Execution step) throws SQLException {
    boolean overdue =
        started && !timeout.isZero() && call.ageNanos() - lastAnswerNanos >= timeout.toNanos();
    try {
      return step.run();
    } catch (SQLException error) {
      if (overdue && isSessionEnded(error) && call.holdsLeases()) {
        throw call.rejectAsIdle(timeout, error);
      }
      throw error;
    } finally {
      started = true;
      lastAnswerNanos = call.ageNanos();
    }
  }

  private static boolean isSessionEnded(SQLException error) {
    return SqlDialect.hasState(error, "08")
        || SqlDialect.hasState(error, "25P03")
        || error instanceof SQLNonTransientConnectionException;
  }
}
