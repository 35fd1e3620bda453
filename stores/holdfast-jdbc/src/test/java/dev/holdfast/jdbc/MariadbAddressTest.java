package dev.holdfast.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.LockClient;
import dev.holdfast.StoreRefusedException;
import dev.holdfast.testing.server.DatabaseProgram;
import dev.holdfast.testing.server.DatabaseServer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("slow")
class MariadbAddressTest {

  @ParameterizedTest
  @CsvSource({"?user=root, no database is selected", "/mysql?tcpKeepIdle=bogus, bogus"})
  void configurationError_isARefusal(String rest, String message) {
    int port = StoreFixture.SHARED.get(DatabaseProgram.MARIADB).port();
    assertThatThrownBy(() -> LockClient.connect("mariadb://127.0.0.1:" + port + rest))
        .isInstanceOf(StoreRefusedException.class)
        .hasMessageContaining(message);
  }

  @ParameterizedTest
  @ValueSource(strings = {"mariadb", "mysql"})
  void client_skipsAReadOnlyHost(String scheme) {
    DatabaseServer primary = StoreFixture.SHARED.get(DatabaseProgram.MARIADB);
    try (DatabaseServer replica =
            DatabaseServer.startWith(DatabaseProgram.MARIADB, "--read-only=ON");
        TestTables tables = new TestTables(primary)) {
      String address =
          tables.uri().replace("mariadb://", scheme + "://127.0.0.1:" + replica.port() + ",");
      try (LockClient client = LockClient.connect(StoreFixture.patient(address))) {
        assertThat(client.lock("a").tryLock()).isTrue();
        assertThat(tables.usedRows()).hasSize(1);
        client.lock("a").unlock();
      }
    }
  }
}
