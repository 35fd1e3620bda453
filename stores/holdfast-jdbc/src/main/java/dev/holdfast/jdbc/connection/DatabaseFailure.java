package dev.holdfast.jdbc.connection;

import dev.holdfast.HoldfastException;
import dev.holdfast.StoreRefusedException;
import dev.holdfast.StoreUnavailableException;
import dev.holdfast.jdbc.state.RefusedChangeException;
import dev.holdfast.jdbc.table.UnusableDatabaseException;
import dev.holdfast.spi.DurationText;
import dev.holdfast.sql.SqlDialect;
import dev.holdfast.store.support.ResourceBlockedException;
import java.net.SocketTimeoutException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A failed database call, described without secrets. Many callers can share one instance. */
public final class DatabaseFailure extends RuntimeException {

  private static final long serialVersionUID = 1L;

  // SQLState classes that need intervention: unsupported feature, invalid data, constraint, login,
  // database, schema, and syntax or privileges.
  private static final Set<String> REFUSAL_CLASSES =
      Set.of("0A", "22", "23", "28", "3D", "3F", "42");
  // PostgreSQL: full disk, and a login without a password.
  private static final Set<String> REFUSAL_STATES = Set.of("53100", "08004");
  // MariaDB and MySQL: full disk, full table, rejected host, and statement-based binary log.
  private static final Set<Integer> REFUSAL_CODES = Set.of(1021, 1114, 1130, 1665);
  // MariaDB and MySQL report the first two connection limits in the class of syntax errors.
  private static final Set<Integer> TOO_MANY_CONNECTIONS_CODES = Set.of(1203, 1226, 1040);
  // MariaDB: killed connection. MySQL: idle timeout.
  private static final Set<Integer> CLOSED_CODES = Set.of(1927, 4031);
  private static final Set<Integer> READ_ONLY_CODES = Set.of(1290, 1836);
  // PostgreSQL, then MariaDB and MySQL.
  private static final Set<String> MISSING_TABLE_STATES = Set.of("42P01", "42S02");
  private static final Pattern JDBC_URL = Pattern.compile("jdbc:\\S+");
  private static final int CAUSES_MAX = 8;

  private final boolean refused;

  /**
   * Creates a failure.
   *
   * @param problem the text that follows the database's name in the message, such as "is
   *     unavailable: …"
   * @param refused whether nothing was changed and retrying does not help
   */
  private DatabaseFailure(String problem, boolean refused, @Nullable Throwable cause) {
    super(problem, cause, false, false);
    this.refused = refused;
  }

  public static DatabaseFailure unavailable(String reason) {
    return new DatabaseFailure("is unavailable: " + reason, false, null);
  }

  /** A failure that concerns only one row. */
  public static DatabaseFailure blocked(String reason) {
    return new DatabaseFailure(
        "is unavailable: " + reason, false, new ResourceBlockedException(reason));
  }

  static DatabaseFailure noAnswer(Duration waited) {
    return new DatabaseFailure(
        "can't be reached: no answer in %s; check the address, and the network"
            .formatted(DurationText.of(waited)),
        false,
        null);
  }

  /** A data source is silent: its pool may be exhausted, or its database may not respond. */
  static DatabaseFailure noConnectionSupplied(Duration waited, boolean wasUsable) {
    String problem =
        wasUsable
            ? "is unavailable: the DataSource supplied no further connection in "
            : "can't be reached: the DataSource supplied no connection in ";
    return new DatabaseFailure(
        problem + DurationText.of(waited) + ConnectionAdvice.SILENT_DATA_SOURCE, false, null);
  }

