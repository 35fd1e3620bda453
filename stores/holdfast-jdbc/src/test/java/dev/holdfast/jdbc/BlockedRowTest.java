package dev.holdfast.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.StoreUnavailableException;
import dev.holdfast.tck.fixture.Waits;
import dev.holdfast.testing.CiCases;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;

/**
 * A stalled transaction has locked one row, for which more calls wait than a client sends at once.
 */
@Tag("slow")
class BlockedRowTest {

  private static final Duration WAIT = Duration.ofMinutes(1);

  @OnEachDatabase
  @CiCases("MARIADB")
  void otherNames_areServed_andTheWaitersKeepTheirOrder(StoreFixture database) throws Exception {
    LockClient client = database.client();
    Lease held = database.client().lock("job").acquire();
    client.lock("other").acquire().close();
    Connection stalled = lockRow(database);
    List<CompletableFuture<Lease>> readers = queueReaders(client, 600);

    client.lock("other").acquireAsync().get(20, TimeUnit.SECONDS).close();

    stalled.rollback();
    database.awaitEntries("job", 601);
    held.close();
    assertThat(readers.stream().map(reader -> reader.join().fencingToken()).toList()).isSorted();
  }

  @OnEachDatabase
  @CiCases("POSTGRESQL")
  void timeoutsOfTheWaiters_doNotFailOtherNames(StoreFixture database) throws Exception {
    LockClient client = database.client("timeout=2s");
    database.client().lock("job").acquire();
    lockRow(database);
    // More than the limit on requests in doubt.
    queueReaders(client, 1200);
    CompletableFuture<Lease> last = client.fairLock("job").acquireAsync(Duration.ofSeconds(5));

    while (!last.isDone()) {
      client.lock("other").acquire(Waits.TIMEOUT).close();
    }

    assertThatThrownBy(last::join).hasCauseInstanceOf(StoreUnavailableException.class);
  }

  private static List<CompletableFuture<Lease>> queueReaders(LockClient client, int count) {
    List<CompletableFuture<Lease>> readers = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      readers.add(client.readWriteLock("job").readLock().fair().acquireAsync(WAIT));
    }
    return readers;
  }

  private static Connection lockRow(StoreFixture database) throws SQLException {
    var transaction = database.beginTransaction().sql();
    transaction.queryString(
        "SELECT fence FROM %s WHERE name = ? %s"
            .formatted(
                database.resourceTable(),
                database.isPostgres() ? "FOR SHARE" : "LOCK IN SHARE MODE"),
        StoreFixture.keyOf("job").bytes());
    return transaction.connection();
  }
}
