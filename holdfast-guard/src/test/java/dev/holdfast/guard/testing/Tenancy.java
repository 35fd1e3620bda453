package dev.holdfast.guard.testing;

import dev.holdfast.guard.testing.Traits.Trait;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;

/**
 * Selects a tenant through a connection's settings. Like much code of its kind, it expects only
 * {@code SQLException}s, so any other exception leaks the connection.
 */
public final class Tenancy {

  private record Setting(String name, String value) {}

  private final Traits traits;

  /** Set by the trial. While the lock is held, a provider must not need to restore auto-commit. */
  volatile boolean lockLost;

  Tenancy(Traits traits) {
    this.traits = traits;
  }

  /** Selects the tenant, and returns a connection that keeps doing so until it is closed. */
  Connection wrap(Connection connection) throws SQLException {
    if (!traits.setsTenant()) {
      return connection;
    }
    select(connection);
    return Wrapper.proxy(
        Connection.class,
        (self, method, args) -> {
          if (method.getName().equals("close")) {
            release(connection);
            return null;
          }
          Object result = Wrapper.forward(connection, method, args);
          if (method.getName().equals("setAutoCommit") && traits.has(Trait.SETS_LOCAL)) {
            select(connection);
          }
          return result;
        });
  }

  public void select(Connection connection) throws SQLException {
    if (traits.has(Trait.SETS_SESSION) || !connection.getAutoCommit()) {
      try (Statement statement = connection.createStatement()) {
        for (Setting setting : settings()) {
          statement.execute(assignment(setting));
        }
      } catch (SQLException e) {
        connection.close();
        throw e;
      }
    }
  }

  public void release(Connection connection) throws SQLException {
    if (traits.has(Trait.SETS_SESSION)) {
      try (Statement statement = connection.createStatement()) {
        if (lockLost
            && traits.has(Trait.HIBERNATE_PROVIDER)
            && traits.database().isPostgresql()
            && !traits.has(Trait.AUTO_COMMIT_OFF)) {
          restoreAutoCommit(connection);
        }
        for (Setting setting : settings()) {
          statement.execute(reset(setting.name()));
        }
        if (traits.has(Trait.COMMITS_RESET)) {
          connection.commit();
        }
      } catch (SQLException ignored) {
        // The check of the idle connections finds a setting that stays.
      }
    }
    connection.close();
  }

  /** Hibernate leaves auto-commit off after a failed commit, so the pool would undo a reset. */
  public static void restoreAutoCommit(Connection connection) throws SQLException {
    if (!connection.getAutoCommit()) {
      connection.rollback();
      connection.setAutoCommit(true);
    }
  }

  private List<Setting> settings() {
    boolean postgresql = traits.database().isPostgresql();
    Setting tenant = new Setting(postgresql ? "app.tenant" : "@tenant", "1");
    Setting timeout =
        postgresql
            ? new Setting("lock_timeout", "77000")
            : new Setting("innodb_lock_wait_timeout", "77");
    return traits.has(Trait.SETS_LOCK_TIMEOUT) ? List.of(tenant, timeout) : List.of(tenant);
  }

  private String assignment(Setting setting) {
    boolean local = traits.has(Trait.SETS_LOCAL);
    return traits.has(Trait.SET_CONFIG)
        ? "SELECT set_config('%s', '%s', %b)".formatted(setting.name(), setting.value(), local)
        : "SET %s%s = %s".formatted(local ? "LOCAL " : "", setting.name(), setting.value());
  }

  private String reset(String name) {
    if (!traits.database().isPostgresql()) {
      return "SET " + name + (name.startsWith("@") ? " = NULL" : " = DEFAULT");
    }
    return traits.has(Trait.SET_CONFIG)
        ? "SELECT set_config('%s', NULL, false)".formatted(name)
        : "RESET " + name;
  }
}
