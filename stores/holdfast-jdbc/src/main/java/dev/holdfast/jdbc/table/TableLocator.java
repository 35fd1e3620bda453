package dev.holdfast.jdbc.table;

import java.sql.SQLException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Finds lock tables, so that programs with different search paths can agree on one set. */
public final class TableLocator {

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

  /** Returns the address options that select these tables for any user. The tables must exist. */
  public Map<String, String> options() throws SQLException {
    String prefix = tables.names().prefix();
    Map<String, String> options = new LinkedHashMap<>();
    if (isPostgres() && !prefix.contains(".")) {
      String schema =
          tables
              .sql()
              .queryString(
                  "SELECT relnamespace::regnamespace::text FROM pg_class WHERE oid = to_regclass(?)",
                  tables.names().resource());
      if (schema.matches("\\w+")) {
        prefix = schema + "." + prefix;
      } else {
        // A prefix cannot contain a quoted name.
        options.put("currentSchema", schema);
      }
    }
    if (!prefix.equals(TableNames.DEFAULT.prefix())) {
      options.put("prefix", prefix);
    }
    return options;
  }

  /** Returns the prefixes of a few sets of lock tables in the connection's database. */
  List<String> existingPrefixes() throws SQLException {
    String candidates =
        isPostgres()
            ? "SELECT relnamespace::regnamespace || '.' || relname AS name FROM pg_class"
                + " JOIN pg_attribute ON attrelid = pg_class.oid"
                + " WHERE relkind = 'r' AND attname = 'fence'"
            : "SELECT table_name AS name FROM information_schema.columns"
                + " WHERE table_schema = DATABASE() AND column_name = 'fence'";
    return tables
        .sql()
        .query(
            "SELECT name FROM (%s) t WHERE right(name, 9) = '_resource' ORDER BY name LIMIT 5"
                .formatted(candidates),
            row -> String.valueOf(row.getString(1)).replaceFirst("_resource$", ""));
  }

  private boolean isPostgres() {
    return tables.dialect() == Dialect.POSTGRESQL;
  }
}
