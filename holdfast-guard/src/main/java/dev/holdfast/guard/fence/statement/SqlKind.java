package dev.holdfast.guard.fence.statement;

import dev.holdfast.sql.SqlDialect;
import dev.holdfast.sql.Trait;
import java.util.Locale;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * What an SQL statement may do. It is harmless only if it has a known form, and a more conservative
 * kind assumes more side effects. After the first word, literals and comments are never ignored: at
 * worst they make the classification more conservative. {@link SqlLexer} separates the statements.
 */
@SuppressWarnings("EnumOrdinal") // The constants are ordered from least to most conservative.
public enum SqlKind {
  /** No statement. */
  NONE,
  /**
   * Selects another schema for the session. That schema may have its own table of fencing tokens.
   */
  SCHEMA_SWITCH,
  /** Changes or resets other state of the session. */
  SETTING,
  /** Changes a setting until the transaction ends. */
  LOCAL_SETTING,
  /** Selects another schema until the transaction ends. */
  LOCAL_SCHEMA_SWITCH,
  /** A query without a function call. Only a view or a policy can make it write. */
  READ,
  /** A query that calls a function, and so may write. */
  FUNCTION_CALL,
  /** A query with FOR UPDATE. */
  LOCKING_READ,
  /** A write that never commits. */
  WRITE,
  /** Rolls back without {@code Connection.rollback}, possibly only to a savepoint. */
  ROLLBACK,
  /** DDL, or a command that changes no row. It can commit on MariaDB, MySQL and H2. */
  DDL,
  /** Another known command, such as a procedure call. It can commit there too. */
  IMPLICIT_COMMIT,
  /** Begins a transaction or switches auto-commit without {@code Connection.setAutoCommit}. */
  BEGIN,
  /** Has no known form, and so may commit on any database. */
  UNKNOWN,
  /** Commits without {@code Connection.commit}. */
  COMMIT,
  /** Ends the transaction, and then commits writes that no check can cover. */
  UNCHECKABLE;

  private static final Pattern FIRST_WORD = Pattern.compile("\\w++");
  private static final Pattern TOKEN =
      Pattern.compile("([\\w$.\\P{ASCII}]++)[\"`]?+\\s*+(\\(|/\\*|--)?|'");

  // These follow the first word.
  private static final Pattern SCHEMA =
      pattern("\\s++(?:(local)\\s++|session\\s++)?(?:schema|search_path)\\b");
  private static final Pattern SCHEMA_RESET = pattern("\\s++(?:all|search_path)\\b");
  private static final Pattern LOCAL = pattern("\\s++(?:local|constraints|transaction)\\b");
  private static final Pattern TRANSACTION = pattern("\\s++transaction\\b");
  private static final Pattern TEMPORARY = pattern("\\s++temporary\\s++table\\b");
  private static final Pattern INNODB_SETTING =
      pattern(
          "\\s*+(?:(?:session|local|global)\\s++)?(?!password\\b)(?:[@\\w$.`'\"]++\\s*+:?="
              + "|(?:names|charset|character\\s++set|role|transaction)\\b)");
  private static final Pattern STATEMENT_SETTING =
      pattern("\\s++statement\\b(?>.*?\\bfor\\s++)(?:select|with|insert|update|delete|replace)\\b");
  private static final Pattern SET_CONFIG =
      pattern(
          ("(?:[\\s,]*+(?:pg_catalog\\.)?set_config\\s*+\\(%1$s,%1$s,%1$s\\)(?:\\s++as\\s++\\w++)?)++"
                  + "\\s*+\\z")
              .formatted("\\s*+(?:(?:'[^']*+')++|[\\w?]++)(?:::\\w++)?\\s*+"));

