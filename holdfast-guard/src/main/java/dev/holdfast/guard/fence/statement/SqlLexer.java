package dev.holdfast.guard.fence.statement;

import dev.holdfast.sql.Quoting;
import dev.holdfast.sql.SqlDialect;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Splits SQL into statements, by one database's rules for literals and comments. Thread-safe. */
final class SqlLexer {

  /** Replaces statements whose boundaries are uncertain. Its kind is UNKNOWN. */
  private static final String UNKNOWN = "?";

  private static final Pattern COMMENT_EDGE = Pattern.compile("/\\*|\\*/");

  /** One entry per dialect, with a lexer for each of its modes. */
  private static final Map<Quoting, List<SqlLexer>> LEXERS = new ConcurrentHashMap<>();

  private final boolean nestsComments;
  private final Pattern prefix;
  private final Pattern tokens;

  private SqlLexer(Quoting quoting, String literal) {
    this.nestsComments = quoting.nestsComments();
    this.prefix = Pattern.compile("[\\p{javaWhitespace}({?=]++|" + quoting.comment());
    this.tokens =
        Pattern.compile(
            ";|(?<comment>(?-i:%s))|%s|\"[^\"]*+\"|`[^`]*+`|(?<unclosed>['\"`])|(?<begin>\\bbegin\\b)"
                .formatted(quoting.comment(), literal),
            Pattern.CASE_INSENSITIVE | Pattern.DOTALL);
  }

  /** Returns each statement from its first word on. */
  static List<String> split(String sql, SqlDialect dialect) {
    List<SqlLexer> modes =
        LEXERS.computeIfAbsent(
            dialect.quoting,
            quoting -> quoting.literals().stream().map(it -> new SqlLexer(quoting, it)).toList());
    if (sql.indexOf(';') < 0) {
      return List.of(modes.get(0).fromFirstWord(sql));
    }
    List<String> usual = modes.get(0).statements(sql, dialect);
    // The meaning of a backslash depends on the session's mode.
    List<String> other =
        modes.size() > 1 && sql.indexOf('\\') >= 0 ? modes.get(1).statements(sql, dialect) : null;
    if (usual == null) {
      return other == null ? List.of(UNKNOWN) : other;
    }
    if (other != null && !other.equals(usual)) {
      usual.add(0, UNKNOWN);
    }
    return usual;
  }

  /** Returns null if a literal does not end, so that the server cannot read it this way. */
  private @Nullable List<String> statements(String sql, SqlDialect dialect) {
    List<String> statements = new ArrayList<>();
    Matcher token = tokens.matcher(sql);
    int start = 0;
    boolean mentionsBegin = false;
    for (int from = 0; token.find(from); ) {
      from = token.end();
      if (token.start("unclosed") >= 0) {
        return null;
      } else if (token.start("comment") >= 0) {
        from = endOf(token, sql);
      } else if (sql.charAt(token.start()) == ';') {
        String statement = fromFirstWord(sql.substring(start, token.start()));
        statements.add(statement);
        if (mentionsBegin && SqlKind.of(statement, dialect).mayOpenBlock()) {
          // The statements of a block do not run as they are written.
          statements.add(UNKNOWN);
          return statements;
        }
        start = from;
        mentionsBegin = false;
      } else {
        mentionsBegin |= token.start("begin") >= 0;
      }
    }
    statements.add(fromFirstWord(sql.substring(start)));
    return statements;
  }

  /** Drops leading comments and parentheses, and the start of a JDBC escape. */
  private String fromFirstWord(String statement) {
    Matcher skipped = prefix.matcher(statement);
    while (skipped.lookingAt()) {
      skipped.region(endOf(skipped, statement), statement.length());
    }
    return statement.substring(skipped.regionStart());
  }

  private int endOf(Matcher token, String sql) {
    return token.group().equals("/*") ? endOfComment(sql, token.end()) : token.end();
  }

  private int endOfComment(String sql, int from) {
    if (!nestsComments) {
      int end = sql.indexOf("*/", from);
      return end < 0 ? sql.length() : end + 2;
    }
    Matcher edge = COMMENT_EDGE.matcher(sql).region(from, sql.length());
    for (int depth = 1; edge.find(); ) {
      depth += sql.charAt(edge.start()) == '/' ? 1 : -1;
      if (depth == 0) {
        return edge.end();
      }
    }
    return sql.length();
  }
}
