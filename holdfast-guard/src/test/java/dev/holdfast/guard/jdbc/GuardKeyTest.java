package dev.holdfast.guard.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.guard.StaleTokenException;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** The guard table loses its primary key while it is in use. */
class GuardKeyTest {

  static Stream<GuardDatabase> servers() {
    return Stream.concat(Stream.of(GuardDatabase.POSTGRESQL), GuardDatabase.mysqlFamily());
  }

  @ParameterizedTest
  @MethodSource("servers")
  void checksFail_untilTheAdviceWasFollowed(GuardDatabase database) throws Exception {
    String table = GuardDatabase.uniqueName("keyless");
    JdbcGuard guard = JdbcGuard.inTable(table);
    FencedDatabase fenced =
        FencedDatabase.of(new DriverManagerDataSource(database.url())).withGuard(guard);
    fenced.createGuardTable();
    FencedDatabase.Action<RuntimeException> work =
        connection -> {
          try (Statement statement = connection.createStatement()) {
            statement.executeUpdate("DELETE FROM " + table + " WHERE token < 0");
          }
        };
    try (LockClient locks = LockClient.connect("memory://" + table);
        Connection connection = database.begin()) {
      fenced.run(locks.lock("a"), work);
      Lease stale = locks.lock("a").acquire();
      String key =
          database == GuardDatabase.POSTGRESQL ? "CONSTRAINT " + table + "_pkey" : "PRIMARY KEY";
      database.execute("ALTER TABLE " + table + " DROP " + key);
      database.execute(
          "INSERT INTO %s VALUES ('a', %d, 1)".formatted(table, stale.fencingToken() + 1));

      Throwable failure = catchThrowable(() -> guard.check(connection, stale));
      connection.rollback();
      assertThat(failure).isInstanceOf(SQLException.class).hasMessageContaining("no primary key");
      assertThatThrownBy(() -> fenced.run(stale, work))
          .hasStackTraceContaining(failure.getMessage());

      for (String statement : failure.getMessage().split(", run ", 2)[1].split("; ", -1)) {
        database.execute(statement);
      }
      assertThatThrownBy(() -> guard.check(connection, stale))
          .isInstanceOf(StaleTokenException.class);
      guard.check(connection, "a", stale.fencingToken() + 1);
    }
  }
}
