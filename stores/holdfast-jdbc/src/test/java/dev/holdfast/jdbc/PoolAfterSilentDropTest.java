package dev.holdfast.jdbc;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.zaxxer.hikari.HikariDataSource;
import dev.holdfast.DistributedLock;
import dev.holdfast.LockClient;
import dev.holdfast.StoreUnavailableException;
import dev.holdfast.testing.CiCases;
import dev.holdfast.testing.ManualPage;
import dev.holdfast.testing.proxy.Direction;
import dev.holdfast.testing.proxy.TcpProxy;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Map;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * A firewall drops all connections before a client's first call, which needs two of them. Checks
 * the known break of a full pool, and each remedy in the manual.
 */
@Tag("slow")
class PoolAfterSilentDropTest {

  private static final String DATABASES = "dev.holdfast.jdbc.StoreFixture#ofSelectedDatabases";
  private static final ManualPage PAGE = ManualPage.read("docs/stores/sql.md");

  @ParameterizedTest
  @MethodSource(DATABASES)
  @CiCases("POSTGRESQL")
  void documentedPool_firstTryLockSucceeds(StoreFixture database) throws SQLException {
    TcpProxy proxy = database.proxy();
    HikariDataSource pool = fullPool(database, proxy);
    pool.setMaximumPoolSize(documented("maximumPoolSize"));
    pool.setMinimumIdle(documented("minimumIdle"));
    pool.setValidationTimeout(documented("validationTimeout"));

    assertThat(connectAndDrop(database, proxy, pool).tryLock()).isTrue();
    assertThat(database.row("job").entries()).hasSize(1);
  }

  @Tag("full")
  @ParameterizedTest
  @MethodSource(DATABASES)
  void noPool_firstTryLockSucceeds(StoreFixture database) throws SQLException {
    TcpProxy proxy = database.proxy();
    DataSource unpooled = database.dataSource(url(database, proxy));

    assertThat(connectAndDrop(database, proxy, unpooled).tryLock()).isTrue();
    assertThat(database.row("job").entries()).hasSize(1);
  }

  @Tag("full")
  @ParameterizedTest
  @MethodSource(DATABASES)
  void fullPool_firstCallThatWaitsSucceeds(StoreFixture database) throws Exception {
    TcpProxy proxy = database.proxy();
    DistributedLock lock = connectAndDrop(database, proxy, fullPool(database, proxy));

    assertThat(lock.tryLock(30, SECONDS)).isTrue();
    assertThat(database.row("job").entries()).hasSize(1);
  }

  @Tag("full")
  @ParameterizedTest
  @MethodSource(DATABASES)
  void fullPool_firstTryLockFails_andTheClientRecovers(StoreFixture database) throws Exception {
    TcpProxy proxy = database.proxy();
    DistributedLock lock = connectAndDrop(database, proxy, fullPool(database, proxy));

    assertThatThrownBy(lock::tryLock).isInstanceOf(StoreUnavailableException.class);

    assertThat(lock.tryLock(30, SECONDS)).isTrue();
    assertThat(database.row("job").entries()).hasSize(1);
  }

  private static int documented(String setting) {
    return Integer.parseInt(PAGE.find("`" + setting + "` \\| (\\d+)"));
  }

  private static HikariDataSource fullPool(StoreFixture database, TcpProxy proxy) {
    HikariDataSource pool = database.closeLater(new HikariDataSource());
    pool.setJdbcUrl(url(database, proxy));
    pool.setMaximumPoolSize(database.isPostgres() ? 3 : 2);
    return pool;
  }

  private static String url(StoreFixture database, TcpProxy proxy) {
    return database
        .server()
        .jdbcUrl()
        .replace(":" + database.server().port() + "/", ":" + proxy.port() + "/");
  }

  private static DistributedLock connectAndDrop(
      StoreFixture database, TcpProxy proxy, DataSource source) {
    Map<String, String> options = database.options();
    options.put("timeout", "4s");
    LockClient client = database.closeLater(JdbcLocks.builder(source, options).connect());
    proxy.forgetConnections();
    // Without a delay, both new connections can open in the 500 ms that two timeouts leave.
    proxy.delay(Direction.TO_CLIENT, Duration.ofMillis(50));
    return client.lock("job");
  }
}
