package dev.holdfast.verification.compat;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.Lease;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.function.Consumer;

/** An application that increments a balance with a fenced read and write, under a lock. */
public interface Depositor extends AutoCloseable {

  // The steps at which a deposit can be paused. They are strings because each version loads its own
  // copy of an enum.
  String LOCKED = "locked";
  String READ = "read";

  /** Adds 1 to the account that has the lock's name. Calls {@code onStep} at each step. */
  void deposit(String account, Consumer<String> onStep) throws Exception;

  @Override
  void close();

  /** Checks that the holder still trusts its lease, so that only the database can reject it. */
  static void reach(String step, Consumer<String> onStep, Lease lease) {
    onStep.accept(step);
    assertThat(lease.isHeld()).as("the lease seems to be held after the step %s", step).isTrue();
  }

  /** Loses an update unless it is fenced. */
  static void increment(Connection connection, Lease lease, Consumer<String> onStep)
      throws SQLException {
    long balance = balance(connection, lease.name());
    reach(READ, onStep, lease);
    try (PreparedStatement update =
        connection.prepareStatement("UPDATE account SET balance = ? WHERE id = ?")) {
      update.setLong(1, balance + 1);
      update.setString(2, lease.name());
      update.executeUpdate();
    }
  }

  static long balance(Connection connection, String account) throws SQLException {
    try (PreparedStatement query =
        connection.prepareStatement("SELECT balance FROM account WHERE id = ?")) {
      query.setString(1, account);
      try (ResultSet row = query.executeQuery()) {
        row.next();
        return row.getLong(1);
      }
    }
  }
}
