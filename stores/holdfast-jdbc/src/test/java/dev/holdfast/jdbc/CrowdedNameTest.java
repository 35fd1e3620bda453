package dev.holdfast.jdbc;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.jdbc.StatementInterceptor.HeldWrite;
import dev.holdfast.testing.CiCases;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;

/** Far more calls wait for one name than a client sends at once. */
@Tag("slow")
class CrowdedNameTest {

  private static final Duration WAIT = Duration.ofMinutes(2);
  private static final int READERS = 1500;

  @OnEachDatabase
  @CiCases("POSTGRESQL")
  void callOnAnotherName_overtakesMostOfThem_andTheyKeepTheirOrder(StoreFixture database)
      throws Exception {
    StatementInterceptor network = new StatementInterceptor(database.dataSource());
    LockClient client = database.connect(network.dataSource());
    client.lock("other").acquire().close();
    HeldWrite firstWrite = network.holdNextWrite();
    List<CompletableFuture<Lease>> readers = new ArrayList<>();
    for (int i = 0; i < READERS; i++) {
      readers.add(client.readWriteLock("job").readLock().fair().acquireAsync(WAIT));
    }
    firstWrite.awaitArrival();
    CompletableFuture<Lease> other = client.lock("other").acquireAsync(WAIT);

    firstWrite.deliver();

    // The tokens of all names follow the server's clock.
    List<Long> tokens = readers.stream().map(reader -> reader.join().fencingToken()).toList();
    assertThat(other.join().fencingToken()).isLessThan(tokens.get(READERS / 2));
    assertThat(tokens).isSorted();
  }
}
