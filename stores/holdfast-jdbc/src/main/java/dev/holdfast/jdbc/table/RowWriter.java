package dev.holdfast.jdbc.table;

import dev.holdfast.jdbc.state.Entry;
import dev.holdfast.jdbc.state.Row;
import dev.holdfast.jdbc.state.RowKey;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Writes rows with compare-and-set. Each write is one auto-commit statement, so a paused client
 * never holds a row lock. Confined to the connection's thread.
 */
public abstract sealed class RowWriter permits PostgresWriter, InnoDbWriter {

  /** What happened to one row of a statement. */
  public enum Outcome {
    WRITTEN,
    /** Not written: the row has another version, or the {@link Condition} was false. */
    CONFLICT,
    /** Not written: another transaction has locked this row or another row of the statement. */
    BLOCKED,
    UNKNOWN
  }

  /**
   * What must hold for a statement to write anything.
   *
   * @param notAfter the server time after which a delayed statement has no effect. This keeps it
   *     from recreating a row that was deleted as unused, and keeps sequence numbers close to the
   *     clock.
   * @param session a session that the statement must verify as unexpired, because the caller did
   *     not read it; null for none
   * @param blocked whether the row may be locked, so that the statement should not wait for it
   * @param floorMax the statement writes nothing if the stored token floor is above this value,
   *     because the new sequences could then be too low. Empty if the statement needs no such
   *     check, as when the caller has just read the floor.
   * @param server the number of the server that the rows came from. A pooler can move a connection
   *     to a promoted standby, which may lack grants.
   */
  public record Condition(
      long notAfter,
      @Nullable String session,
      boolean blocked,
      OptionalLong floorMax,
      long server) {}

  /** The frequent statements. Their text depends only on their {@link Condition}. */
  enum Form {
    INSERT,
    UPDATE,
    LOCK_AND_UPDATE,
    WRITE_MANY
  }

  private interface Write<T> {
    T run() throws SQLException;
  }

  private record Shape(Form form, boolean blocked, boolean checksSession, boolean checksFloor) {}

  private static final String UNDEFINED_TABLE = "42P01";

  final Sql sql;
  final Dialect dialect;
  final TableNames names;
  final PostgresKeys keys;

  /** Formatting a statement would be the client's most expensive step in a write. */
  private final Map<Shape, String> texts = new HashMap<>();

  RowWriter(Tables tables) {
    sql = tables.sql();
    dialect = tables.dialect();
    names = tables.names();
    keys = tables.keys();
  }

  /**
   * Whether a statement reports the outcome of each row. If not, inserts and updates must be
   * separate statements, and rows that other clients are likely to change should be written singly.
   */
  public abstract boolean reportsEachRow();

  /**
   * Returns those of the rows that a write would have to wait for, if the database cannot make that
   * wait short.
   */
  public abstract Set<RowKey> findLocked(List<RowKey> keys) throws SQLException;

  /** Notes that an insert wrote nothing, although a read had just found no row. */
  public void onInsertRejected() throws SQLException {}

  /** Returns a condition that fails if the table lacks a key, unless {@link Dialect#keyed} does. */
  String requireKeys() {
    return "TRUE";
  }

  abstract List<Outcome> execute(List<RowWrite> writes, Condition condition) throws SQLException;

  /** Writes rows in one statement, and returns their outcomes in the same order. */
  public final List<Outcome> write(List<RowWrite> writes, Condition condition) throws SQLException {
    return run(
        () -> execute(writes, condition), Collections.nCopies(writes.size(), Outcome.BLOCKED));
  }

  /** Runs one write, and returns {@code blocked} if another transaction is in its way. */
  private <T> T run(Write<T> write, T blocked) throws SQLException {
    for (boolean repeated = false; ; repeated = true) {
      try {
        return write.run();
      } catch (SQLException error) {
        if (Dialect.isContention(error)) {
          return blocked;
        }
        if (repeated || !UNDEFINED_TABLE.equals(error.getSQLState())) {
          throw error;
        }
        // An index may only have been renamed. The full check still fails if a key is missing.
        keys.forget();
        texts.clear();
      }
    }
  }

  /** Appends a line to an existing row, whatever its version. */
  public final Outcome append(RowKey key, byte[] line) throws SQLException {
    String state = "CASE WHEN length(state) = 0 THEN ? ELSE state END";
    String appended = dialect == Dialect.MYSQL ? "CONCAT(" + state + ", ?)" : state + " || ?";
    return updateAnyVersion(appended, "name = ?", Row.emptyHeader(), line, key.bytes());
  }

