package dev.holdfast.guard.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.holdfast.DistributedLock;
import dev.holdfast.DistributedReadWriteLock;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.guard.testing.Database;
import dev.holdfast.guard.testing.Store;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The work of a {@link FencedDatabase} call uses that call's locks again. */
class NestedPlainCallsTest {

  private static final Duration BEYOND_THE_TIMEOUT = Duration.ofHours(1);

  private PlainBank bank;
  private LockClient locks;
  private FencedDatabase database;

  private void start(Database product, Store store) {
    bank = new PlainBank(product.create(), store);
    bank.openAccount("a");
    locks = bank.locks();
    database = bank.database;
  }

  @AfterEach
  void stop() {
    try (PlainBank closed = bank) {
      closed.assertNothingLeaks();
    }
  }

  /** For example, "Ra Wb" is the read lock of a together with the write lock of b. */
  private DistributedLock lock(String members) {
    List<DistributedLock> all =
        Arrays.stream(members.split(" "))
            .map(it -> {
              DistributedReadWriteLock both = locks.readWriteLock(it.substring(1));
              return it.startsWith("R") ? both.readLock() : both.writeLock();
            })
            .toList();
    return all.size() == 1 ? all.get(0) : locks.multiLock(all);
  }

  private static void add(Connection connection) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      statement.executeUpdate("UPDATE account SET balance = balance + 1");
    }
  }

  private void runInner(String members) throws SQLException, InterruptedException {
    database.run(lock(members), BEYOND_THE_TIMEOUT, NestedPlainCallsTest::add);
  }

  private void assertRefused(String members) {
    assertThatThrownBy(() -> runInner(members))
        .isInstanceOf(IllegalStateException.class)
        .hasMessageContaining("lock 'a', which the call around it holds");
  }

  @ParameterizedTest
  @CsvSource({"H2, MEMORY", "POSTGRESQL, SQL"})
  void callThatWouldWaitForItsCaller_isRefusedAtOnce(Database product, Store store)
      throws Exception {
    start(product, store);
    List<String> cases =
        List.of(
            "Wa/Wa Wb",
            "Wa Wb/Wa",
            "Wa Wb/Wa Wb",
            "Wa Wb/Wa Wc",
            "Wa/Ra",
            "Ra/Wa",
            "Wa/Ra Wb",
            "Ra/Wa Wb");
    for (String pair : cases) {
      String[] sides = pair.split("/", 2);
      database.run(
          lock(sides[0]),
          outer -> {
            add(outer);
            assertRefused(sides[1]);
          });
    }
    assertThat(bank.committedBalance("a")).isEqualTo(cases.size());
    assertThat(lock("Wa Wb Wc").isLocked()).isFalse();
  }

  @Test
  void secondReader_waitsForOtherLocks_butNotBehindAWriter() throws Exception {
    start(Database.H2, Store.MEMORY);
    database.run(
        lock("Ra"),
        outer -> {
          runInner("Ra");
          lock("Wb").acquire().closeAfter(Duration.ofMillis(200));
          runInner("Ra Wb");

          CompletableFuture<Lease> writer = lock("Wa").acquireAsync(BEYOND_THE_TIMEOUT);
          await().until(() -> !lock("Wa").inspect().queue().isEmpty());
          assertRefused("Ra Wb");
          writer.cancel(true);
        });
    assertThat(bank.committedBalance("a")).isEqualTo(2);
  }

  @ParameterizedTest
  @CsvSource({"POSTGRESQL, SQL", "MARIADB, SQL", "H2, MEMORY"})
  // The work unlocks, which is the case under test.
  @SuppressWarnings("LockNotBeforeTry")
  void downgradeInsideTheWork_commits_unlessAWriterHasFollowed(Database product, Store store)
      throws Exception {
    start(product, store);
    DistributedLock writer = lock("Wa");
    DistributedLock reader = lock("Ra");
    writer.lock();
    database.run(
        writer,
        it -> {
          add(it);
          reader.lock();
          writer.unlock();
          add(it);
        });
    reader.unlock();

    writer.lock();
    assertThatThrownBy(() ->
            database.run(
                writer,
                it -> {
                  add(it);
                  reader.lock();
                  writer.unlock();
                  bank.recordHigherToken("a");
                }))
        .isInstanceOf(RolledBackException.class);
    reader.unlock();
    assertThat(bank.committedBalance("a")).isEqualTo(2);
  }
}