  /**
   * Classifies an error of the driver.
   *
   * @param wasUsable whether this client has used the database before. A read-only server is then
   *     treated as a failover in progress.
   */
  static DatabaseFailure of(SQLException error, boolean wasUsable) {
    String state = String.valueOf(error.getSQLState());
    int code = error.getErrorCode();
    String text = ConnectionAdvice.append(describe(error), error, causes(error).toList());
    Throwable cause = containsJdbcUrl(error) ? null : error;
    if (state.equals(UnusableDatabaseException.READ_ONLY) || READ_ONLY_CODES.contains(code)) {
      return new DatabaseFailure("cannot hold locks: " + text, !wasUsable, cause);
    }
    if (error instanceof UnusableDatabaseException) {
      return new DatabaseFailure("cannot hold locks: " + text, true, null);
    }
    if (wasUsable && isMissingTableOrKey(error)) {
      // A restore may be replacing them. The next connection finds out.
      return new DatabaseFailure("is unavailable: " + text, false, cause);
    }
    if (state.equals("53300") || TOO_MANY_CONNECTIONS_CODES.contains(code)) {
      return new DatabaseFailure("has no free connection: " + text, false, cause);
    }
    if (state.equals("08004") && text.contains("no password was provided")) {
      return new DatabaseFailure(
          "needs a login; write USER:PASSWORD@HOST, or add the options user and password: " + text,
          true,
          cause);
    }
    if (isRefusedLogin(error)) {
      return new DatabaseFailure("refused the login: " + text, true, cause);
    }
    if (REFUSAL_CLASSES.stream().anyMatch(state::startsWith)
        || REFUSAL_STATES.contains(state)
        || REFUSAL_CODES.contains(code)) {
      return new DatabaseFailure("refused: " + text, true, cause);
    }
    return new DatabaseFailure(
        (state.startsWith("08") ? "can't be reached: " : "is unavailable: ") + text, false, cause);
  }

  static boolean isRefusedLogin(SQLException error) {
    return String.valueOf(error.getSQLState()).startsWith("28")
        || ConnectionAdvice.ofLoginMethod(causes(error).toList()).isPresent();
  }

  boolean isRefusal() {
    return refused;
  }

  /** Whether the other side has closed the connection, as opposed to not responding. */
  public static boolean isClosedConnection(SQLException error) {
    String state = String.valueOf(error.getSQLState());
    // 57P0x: PostgreSQL has terminated the session.
    return (state.startsWith("08")
            || state.startsWith("57P0")
            || CLOSED_CODES.contains(error.getErrorCode()))
        && causes(error).noneMatch(SocketTimeoutException.class::isInstance);
  }

  /** Whether a statement names a table that does not exist. */
  public static boolean isMissingTable(SQLException error) {
    return MISSING_TABLE_STATES.contains(String.valueOf(error.getSQLState()));
  }

  static boolean isMissingTableOrKey(SQLException error) {
    return isMissingTable(error) || SqlDialect.isMissingKey(error);
  }

  /** Returns the first line of the error's message, followed by that of its root cause. */
  private static String describe(SQLException error) {
    List<Throwable> chain = causes(error).toList();
    String first = firstLine(error);
    String root = firstLine(chain.get(chain.size() - 1));
    return first.contains(root) ? first : first + " (" + root + ")";
  }

  private static String firstLine(Throwable error) {
    String message = Objects.requireNonNullElse(error.getMessage(), error.getClass().getName());
    String line = message.strip().lines().findFirst().orElse("").replaceAll("\\p{Cc}", " ");
    return JDBC_URL.matcher(line).replaceAll("jdbc:…");
  }

  private static boolean containsJdbcUrl(SQLException error) {
    return causes(error).anyMatch(each -> JDBC_URL.matcher(each.toString()).find());
  }

  private static Stream<Throwable> causes(Throwable error) {
    return Stream.iterate(error, Objects::nonNull, Throwable::getCause).limit(CAUSES_MAX);
  }

  /**
   * Converts any failure of a call to a public exception.
   *
   * @param name the affected resource; empty if none
   */
  public static HoldfastException toHoldfastException(
      Throwable failure, JdbcOptions options, String name) {
    String database = options.description();
    if (failure instanceof RefusedChangeException) {
      return new StoreRefusedException(
          "%s refused the call for '%s': %s".formatted(database, name, failure.getMessage()),
          name,
          options.address(),
          null);
    }
    if (!(failure instanceof DatabaseFailure translated)) {
      return new StoreUnavailableException(
          "A call to the database failed unexpectedly", name, options.address(), failure);
    }
    String message = database + " " + translated.getMessage();
    return translated.refused
        ? new StoreRefusedException(message, name, options.address(), translated.getCause())
        : new StoreUnavailableException(message, name, options.address(), translated.getCause());
  }
}