  /**
   * Replaces an entry, whatever the row's version. The whole line must match, including its times
   * and sequence number, so a delayed statement cannot affect a later request.
   *
   * @return {@link Outcome#CONFLICT} if the row has no such entry
   */
  public final Outcome replaceEntry(RowKey key, Entry from, Entry to) throws SQLException {
    byte[] line = from.delimitedLine();
    String position = "POSITION(? IN state)";
    return updateAnyVersion(
        dialect.splice(position + " - 1", "?", position + " + ?"),
        "name = ? AND " + position + " > 0",
        line,
        to.delimitedLine(),
        line,
        line.length,
        key.bytes(),
        line);
  }

  private Outcome updateAnyVersion(String state, String condition, Object... parameters)
      throws SQLException {
    return run(
        () ->
            sql.update(
                        "UPDATE %s SET version = GREATEST(version + 1, %s), state = %s WHERE %s AND %s AND %s"
                            .formatted(
                                dialect.keyed(names.resource()),
                                dialect.clock,
                                state,
                                condition,
                                requireKeys(),
                                dialect.writeSettings(false)),
                        parameters)
                    == 1
                ? Outcome.WRITTEN
                : Outcome.CONFLICT,
        Outcome.BLOCKED);
  }

  /** Deletes the given rows if they are unused and older than the given age. */
  public final int deleteUnused(List<byte[]> keys, long ageMicros) throws SQLException {
    List<byte[]> padded = Sql.padded(keys, new byte[0]);
    return sql.update(
        "DELETE FROM %s WHERE name IN %s AND length(state) = 0 AND version < %s - ? AND %s"
            .formatted(
                names.resource(),
                Sql.placeholders(padded),
                dialect.clock,
                dialect.writeSettings(false)),
        padded,
        ageMicros);
  }

  /**
   * Returns the text of a statement.
   *
   * @param format creates it from the SQL of the condition; only called once for each text
   */
  final String text(Form form, Condition condition, UnaryOperator<String> format) {
    return texts.computeIfAbsent(
        new Shape(
            form,
            condition.blocked(),
            condition.session() != null,
            condition.floorMax().isPresent()),
        shape -> format.apply(conditionSql(condition)));
  }

  /** Returns a statement for {@link #updateOne}. */
  final String updateWhere(String clause) {
    return "UPDATE %s SET version = ?, fence = ?, state = %s WHERE %s"
        .formatted(dialect.keyed(names.resource()), dialect.splice("?", "?", "?"), clause);
  }

  /** Updates one row. The condition's parameters follow the given ones. */
  final List<Outcome> updateOne(
      RowWrite write, Condition condition, String statement, Object... parameters)
      throws SQLException {
    List<Object> values =
        List.of(
            write.after().version(),
            write.after().fence(),
            write.prefixLength(),
            write.changedBytes(),
            write.suffixStart());
    return outcomeOf(
        sql.update(statement, values, Arrays.asList(parameters), parameters(condition)));
  }

  static List<Outcome> outcomeOf(int updateCount) {
    return List.of(updateCount == 1 ? Outcome.WRITTEN : Outcome.CONFLICT);
  }

  final String conditionSql(Condition condition) {
    String text = dialect.writeSettings(condition.blocked()) + " AND " + dialect.clock + " < ?";
    text += " AND " + dialect.serverNumber + " = ? AND " + requireKeys();
    String exists = "EXISTS (SELECT 1 FROM " + names.session() + " WHERE id = ? AND expires > ";
    if (condition.session() != null) {
      text += " AND " + exists + dialect.clock + ")";
    }
    return condition.floorMax().isEmpty() ? text : text + " AND NOT " + exists + "?)";
  }

  static List<Object> parameters(Condition condition) {
    List<Object> parameters = new ArrayList<>(List.of(condition.notAfter(), condition.server()));
    String session = condition.session();
    if (session != null) {
      parameters.add(SessionTable.bytes(session));
    }
    if (condition.floorMax().isPresent()) {
      parameters.add(SessionTable.bytes(SessionTable.FLOOR_ID));
      parameters.add(SessionTable.expiryOfFloor(condition.floorMax().getAsLong()));
    }
    return parameters;
  }
}
