package dev.holdfast.verification.compat;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.testing.server.DatabaseProgram;
import dev.holdfast.testing.server.DatabaseServer;
import java.sql.Connection;
import java.sql.DriverManager;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** One version's pruner deletes guard rows by the notes that another's has written. */
@Tag("slow")
class PruningNotesTest implements UsesReleases {

  static Stream<Arguments> pairs() {
    return Version.pairsOn(List.of(DatabaseProgram.POSTGRESQL, DatabaseProgram.MARIADB));
  }

  @ParameterizedTest(name = "on {0}, noted by {1}, deleted by {2}")
  @MethodSource("pairs")
  void oldNotes_deleteOnlyTheUnchangedRows(
      DatabaseProgram program, Version noting, Version deleting) throws Exception {
    try (DatabaseServer server = DatabaseServer.start(program);
        Connection connection = DriverManager.getConnection(server.jdbcUrl())) {
      String url = server.jdbcUrl();
      JdbcTemplate admin = new JdbcTemplate(new DriverManagerDataSource(url));
      String age = "UPDATE holdfast_guard_seen SET seen_at = seen_at - ?";
      GuardedWrites first = noting.guards();
      GuardedWrites second = deleting.guards();
      first.createTable(connection);
      connection.setAutoCommit(false);
      first.check(connection, "unchanged", 1);
      first.check(connection, "checked", 2);
      first.check(connection, "raised", 3);
      connection.commit();

      assertThat(first.prune(url)).isZero();
      admin.update(age, Duration.ofDays(7).minusHours(1).toSeconds());
      assertThat(second.prune(url)).isZero();
      admin.update(age, Duration.ofHours(2).toSeconds());
      second.check(connection, "checked", 2);
      second.check(connection, "raised", 4);
      connection.commit();

      assertThat(second.prune(url)).isOne();
      assertThat(admin.queryForList("SELECT token FROM holdfast_guard", Long.class))
          .containsExactlyInAnyOrder(2L, 4L);
    }
  }
}
