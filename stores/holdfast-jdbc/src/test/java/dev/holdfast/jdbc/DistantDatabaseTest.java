package dev.holdfast.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.StoreUnavailableException;
import dev.holdfast.testing.ManualPage;
import dev.holdfast.testing.proxy.Direction;
import dev.holdfast.testing.proxy.TcpProxy;
import dev.holdfast.testing.server.DatabaseProgram;
import dev.holdfast.testing.server.DatabaseServer;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Checks the timeouts that the manual gives for a distant database. */
@Tag("slow")
@Tag("full")
class DistantDatabaseTest {
  private static final ManualPage PAGE = ManualPage.read("docs/stores/sql.md");

  @ParameterizedTest
  @CsvSource({
    "POSTGRESQL, 150",
    "POSTGRESQL, 300",
    "MARIADB, 150",
    "MARIADB, 300",
    "MYSQL, 150",
    "MYSQL, 300"
  })
  void documentedTimeouts_sufficeToConnectLockAndReconnect(DatabaseProgram program, int millis)
      throws InterruptedException {
    String row = "\\| " + millis + " ms \\| ";
    String options =
        "&connectTimeout="
            + PAGE.find(row + "(\\w+)")
            + "&timeout="
            + PAGE.find(row + "\\w+ \\| (\\w+)");
    DatabaseServer server = StoreFixture.SHARED.get(program);
    try (TestTables tables = new TestTables(server);
        TcpProxy proxy = delayed(server, millis)) {
      AtomicInteger roundTrips = countRoundTripsOfFirstConnection(proxy);
      try (LockClient client = LockClient.connect(tables.uriThrough(proxy.port()) + options);
          Lease held = client.lock("held").tryAcquire(Duration.ZERO).orElseThrow()) {
        // The page allows 100, which leaves a margin for TLS and a busy server.
        assertThat(roundTrips.get()).isBetween(10, 60);

        proxy.cut();
        client.lock("other").acquire(Duration.ofSeconds(60)).close();

        assertThat(held.isHeld()).isTrue();
      }
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"MARIADB", "MYSQL"})
  void defaultConnectTimeout_isTooShortForADistantServer(DatabaseProgram program) {
    DatabaseServer server = StoreFixture.SHARED.get(program);
    try (TestTables tables = new TestTables(server);
        TcpProxy proxy = delayed(server, 200)) {
      assertThatThrownBy(() -> LockClient.connect(tables.uriThrough(proxy.port())).close())
          .isInstanceOf(StoreUnavailableException.class)
          .hasMessageContaining("no answer in 5s");
    }
  }

  private static TcpProxy delayed(DatabaseServer server, int roundTripMillis) {
    TcpProxy proxy = TcpProxy.ofBytes("127.0.0.1", server.port());
    proxy.delay(Direction.TO_CLIENT, Duration.ofMillis(roundTripMillis));
    return proxy;
  }

  private static AtomicInteger countRoundTripsOfFirstConnection(TcpProxy proxy) {
    AtomicInteger count = new AtomicInteger();
    AtomicReference<Direction> last = new AtomicReference<>(Direction.TO_SERVER);
    proxy.observeChunks((direction, chunk) -> {
      boolean turned = last.getAndSet(direction) != direction;
      if (turned && direction == Direction.TO_CLIENT && proxy.connectionsAccepted() == 1) {
        count.incrementAndGet();
      }
    });
    return count;
  }
}
