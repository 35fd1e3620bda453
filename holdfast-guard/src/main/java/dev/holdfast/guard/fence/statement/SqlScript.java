package dev.holdfast.guard.fence.statement;

import dev.holdfast.sql.SqlDialect;
import dev.holdfast.sql.Trait;
import java.util.HashSet;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Finds the {@link SqlKind} of what one execution sends: a string or a batch, with any number of
 * statements. It is harmless only if each of them is. Confined to the connection's thread.
 */
public final class SqlScript {
  private static final Pattern SAVEPOINT =
      Pattern.compile("(?i)\\s*+(?:savepoint|(rollback)\\b.*\\bto(?:\\s++savepoint)?)\\s++(\\S++)");
  private static final Pattern AUTO_COMMIT = Pattern.compile("(?i)\\bautocommit\\b");
  private static final Pattern CONTINUES = Pattern.compile("(?i)\\b(?:(to)|and\\s++chain)\\b");

  private static final Pattern PROCEDURE = Pattern.compile("(?i)(?:call|do)\\b");

  private final SqlDialect dialect;
  private final Set<String> savepoints = new HashSet<>();
  private SqlKind kind = SqlKind.NONE;
  private boolean mayCommit;
  private boolean runsProcedure;
  private boolean switchesSchema;
  private boolean hasLocalSetting;

  /** The first statement that has released the row locks of a check before the script. */
  private @Nullable SqlKind firstEnd;

  // The state since then.
  private boolean uncheckedWrite;
  private boolean autoCommit;

  public SqlScript(SqlDialect dialect) {
    this.dialect = dialect;
  }

  public SqlKind kind() {
    if (kind == SqlKind.UNCHECKABLE) {
      return kind;
    }
    if (mayCommit) {
      return kind.mayCommit(dialect) ? kind : SqlKind.COMMIT;
    }
    if (firstEnd == SqlKind.ROLLBACK) {
      return SqlKind.ROLLBACK;
    }
    if (kind.isSetting() && switchesSchema) {
      return hasLocalSetting ? SqlKind.LOCAL_SCHEMA_SWITCH : SqlKind.SCHEMA_SWITCH;
    }
    // A transaction of plain queries may be committed, which would end the setting.
    return hasLocalSetting && kind == SqlKind.READ ? SqlKind.FUNCTION_CALL : kind;
  }

  /** Whether it has a CALL or DO, which PostgreSQL lets commit only outside a transaction. */
  public boolean runsProcedure() {
    return runsProcedure;
  }

  public SqlScript add(String sql) {
    for (String statement : SqlLexer.split(sql, dialect)) {
      if (!statement.isBlank()) {
        add(
            usesOwnSavepoint(statement) ? SqlKind.WRITE : SqlKind.of(statement, dialect),
            statement);
      }
    }
    return this;
  }

  /** A rollback to the script's own savepoint keeps the locks of the check. */
  private boolean usesOwnSavepoint(String statement) {
    Matcher savepoint = SAVEPOINT.matcher(statement);
    if (!savepoint.lookingAt()) {
      return false;
    }
    if (savepoint.group(1) == null) {
      savepoints.add(savepoint.group(2));
    }
    return savepoints.contains(savepoint.group(2));
  }

  private void add(SqlKind next, String statement) {
    runsProcedure |= PROCEDURE.matcher(statement).lookingAt();
    boolean commits = next.mayCommit(dialect);
    if (firstEnd != null) {
      // DDL overwrites no update, and some must follow a COMMIT because it refuses a transaction.
      uncheckedWrite |=
          next.mayWrite()
              && !next.controlsTransaction()
              && (next != SqlKind.DDL || firstEnd == SqlKind.ROLLBACK);
      if (uncheckedWrite && (commits || autoCommit)) {
        kind = SqlKind.UNCHECKABLE;
      }
    }
    mayCommit |= commits && firstEnd != SqlKind.ROLLBACK;
    switchesSchema |= next == SqlKind.SCHEMA_SWITCH;
    hasLocalSetting |= next.isLocalSetting();
    boolean enablesAutoCommit = next == SqlKind.BEGIN && SqlKind.enablesAutoCommit(statement);
    kind = kind.combine(enablesAutoCommit && kind != SqlKind.NONE ? SqlKind.COMMIT : next);
    if (next == SqlKind.BEGIN) {
      autoCommit = enablesAutoCommit;
    } else if (next.controlsTransaction()) {
      Matcher continues = CONTINUES.matcher(statement);
      boolean staysOpen = continues.find();
      // A rollback to a savepoint keeps the writes before it, but releases the later row locks.
      uncheckedWrite = staysOpen && continues.group(1) != null;
      autoCommit |= dialect.has(Trait.SCRIPTS_AUTO_COMMIT) && !staysOpen;
    }
    // InnoDB's BEGIN commits the open transaction, but SET autocommit = 0 does not.
    boolean restarts =
        next == SqlKind.BEGIN
            && dialect.has(Trait.BEGIN_RESTARTS)
            && !AUTO_COMMIT.matcher(statement).find();
    if (firstEnd == null
        && next.controlsTransaction()
        && (next != SqlKind.BEGIN || autoCommit || restarts)) {
      firstEnd = next;
    }
  }
}