  private static final Pattern LOCAL_CONFIG = pattern("(?<!false)(?<!\\s)\\s*+\\)");
  private static final Pattern TEMPORARY_TABLE = pattern("\\b(?:temp|temporary)\\s++table\\b");
  private static final Pattern SCHEMA_CONFIG = pattern("\\(\\s*+'search_path'");
  private static final Pattern AUTO_COMMIT =
      pattern("(?<![^@]@)\\bautocommit\\b`?+\\s*+(?::?=|(?=\\w))(\\s*+(?:0|off|false)\\b)?");
  private static final Pattern SUBQUERY = pattern("\\bselect\\b");
  private static final Pattern COMPOUND_STATEMENT = pattern("\\bnot\\s++atomic\\b");
  private static final Set<String> WRITE_WORDS =
      Set.of("insert", "update", "delete", "merge", "into");

  /**
   * The commands of PostgreSQL and SQLite that cannot end a transaction, and have no other kind.
   */
  private static final Set<String> COMMANDS =
      Set.of(
          ("attach call close copy declare detach execute fetch import load lock move pragma prepare"
                  + " reassign refresh security truncate")
              .split(" ", -1));

  /** Keywords that precede a parenthesis, and common functions without side effects. */
  private static final Set<String> SIDE_EFFECT_FREE_WORDS =
      Set.of(
          ("abs all and any as avg between by case cast coalesce concat count date date_format date_trunc distinct else"
                  + " exists extract filter from greatest having ifnull in join lateral least"
                  + " length like lower max min not now nullif on or over round row row_number"
                  + " select substring sum then trim union upper using values when where")
              .split(" ", -1));

  private static Pattern pattern(String regex) {
    return Pattern.compile(regex, Pattern.CASE_INSENSITIVE | Pattern.DOTALL);
  }

  public static boolean mentionsTemporaryTable(String sql) {
    return TEMPORARY_TABLE.matcher(sql).find();
  }

  /** For a statement of the kind {@link #BEGIN}. */
  static boolean enablesAutoCommit(String sql) {
    Matcher setting = AUTO_COMMIT.matcher(sql);
    return setting.find() && setting.group(1) == null;
  }

  /** Classifies one statement, as {@link SqlLexer#split} returns it. */
  static SqlKind of(String sql, SqlDialect dialect) {
    Matcher first = FIRST_WORD.matcher(sql);
    if (!first.lookingAt()) {
      return UNKNOWN;
    }
    String word = first.group().toLowerCase(Locale.ROOT);
    Predicate<Pattern> follows =
        it -> it.matcher(sql).region(first.end(), sql.length()).lookingAt();
    boolean localSettings = dialect.has(Trait.LOCAL_SETTINGS);
    return switch (word) {
      case "select", "with", "values", "table", "show", "explain", "describe", "desc" -> {
        if (localSettings && follows.test(SET_CONFIG)) {
          boolean local = LOCAL_CONFIG.matcher(sql).find();
          if (SCHEMA_CONFIG.matcher(sql).find()) {
            yield local ? LOCAL_SCHEMA_SWITCH : SCHEMA_SWITCH;
          }
          yield local ? LOCAL_SETTING : SETTING;
        }
        yield ofQuery(sql);
      }
      case "set" -> ofSetting(sql, first, dialect, follows);
      case "use" -> SCHEMA_SWITCH;
      case "reset", "discard" ->
          !localSettings ? UNKNOWN : follows.test(SCHEMA_RESET) ? SCHEMA_SWITCH : SETTING;
      case "deallocate", "unlisten" -> SETTING;
      case "create", "drop" ->
          !dialect.has(Trait.SETTINGS_COMMIT) && follows.test(TEMPORARY) ? WRITE : DDL;
      case "checkpoint", "comment", "grant", "listen", "notify", "revoke" -> DDL;
      case "alter", "analyze", "analyse", "vacuum", "reindex", "cluster" -> DDL;
      case "insert", "update", "delete", "merge", "replace", "do", "savepoint", "release" -> WRITE;
      case "rollback", "abort" -> ROLLBACK;
      case "commit" -> COMMIT;
      case "end" -> dialect.has(Trait.END_COMMITS) ? COMMIT : UNKNOWN;
      case "begin", "start" -> COMPOUND_STATEMENT.matcher(sql).find() ? IMPLICIT_COMMIT : BEGIN;
      default -> COMMANDS.contains(word) && !follows.test(TRANSACTION) ? IMPLICIT_COMMIT : UNKNOWN;
    };
  }

