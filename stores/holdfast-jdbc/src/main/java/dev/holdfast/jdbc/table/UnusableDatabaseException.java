package dev.holdfast.jdbc.table;

import java.sql.SQLException;

/** The database responds, but cannot hold locks safely. The message is a lower-case clause. */
public final class UnusableDatabaseException extends SQLException {

  private static final long serialVersionUID = 1L;

  /** The SQLState of a write to a read-only server. */
  public static final String READ_ONLY = "25006";

  public UnusableDatabaseException(String reason) {
    super(reason);
  }

  private UnusableDatabaseException(String reason, String state) {
    super(reason, state);
  }

  static UnusableDatabaseException replica() {
    return new UnusableDatabaseException(
        "it is a replica or read-only; connect to the primary, and send no reads to replicas",
        READ_ONLY);
  }
}
