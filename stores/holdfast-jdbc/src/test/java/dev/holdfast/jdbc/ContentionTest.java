package dev.holdfast.jdbc;

import static java.util.concurrent.TimeUnit.MINUTES;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.jdbc.state.WriteTurns;
import dev.holdfast.jdbc.table.Tables;
import dev.holdfast.spi.Token;
import dev.holdfast.testing.CiCases;
import dev.holdfast.testing.process.Polling;
import dev.holdfast.testing.proxy.Direction;
import dev.holdfast.testing.proxy.TcpProxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;

/** Clients that compete with faster clients, and with locks on the table. */
class ContentionTest {

  @OnEachDatabase
  void slowClient_acquiresAndReleases_whileFasterClientsChangeTheRowConstantly(
      StoreFixture database) throws Exception {
    TcpProxy proxy = database.proxy();
    LockClient slow = database.connect(database.tables().uriThrough(proxy.port()) + "&timeout=2s");
    slow.semaphore("busy").trySetPermits(5);
    proxy.delay(Direction.TO_SERVER, Duration.ofMillis(20));
    AtomicBoolean done = new AtomicBoolean();
    CountDownLatch running = new CountDownLatch(2);
    AtomicInteger fastCycles = new AtomicInteger();
    List<Callable<Boolean>> tasks = new ArrayList<>();
    for (LockClient fast : List.of(database.client(), database.client())) {
      tasks.add(() -> {
        fast.semaphore("busy").acquire(1).close();
        running.countDown();
        for (; !done.get(); fastCycles.incrementAndGet()) {
          fast.semaphore("busy").acquire(1).close();
        }
        return true;
      });
    }
    tasks.add(() -> {
      try {
        assertThat(running.await(1, MINUTES)).isTrue();
        // Only cycles that had competition count.
        for (int contended = 0; contended < 5; ) {
          int before = fastCycles.get();
          slow.semaphore("busy").acquire(1).close();
          contended += fastCycles.get() > before ? 1 : 0;
        }
        return true;
      } finally {
        done.set(true);
      }
    });

    StoreFixture.inParallel(tasks);

    assertThat(slow.semaphore("busy").availablePermits()).isEqualTo(5);
  }

  @OnEachDatabase
  void reservationOfADeadClient_expires(StoreFixture database) throws Exception {
    LockClient client = database.client();
    client.lock("job").acquire().close();
    long reservedAt = database.clock();
    database
        .direct()
        .writer()
        .append(StoreFixture.keyOf("job"), WriteTurns.reservation("dead", reservedAt, 300_000));

    Lease lease = client.lock("job").acquire();

    assertThat(Token.sequence(lease.fencingToken())).isGreaterThanOrEqualTo(reservedAt + 300_000);
    lease.close();
    assertThat(database.row("job").state()).isEmpty();
  }

  @OnEachDatabase
  @Tag("slow")
  @CiCases("POSTGRESQL")
  void lockOnTheResourceTable_losesNoLease_andLeavesNoWaitingConnections(StoreFixture database)
      throws Exception {
    // With this option of the test's URL, the driver would wait for the table lock when it
    // reconnects.
    String uri = database.tables().uri().replace("&createDatabaseIfNotExist=true", "");
    Lease lease = database.connect(uri + "&ttl=4s&timeout=2s").lock("job").acquire();
    Tables maintenance = database.beginTransaction();
    String table = database.resourceTable();
    maintenance.sql().update("LOCK TABLE " + table + (database.isPostgres() ? "" : " WRITE"));
    long end = System.nanoTime() + SECONDS.toNanos(6);
    String waiting =
        database.isPostgres()
            ? "pg_locks WHERE NOT granted AND relation = '%s'::regclass".formatted(table)
            : "information_schema.processlist WHERE state LIKE 'Waiting for table%'";

    Polling.until(
        Duration.ofMinutes(1),
        () -> {
          assertThat(lease.isHeld()).isTrue();
          String count =
              database.tables().run(t -> t.sql().queryString("SELECT count(*) FROM " + waiting));
          assertThat(count).matches("[0-3]");
          return System.nanoTime() - end > 0;
        },
        () -> "more than a TTL to pass");
    maintenance.sql().connection().close();
  }
}
