package dev.holdfast.guard.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.RevokeMode;
import dev.holdfast.guard.StaleTokenException;
import dev.holdfast.testing.proxy.TcpProxy;
import dev.holdfast.testing.server.RedisServer;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** What a rejection tells the operator. */
@Tag("slow")
class AdviceTest {

  private static final Duration WAIT = Duration.ofSeconds(30);

  /** Far above the tokens that a clock gives. */
  private static final long AHEAD = 7_000_000_000_000_000_000L;

  private final JdbcGuard guard = JdbcGuard.inTable(GuardDatabase.uniqueName("advice"));
  private final String store = "memory://" + guard.table();
  @AutoClose private final LockClient client = LockClient.connect(store);
  private GuardDatabase database = GuardDatabase.H2;

  private static long withMargin(long token) {
    return (token + 3_600_000_000L * 1024) | 1023;
  }

  private void accept(String resource, long token) throws SQLException {
    try (Connection connection = database.connect()) {
      guard.createTable(connection);
      connection.setAutoCommit(false);
      guard.check(connection, resource, token);
      connection.commit();
    }
  }

  private StaleTokenException check(Lease lease) throws SQLException {
    try (Connection connection = database.begin()) {
      return catchThrowableOfType(StaleTokenException.class, () -> guard.check(connection, lease));
    }
  }

  @ParameterizedTest
  @MethodSource("dev.holdfast.guard.jdbc.GuardDatabase#levels")
  void storeIsBehind_commandCoversAllRows_unlessAScanWouldLock(GuardDatabase.Level level)
      throws Exception {
    database = level.database();
    accept("a", AHEAD);
    accept("b", AHEAD + 5_000);
    accept("beyond every store", Long.MAX_VALUE);
    long above = level.isolation() == Connection.TRANSACTION_SERIALIZABLE ? AHEAD : AHEAD + 5_000;
    try (Lease lease = client.lock("a").acquire(WAIT);
        Connection connection = database.connect()) {
      connection.setTransactionIsolation(level.isolation());
      connection.setAutoCommit(false);

      assertThat(
              catchThrowableOfType(StaleTokenException.class, () -> guard.check(connection, lease)))
          .hasMessageStartingWith("Stale token " + lease.fencingToken() + " for 'a'")
          .hasMessageContaining("tokens are behind")
          .hasMessageEndingWith(
              "holdfast tokens raise --url " + store + " --above " + withMargin(above));
      assertThat(guard.acceptedToken(connection, "a")).hasValue(AHEAD);
    }
  }

  @Test
  void leaseTime_isStatedOnlyIfItHasEndedTheLease() throws Exception {
    accept("a", AHEAD);
    try (Lease valid = client.lock("a").leaseTime(WAIT).acquire(WAIT)) {
      assertThat(check(valid)).hasMessageNotContaining("lease time");
    }
    Lease expired = client.lock("a").leaseTime(Duration.ofMillis(3)).acquire(WAIT);
    client.lock("a").acquire(WAIT).close();

    assertThat(check(expired)).hasMessageContaining("lease time of 3ms had run out");
  }

  @Test
  void afterTheRaise_onlyANewLeaseIsNeeded() throws Exception {
    accept("a", AHEAD);
    try (Lease lease = client.lock("a").acquire(WAIT)) {
      client.raiseTokens(AHEAD);
      assertThat(check(lease))
          .hasMessageContaining("acquire a new one")
          .hasMessageNotContaining("tokens raise");
    }
    try (Lease lease = client.lock("a").acquire(WAIT)) {
      assertThat(check(lease)).isNull();
    }
  }

  @Test
  void multiLock_isExplainedToo() throws Exception {
    accept("b", AHEAD);
    try (Lease lease = client.multiLock(client.lock("a"), client.lock("b")).acquire(WAIT)) {
      assertThat(check(lease)).hasMessageEndingWith("--above " + withMargin(AHEAD));
    }
  }

  @Test
  void readerBehindAnotherReader_isNotToldToRaise() throws Exception {
    try (LockClient other = LockClient.connect(store);
        Lease first = client.readWriteLock("a").readLock().acquire(WAIT);
        Lease second = other.readWriteLock("a").readLock().acquire(WAIT)) {
      accept("a", second.fencingToken());
      assertThat(check(first)).hasMessageNotContaining("tokens raise");
    }
  }

  @Test
  void bareToken_getsAConditionalHint() throws Exception {
    accept("a", AHEAD);
    assertThat(catchThrowableOfType(StaleTokenException.class, () -> accept("a", 1)))
        .hasMessageContaining("stop this work. If new leases are rejected too");
  }

  @Test
  @Tag("slow")
  void revokedHolderThatHasNotNoticed_getsOnlyTheConditionalHint() throws Exception {
    try (RedisServer redis = RedisServer.start();
        TcpProxy network = TcpProxy.ofBytes(redis.host(), redis.port());
        LockClient holder = LockClient.connect("redis://127.0.0.1:" + network.port());
        LockClient operator = LockClient.connect(redis.uri())) {
      accept("a", AHEAD);
      Lease lease = holder.lock("a").acquire(WAIT);
      network.blackHole();
      operator.revoke("a", lease.fencingToken(), RevokeMode.FORCE, Duration.ZERO);

      assertThat(check(lease).advice().orElseThrow())
          .startsWith("If new leases are rejected too")
          .doesNotContain("--above");
      assertThat(lease.isHeld()).isTrue();
      network.close();
    }
  }

  @Test
  @Tag("slow")
  void holderWhoseRecordIsGone_getsNoAdvice() throws Exception {
    try (RedisServer redis = RedisServer.start();
        LockClient holder = LockClient.connect(redis.uri())) {
      accept("a", AHEAD);
      Lease lease = holder.lock("a").acquire(WAIT);
      assertThat(check(lease)).hasMessageContaining("tokens are behind");

      redis.raw().command("DEL", "{hf:0}:l:a");
      assertThat(check(lease).advice()).isEmpty();
    }
  }
}
