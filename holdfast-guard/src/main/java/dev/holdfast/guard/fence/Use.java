package dev.holdfast.guard.fence;

import java.sql.SQLException;
import org.jspecify.annotations.Nullable;

/**
 * How the application is about to use a connection.
 *
 * @param readOnly whether the application, rather than the pool, has set the read-only flag
 * @param routed whether a router has chosen the connection for reading. It may then lead to a
 *     replica, which must not be written to even if it accepts writes
 * @param isWrite whether the pending statement is a write
 * @param primaries null if the connection only serves to record tokens, and will not be read from
 */
public record Use(
    boolean readOnly, boolean routed, boolean isWrite, @Nullable Primaries primaries) {

  /** Records the tokens if the connection leads to a primary. */
  public static final Use RECORD_ONLY = new Use(false, false, false, null);

  /** Records the tokens through other connections, for a connection that cannot. */
  public interface Primaries {

    /** Records them on the servers that this connection's server may follow. */
    void record() throws SQLException;

    /** Called once if the tokens do not arrive: they may have gone to another primary. */
    void recordAgain() throws SQLException;
  }
}
