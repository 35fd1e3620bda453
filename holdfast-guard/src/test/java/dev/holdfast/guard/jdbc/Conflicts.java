package dev.holdfast.guard.jdbc;

import java.sql.SQLException;
import java.util.List;

/** Recognizes the errors after which a transaction should be retried. */
public final class Conflicts {

  /** H2's SQLStates outside class 40: concurrent update and lock timeout. */
  private static final List<String> H2_STATES = List.of("90131", "HYT00");

  private Conflicts() {}

  public static boolean isConflict(SQLException e) {
    String state = e.getSQLState();
    return state != null && (state.startsWith("40") || H2_STATES.contains(state));
  }
}
