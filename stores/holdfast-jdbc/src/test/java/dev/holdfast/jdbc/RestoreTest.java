package dev.holdfast.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.StoreRefusedException;
import dev.holdfast.StoreUnavailableException;
import dev.holdfast.tck.fixture.Waits;
import dev.holdfast.testing.CiCases;
import dev.holdfast.testing.server.AdminTool;
import dev.holdfast.testing.server.DatabaseProgram;
import dev.holdfast.testing.server.DatabaseServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Restores with the servers' tools. Other tests' clients would notice those on a shared server. */
@Tag("slow")
class RestoreTest {

  private static final long FLOOR = 4_000_000_000_000_000_000L;
  private static final Duration WAIT = Duration.ofMinutes(1);

  @TempDir Path folder;

  @OnEachDatabase
  @CiCases({"POSTGRESQL", "MARIADB"})
  void pausesBetweenTheStatements_letNoClientBreakTheRestore(StoreFixture database)
      throws Exception {
    database.useOwnServer(DatabaseServer::startWithLogins);
    LockClient locker = database.client("createTables=true", "ttl=6s");
    LockClient raiser = database.client("createTables=true");
    locker.lock("job").acquire().close();
    raiser.raiseTokens(FLOOR);
    String pause = database.isPostgres() ? "SELECT pg_sleep(0.3);" : "SELECT SLEEP(0.3);";
    String script =
        dump(database).replaceAll("(?m)^(CREATE TABLE|LOCK TABLES|COPY) ", pause + "\n$0");
    AtomicBoolean done = new AtomicBoolean();
    Callable<Object> restore =
        () -> {
          try {
            return restore(database, script);
          } finally {
            done.set(true);
          }
        };

    StoreFixture.inParallel(
        List.of(
            restore,
            repeat(done, () -> locker.lock("job").call(WAIT, Lease::fencingToken)),
            repeat(
                done,
                () -> {
                  raiser.raiseTokens(FLOOR);
                  return true;
                })));

    assertThat(database.client().lock("job").acquire(WAIT).fencingToken()).isGreaterThan(FLOOR);
  }

  @OnEachDatabase
  @CiCases({"POSTGRESQL", "MARIADB"})
  void restoredGrantOfALiveSession_isReleasedAgain(StoreFixture database) throws Exception {
    database.useOwnServer(DatabaseServer::startWithLogins);
    database.tables();
    // InnoDB reports a table's creation in whole seconds.
    long created = database.clock();
    Waits.await("the next second").until(() -> database.clock() > created + 1_100_000);
    RawSession session = database.session();
    var request = session.acquire("job");
    String script = dump(database);
    session.release(request);
    restore(database, script);
    database.awaitEntries("job", 1);

    session.renew();

    database.awaitEntries("job", 0);
  }

  @Test
  void droppedTables_awaitPgRestore_butNotAnIdlePsql() throws Exception {
    try (StoreFixture database = new StoreFixture(DatabaseProgram.POSTGRESQL)) {
      String url = database.useOwnServer(DatabaseServer::start).jdbcUrl();
      database.update("CREATE USER app");
      database.update("GRANT ALL ON SCHEMA public TO app");
      // This role cannot see the statements of the tools.
      String address = url.replace("user=holdfast", "user=app") + "&createTables=true&timeout=2s";
      database.closeLater(DriverManager.getConnection(url + "&ApplicationName=psql"));
      LockClient client = database.connect(address);
      try (Connection tool = DriverManager.getConnection(url + "&ApplicationName=pg_restore")) {
        database.update("DROP TABLE holdfast_session, holdfast_resource");

        assertThatThrownBy(() -> client.lock("job").tryLock())
            .isInstanceOf(StoreUnavailableException.class);
        assertThatThrownBy(() -> database.connect(address))
            .isInstanceOf(StoreUnavailableException.class)
            .hasMessageContaining("pg_restore (process");
      }
      client.lock("job").acquire(WAIT).close();
    }
  }

  @OnEachDatabase
  void emptiedTable_isUsedWithinOneCall(StoreFixture database) throws Exception {
    LockClient client = database.client();
    client.lock("job").acquire().close();
    database.update("TRUNCATE TABLE " + database.resourceTable());

    assertThat(client.lock("job").tryLock()).isTrue();
  }

  private static Callable<Object> repeat(AtomicBoolean done, Callable<Object> call) {
    return () -> {
      while (!done.get()) {
        // A restore loses leases and is an outage, but a refusal would end callers' waits.
        if (catchThrowable(call::call) instanceof StoreRefusedException refusal) {
          throw refusal;
        }
      }
      return true;
    };
  }

  private String dump(StoreFixture database) throws IOException {
    Path file = folder.resolve("dump.sql");
    if (database.isPostgres()) {
      AdminTool.of(database.server(), "pg_dump").run("--clean", "--file=" + file, "postgres");
    } else {
      String tool = database.program() == DatabaseProgram.MYSQL ? "mysqldump" : "mariadb-dump";
      AdminTool.of(database.server(), tool).run("--hex-blob", "--result-file=" + file, "holdfast");
    }
    return Files.readString(file);
  }

  private String restore(StoreFixture database, String script) throws IOException {
    Path file = Files.writeString(folder.resolve("restore.sql"), script);
    DatabaseServer server = database.server();
    return switch (database.program()) {
      case POSTGRESQL ->
          AdminTool.of(server, "psql").runWithInput(file, "--set=ON_ERROR_STOP=1", "postgres");
      case MARIADB -> AdminTool.of(server, "mariadb").runWithInput(file, "holdfast");
      case MYSQL -> AdminTool.of(server, "mysql").runWithInput(file, "holdfast");
    };
  }
}
