package dev.holdfast.jdbc.table;

import java.sql.SQLException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** Finds lock tables, so that programs with different search paths can agree on one set. */
public final class TableLocator {

  /** Follows advice that names the option {@code prefix}. */
  private static final String SPRING_PROPERTY =
      " (in Spring Boot, the prefix is holdfast.jdbc.table-prefix)";

  private final Tables tables;

  public TableLocator(Tables tables) {
    this.tables = tables;
  }

  /** Returns the connection's database; empty if none is selected. */
  public String database() throws SQLException {
    return tables
        .sql()
        .queryString(isPostgres() ? "SELECT current_database()" : "SELECT IFNULL(DATABASE(), '')");
  }

  /** Returns the address options that select these tables for any user. */
  public Map<String, String> options() throws SQLException {
    String prefix = tables.names().prefix();
    String schema =
        isPostgres() && !prefix.contains(".")
            ? tables
                .sql()
                .queryString(
                    // Missing tables would be created in the current schema.
                    "SELECT COALESCE((SELECT relnamespace::regnamespace::text FROM pg_class"
                        + " WHERE oid = to_regclass(?)), quote_ident(current_schema()), '')",
                    tables.names().resource())
            : "";
    Map<String, String> options = optionsOf(schema, prefix);
    options.remove("prefix", TableNames.DEFAULT.prefix());
    return options;
  }

  /** {@code schema} is quoted where SQL needs that, or empty if the prefix is enough. */
  private static Map<String, String> optionsOf(String schema, String prefix) {
    Map<String, String> options = new LinkedHashMap<>();
    boolean fitsInPrefix = schema.matches("\\w+");
    if (!fitsInPrefix && !schema.isEmpty()) {
      options.put("currentSchema", schema);
    }
    options.put("prefix", fitsInPrefix ? schema + "." + prefix : prefix);
    return options;
  }

  /**
   * Returns the {@linkplain #otherSets other sets} that this client may have been meant to use: any
   * if it has the default prefix, none if it names a schema, and otherwise those with its prefix.
   */
  public List<String> confusableSets() throws SQLException {
    return tables.names().equals(TableNames.DEFAULT)
        ? otherSets()
        : otherSets("name = lower(?)", tables.names().resource());
  }

  /** Returns a clause for a PostgreSQL role that may not create tables where its prefix leads. */
  String schemaAdvice() throws SQLException {
    List<String> existing = confusableSets();
    if (!existing.isEmpty()) {
      return "to use the existing lock tables, set "
          + String.join(" or ", existing)
          + SPRING_PROPERTY;
    }
    String table = tables.names().resource().replaceFirst(".*\\.", "");
    List<String> allowed =
        tables
            .sql()
            .query(
                "SELECT quote_ident(nspname) FROM pg_namespace WHERE nspname !~ '^(pg_|information_schema)'"
                    + " AND has_schema_privilege(oid, 'CREATE') AND has_schema_privilege(oid, 'USAGE')"
                    + " ORDER BY 1 LIMIT 5",
                row -> describe(String.valueOf(row.getString(1)), table));
    return allowed.isEmpty()
        ? "create them in a migration, and name their schema with "
            + describe("SCHEMA", table)
            + SPRING_PROPERTY
        : "to use a schema in which this role may create them, set "
            + String.join(" or ", allowed)
            + SPRING_PROPERTY;
  }

  /** Returns the options, as text, that select each of a few other sets in this database. */
  List<String> otherSets() throws SQLException {
    return otherSets("right(name, 9) = ?", "_resource");
  }

  private List<String> otherSets(String condition, String value) throws SQLException {
    String candidates =
        isPostgres()
            ? "SELECT relnamespace::regnamespace::text AS place, relname::text AS name"
                + " FROM pg_class JOIN pg_attribute ON attrelid = pg_class.oid"
                + " WHERE relkind = 'r' AND attname = 'fence'"
                + " AND pg_class.oid IS DISTINCT FROM to_regclass(?)"
            : "SELECT '' AS place, table_name AS name FROM information_schema.columns"
                + " WHERE table_schema = DATABASE() AND column_name = 'fence' AND table_name <> ?";
    return tables
        .sql()
        .query(
            "SELECT place, name FROM (%s) t WHERE %s ORDER BY place, name LIMIT 5"
                .formatted(candidates, condition),
            row -> describe(String.valueOf(row.getString(1)), String.valueOf(row.getString(2))),
            tables.names().resource(),
            value);
  }

  private static String describe(String schema, String resourceTable) {
    return optionsOf(schema, resourceTable.replaceFirst("_resource$", "")).entrySet().stream()
        .map(option -> option.getKey() + "=" + option.getValue())
        .collect(Collectors.joining("&"));
  }

  private boolean isPostgres() {
    return tables.dialect() == Dialect.POSTGRESQL;
  }
}
