package dev.holdfast.jdbc;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.Collections;
import java.util.Objects;
import java.util.concurrent.Callable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TableCreationTest {

  @OnEachDatabase
  void clientsThatStartTogether_allCreateTheTables(StoreFixture database) throws Exception {
    String uri = StoreFixture.patient(database.tables().uri() + "&createTables=true");
    Callable<Long> start =
        () -> {
          try (LockClient client = LockClient.connect(uri)) {
            return client.lock("job").call(Duration.ofMinutes(1), Lease::fencingToken);
          }
        };
    for (int round = 0; round < 3; round++) {
      database.update("DROP TABLE " + database.sessionTable() + ", " + database.resourceTable());

      assertThat(StoreFixture.inParallel(Collections.nCopies(6, start))).doesNotHaveDuplicates();
      assertThat(database.row("job").exists()).isTrue();
    }
  }

  @OnEachDatabase
  void prefixWithASchema_putsTheTablesThere(StoreFixture database) throws Exception {
    String schema = "schema_" + database.tables().names().prefix();
    database.update("CREATE SCHEMA " + schema);
    String options = "&createTables=true&prefix=" + schema + ".locks";

    database.connect(database.server().jdbcUrl() + options).lock("job").acquire();

    assertThat(database.count(schema + ".locks_resource")).isOne();
    assertThat(database.count(schema + ".locks_session WHERE id < 'p'")).isOne();
  }

  @ParameterizedTest
  @CsvSource({"postgresql, postgresql", "mariadb, mysql", "mysql, mysql"})
  void flywayMigration_equalsTheSchemaFile(String vendor, String schema) throws IOException {
    assertThat(resource("flyway/" + vendor + "/R__holdfast_store.sql"))
        .isEqualTo(resource("schema/" + schema + ".sql"));
  }

  private static String resource(String path) throws IOException {
    try (InputStream in = JdbcLocks.class.getResourceAsStream(path)) {
      return new String(Objects.requireNonNull(in, path).readAllBytes(), UTF_8);
    }
  }
}
