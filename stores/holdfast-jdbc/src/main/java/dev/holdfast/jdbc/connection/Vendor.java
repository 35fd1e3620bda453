package dev.holdfast.jdbc.connection;

import java.sql.Driver;
import java.util.Optional;

/** The JDBC drivers that an address can use. */
enum Vendor {
  POSTGRESQL("org.postgresql.Driver", "org.postgresql:postgresql"),
  MARIADB("org.mariadb.jdbc.Driver", "org.mariadb.jdbc:mariadb-java-client"),
  MYSQL("com.mysql.cj.jdbc.Driver", "com.mysql:mysql-connector-j");

  private final String className;
  private final String artifact;

  Vendor(String className, String artifact) {
    this.className = className;
    this.artifact = artifact;
  }

  String artifact() {
    return artifact;
  }

  /** Loads the class by name, because a merged jar keeps only one driver's service file. */
  Optional<Driver> load() {
    try {
      Class<?> type = Class.forName(className, true, Vendor.class.getClassLoader());
      return Optional.of(type.asSubclass(Driver.class).getConstructor().newInstance());
    } catch (ReflectiveOperationException absent) {
      return Optional.empty();
    }
  }
}
