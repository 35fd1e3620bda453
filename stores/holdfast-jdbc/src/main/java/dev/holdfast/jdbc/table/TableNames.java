package dev.holdfast.jdbc.table;

/**
 * The names of the two tables. They are the only user input that is inserted into SQL text, so the
 * prefix is restricted to characters that need no quoting.
 *
 * @param prefix the start of both names, optionally after a schema
 */
public record TableNames(String prefix) {

  public static final TableNames DEFAULT = new TableNames("holdfast");

  /** Throws {@link IllegalArgumentException} if the prefix is invalid. */
  public TableNames {
    if (!prefix.matches("([A-Za-z_]\\w{0,62}\\.)?[A-Za-z_]\\w{0,39}")) {
      throw new IllegalArgumentException(
          "The table prefix must be NAME or SCHEMA.NAME, with up to 40 ASCII letters, digits and"
              + " underscores in the name and no leading digit");
    }
  }

  public String session() {
    return prefix + "_session";
  }

  public String resource() {
    return prefix + "_resource";
  }
}
