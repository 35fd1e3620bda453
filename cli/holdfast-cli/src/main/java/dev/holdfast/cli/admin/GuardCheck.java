package dev.holdfast.cli.admin;

import dev.holdfast.HoldfastException;
import dev.holdfast.LockClient;
import dev.holdfast.StoreFinding;
import dev.holdfast.StoreFinding.Status;
import dev.holdfast.cli.report.Printable;
import dev.holdfast.jdbc.admin.GuardBlockers;
import dev.holdfast.jdbc.connection.DriverSource;
import dev.holdfast.jdbc.connection.JdbcOptions;
import dev.holdfast.spi.StoreAddress;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/**
 * Compares a store's tokens with those that a guard table has accepted, and names the transactions
 * that keep its rows locked. Writes nothing.
 */
public final class GuardCheck {

  private static final String NAME = "[A-Za-z_][A-Za-z0-9_$]*";
  private static final int QUERY_SECONDS = 30;
  private static final String NOT_COMPARED = "The store's tokens may be behind the guard's";

  private final StoreAddress database;
  private final DriverSource source;
  private final String table;

  /** Throws {@link IllegalArgumentException} if an argument is invalid. */
  public GuardCheck(StoreAddress database, String table) {
    if (!database.scheme().matches("postgres(ql)?|mariadb|mysql")) {
      throw new IllegalArgumentException(
          "--guard must be the address of a PostgreSQL, MariaDB or MySQL database");
    }
    if (!table.matches(NAME + "(\\." + NAME + "){0,2}")) {
      throw new IllegalArgumentException(
          "--guard-table must be an unquoted name, such as shop.holdfast_guard");
    }
    this.database = database;
    this.source = new DriverSource(new JdbcOptions(database), "doctor");
    this.table = table;
  }

  StoreFinding run(LockClient client, boolean embedded) {
    long accepted;
    long issued;
    try {
      String repair = keyRepair();
      if (!repair.isEmpty()) {
        return finding(
            Status.FAILED, table + " has no primary key", "Guarded writes fail", "Run: " + repair);
      }
      // The table comes first: a token that it accepts later could exceed the store's answer.
      accepted = highestAccepted();
      issued = client.highestToken();
    } catch (SQLException | IllegalArgumentException error) {
      String reason = Objects.toString(error.getMessage(), "").lines().findFirst().orElse("");
      return finding(
          Status.FAILED,
          "cannot read " + table + ": " + reason,
          NOT_COMPARED,
          "Correct --guard or --guard-table; the user needs SELECT on the table");
    } catch (HoldfastException error) {
      return finding(
          Status.UNKNOWN,
          String.valueOf(error.getMessage()),
          NOT_COMPARED,
          "Check that the token of a new lease exceeds the highest one in " + table);
    }
    String detail =
        "%s has accepted %s, and the store is at %d"
            .formatted(table, accepted == 0 ? "no token" : "tokens up to " + accepted, issued);
    long target = RaiseTask.clockOf(client).raiseTarget(Math.max(accepted, issued));
    if (accepted <= issued) {
      // The table cannot show that the store has forgotten tokens that were never used.
      return checkBlockers(detail + "; after a restore, raise it above " + target);
    }
    return finding(
        Status.FAILED,
        detail,
        "The store's tokens are behind, so the guard rejects writes under valid leases",
        "Make sure that no writer uses another lock store, then run this, with the store's login if"
            + " it needs one: holdfast tokens raise"
            + (embedded ? "" : " --url " + Printable.shellQuoted(client.location()))
            + " --above "
            + target);
  }

  private StoreFinding checkBlockers(String tokens) {
    try (Connection connection = source.open(null)) {
      connection.setNetworkTimeout(Runnable::run, QUERY_SECONDS * 1_000);
      GuardBlockers blockers = GuardBlockers.of(connection, table);
      List<String> locks = new ArrayList<>(blockers.sample());
      if (!locks.isEmpty()) {
        Thread.sleep(GuardBlockers.INTERVAL.toMillis());
        locks.retainAll(blockers.sample());
      }
      if (locks.isEmpty()) {
        return finding(Status.OK, tokens, "", "");
      }
      GuardBlockers.Report report = blockers.describe(locks);
      String detail = report.text() + "; " + tokens;
      return report.harmless()
          ? finding(Status.OK, "no transaction waits, but " + detail, "", "")
          : finding(
              Status.WARNING,
              detail,
              "The next holder of the lock blocks in its guard check until that transaction ends",
              "If the transaction hangs, end its process, or its connection with "
                  + (database.scheme().startsWith("postgres") ? "pg_terminate_backend" : "KILL"));
    } catch (SQLException error) {
      // Not UNKNOWN, which fails --strict: any table with a token column can be compared.
      String reason = "locked rows were not checked (SQLState " + error.getSQLState() + "); ";
      return finding(Status.OK, reason + tokens, "", "");
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      return finding(Status.OK, "locked rows were not checked; " + tokens, "", "");
    }
  }

  private long highestAccepted() throws SQLException {
    try (Connection connection = source.open(null);
        Statement statement = connection.createStatement()) {
      connection.setNetworkTimeout(Runnable::run, 2 * QUERY_SECONDS * 1_000);
      statement.setQueryTimeout(QUERY_SECONDS);
      try (ResultSet highest = statement.executeQuery("SELECT MAX(token) FROM " + table)) {
        return highest.next() ? highest.getLong(1) : 0;
      }
    }
  }

  private String keyRepair() throws SQLException {
    try (Connection connection = source.open(null)) {
      connection.setNetworkTimeout(Runnable::run, QUERY_SECONDS * 1_000);
      return GuardKey.repair(connection, table).orElse("");
    }
  }

  private StoreFinding finding(Status status, String detail, String consequence, String remedy) {
    return new StoreFinding(
        "guard", database.withoutSecrets(), status, detail, consequence, remedy);
  }
}