  private static SqlKind ofSetting(
      String sql, Matcher first, SqlDialect dialect, Predicate<Pattern> follows) {
    boolean localSettings = dialect.has(Trait.LOCAL_SETTINGS);
    if (!localSettings && AUTO_COMMIT.matcher(sql).find()) {
      return BEGIN;
    }
    if (dialect.has(Trait.SET_RUNS_COMMANDS)
        && !follows.test(INNODB_SETTING)
        && !follows.test(STATEMENT_SETTING)) {
      return UNKNOWN;
    }
    // PostgreSQL accepts only constants here.
    SqlKind body = localSettings ? READ : ofQuery(sql);
    if (body != READ || (!localSettings && SUBQUERY.matcher(sql).find())) {
      return body;
    }
    Matcher schema = SCHEMA.matcher(sql).region(first.end(), sql.length());
    if (schema.lookingAt()) {
      return schema.group(1) == null ? SCHEMA_SWITCH : LOCAL_SCHEMA_SWITCH;
    }
    return follows.test(LOCAL) ? LOCAL_SETTING : SETTING;
  }

  private static SqlKind ofQuery(String sql) {
    SqlKind kind = READ;
    // A write keyword that seems to be inside a string literal counts only as a possible write, so
    // that such a query is still allowed on a read replica.
    boolean quoted = false;
    Matcher tokens = TOKEN.matcher(sql);
    String previous = "";
    while (tokens.find()) {
      if (tokens.group().equals("'")) {
        quoted = !quoted;
        continue;
      }
      String word = tokens.group(1).toLowerCase(Locale.ROOT);
      if (WRITE_WORDS.contains(word)) {
        // FOR UPDATE is not a definite write. It still counts as a possible write, because it takes
        // row locks that last until the transaction ends.
        boolean lockingClause =
            (previous.equals("for") || previous.equals("key")) && !isSetStatement(sql);
        if (!quoted && !lockingClause) {
          return WRITE;
        }
        kind = kind.combine(quoted ? FUNCTION_CALL : LOCKING_READ);
      } else if (tokens.group(2) != null && !SIDE_EFFECT_FREE_WORDS.contains(word)) {
        kind = kind.combine(FUNCTION_CALL);
      }
      previous = word;
    }
    return kind;
  }

  private static boolean isSetStatement(String sql) {
    return sql.regionMatches(true, 0, "set", 0, 3);
  }

  public boolean isSetting() {
    return compareTo(READ) < 0;
  }

  public boolean isLocalSetting() {
    return isSetting() && compareTo(LOCAL_SETTING) >= 0;
  }

  public boolean mayWrite() {
    return compareTo(FUNCTION_CALL) >= 0;
  }

  public boolean locksRows() {
    return compareTo(LOCKING_READ) >= 0;
  }

  public boolean writes() {
    return compareTo(WRITE) >= 0;
  }

  boolean controlsTransaction() {
    return this == BEGIN || this == COMMIT || this == ROLLBACK;
  }

  boolean mayOpenBlock() {
    return compareTo(DDL) >= 0 && !controlsTransaction();
  }

  public boolean mayCommit(SqlDialect dialect) {
    return compareTo(UNKNOWN) >= 0
        || (compareTo(DDL) >= 0 && dialect.has(Trait.COMMITS_IMPLICITLY))
        || (dialect.has(Trait.SETTINGS_COMMIT) && isSetting() && compareTo(SETTING) >= 0);
  }

  /**
   * Returns the more conservative of the two kinds, which is the kind of a batch or transaction
   * that contains both.
   */
  public SqlKind combine(SqlKind other) {
    SqlKind higher = compareTo(other) >= 0 ? this : other;
    return higher == DDL && this != NONE && other != NONE ? IMPLICIT_COMMIT : higher;
  }
}
