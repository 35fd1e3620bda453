package dev.holdfast.verification.compat;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.engine.time.SystemTime;
import dev.holdfast.engine.time.TimerThread;
import dev.holdfast.spi.LockStore;
import dev.holdfast.spi.Request;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.spi.StoreContext;
import dev.holdfast.spi.StoreSession;
import dev.holdfast.spi.Token;
import dev.holdfast.tck.Stores;
import dev.holdfast.tck.fixture.SessionLog;
import dev.holdfast.tck.fixture.TestSession;
import dev.holdfast.testing.Release;
import dev.holdfast.testing.server.DatabaseProgram;
import dev.holdfast.testing.server.DatabaseServer;
import dev.holdfast.testing.server.RawRedis;
import dev.holdfast.testing.server.RedisServer;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Clients of earlier releases under a raised floor. On Redis they follow it. On SQL, 0.3 follows it
 * row by row, and the tokens of a name never fall. Since 0.4, releases follow it everywhere and can
 * raise it.
 */
@Tag("slow")
class MixedFloorTest implements UsesReleases {

  private static final Duration WAIT = Duration.ofSeconds(30);
  private static final String OPTIONS = "timeout=30s&connectTimeout=1m";
  private static final long A_DAY = Token.of(TimeUnit.DAYS.toMicros(1), 0);

  @ParameterizedTest
  @MethodSource("dev.holdfast.verification.compat.Version#testedReleases")
  void redis_olderClientsFollowTheFloor(Version version) throws Exception {
    try (RedisServer server = RedisServer.start();
        LockClient current = LockClient.connect(server.uri() + "?" + OPTIONS);
        LockClient holder = version.connect(server.uri() + "?" + OPTIONS);
        LockClient waiter = version.connect(server.uri() + "?" + OPTIONS)) {
      Lease held = holder.lock("queued").acquire(WAIT);
      Future<Lease> waiting = waiter.lock("queued").acquireAsync();
      awaitWaiter(current, "queued");

      long floor = raiseByADay(current);

      held.close();
      assertThat(waiting.get(30, TimeUnit.SECONDS).fencingToken()).isGreaterThan(floor);
      floor = raiseByADay(current);
      // Opening a session sweeps the table that contains the counter.
      try (LockClient later = version.connect(server.uri() + "?" + OPTIONS)) {
        assertThat(nextToken(later, "unused")).isGreaterThan(floor);
      }
      assertTokensRise(current, holder);
    }
  }

  static Stream<Object[]> raisers() {
    return Version.pairsSince(Release.V0_4).map(List::toArray);
  }

  @ParameterizedTest
  @MethodSource("raisers")
  void redis_floorOfOneVersion_bindsTheOther(Version raising, Version following) throws Exception {
    try (RedisServer server = RedisServer.start();
        RawRedis redis = server.raw();
        LockClient raiser = raising.connect(server.uri() + "?" + OPTIONS);
        LockClient follower = following.connect(server.uri() + "?" + OPTIONS)) {
      long before = nextToken(follower, "job");

      long floor = Token.sequence(raiseByADay(raiser));
      follower.raiseTokens(before);

      assertThat(redis.command("HGET", "{hf:0}:s", "#")).isEqualTo(Long.toString(floor));
      long granted = Token.sequence(nextToken(follower, "job"));
      assertThat(granted).isGreaterThan(floor);
      assertThat(redis.command("HGET", "{hf:0}:s", "#")).isEqualTo(Long.toString(granted));
    }
  }

  @Tag("full")
  @ParameterizedTest
  @EnumSource(names = {"POSTGRESQL", "MARIADB"})
  void sql_olderClientsFollowTheFloorRowByRow(DatabaseProgram program) throws Exception {
    assumeTrue(program.isAvailable(), "No MySQL; dev/test --ci installs it");
    try (DatabaseServer server = DatabaseServer.start(program);
        LockClient current = LockClient.connect(uri(server));
        LockClient older = Version.of(Release.V0_3).connect(uri(server))) {
      long before = nextToken(older, "job");

      long floor = raiseByADay(current);

      assertThat(nextToken(older, "job")).isStrictlyBetween(before, floor);
      long raised = nextToken(current, "job");
      assertThat(raised).isGreaterThan(floor);
      assertThat(nextToken(older, "job")).isGreaterThan(raised);
      assertThat(nextToken(older, "unused")).isGreaterThan(floor);
      assertTokensRise(current, older);
    }
  }

  @Tag("full")
  @ParameterizedTest
  @EnumSource(names = {"POSTGRESQL", "MARIADB"})
  void sql_olderSweepKeepsTheFloor_andTheRowsAboveIt(DatabaseProgram program) throws Exception {
    assumeTrue(program.isAvailable(), "No MySQL; dev/test --ci installs it");
    try (DatabaseServer server = DatabaseServer.start(program);
        Connection connection = DriverManager.getConnection(server.jdbcUrl());
        Statement sql = connection.createStatement()) {
      long floor;
      long raised;
      try (LockClient current = LockClient.connect(uri(server))) {
        var _ = nextToken(current, "old");
        floor = raiseByADay(current);
        raised = nextToken(current, "job");
      }
      // Once these two rows are gone, the sweep has run.
      sql.executeUpdate("UPDATE holdfast_resource SET version = 1 WHERE name = 'Lold'");
      sql.executeUpdate("INSERT INTO holdfast_session VALUES ('expired', 1)");

      try (LockClient sweeper = Version.of(Release.V0_3).connect(uri(server))) {
        var _ = nextToken(sweeper, "opens-a-session");
        await()
            .atMost(WAIT)
            .until(() ->
                !sql.executeQuery("SELECT 1 FROM holdfast_resource WHERE name = 'Lold'").next()
                    && !sql.executeQuery("SELECT 1 FROM holdfast_session WHERE expires = 1")
                        .next());
      }

      try (LockClient older = Version.of(Release.V0_3).connect(uri(server));
          LockClient current = LockClient.connect(uri(server))) {
        assertThat(nextToken(older, "job")).isGreaterThan(raised);
        assertThat(nextToken(current, "unused")).isGreaterThan(floor);
      }
    }
  }

  @Tag("full")
  @ParameterizedTest
  @EnumSource(names = {"POSTGRESQL", "MARIADB"})
  void sql_olderSuccessorOfACrashedHolder_exceedsTheFloor_ifTheGrantWasResent(
      DatabaseProgram program) throws Exception {
    assumeTrue(program.isAvailable(), "No MySQL; dev/test --ci installs it");
    TimerThread timer = new TimerThread("holdfast-test-timer");
    try (DatabaseServer server = DatabaseServer.start(program);
        LockClient current = LockClient.connect(uri(server));
        LockClient older = Version.of(Release.V0_3).connect(uri(server))) {
      LockStore store =
          Stores.create(uri(server), new StoreContext("raw", "host", 1, new SystemTime(), timer));
      try {
        TestSession.await(store.connect());
        StoreSession holder =
            TestSession.await(store.openSession(0, Duration.ofMinutes(5), new SessionLog()));
        ResourceId lock = new ResourceId(ResourceKind.LOCK, "job");
        Request request =
            new Request(new RequestId("held"), lock, false, true, Optional.empty(), "main", "");
        TestSession.await(holder.request(request));
        Future<Lease> waiting = older.lock("job").acquireAsync();
        awaitWaiter(current, "job");

        long floor = raiseByADay(current);
        TestSession.await(holder.request(request));
        // Deletes the session without writing the lock's row, as an expiry does.
        TestSession.await(holder.close());
        try (LockClient other = Version.of(Release.V0_3).connect(uri(server))) {
          assertThat(other.lock("job").tryAcquire(Duration.ZERO)).isEmpty();
        }

        assertThat(waiting.get(30, TimeUnit.SECONDS).fencingToken()).isGreaterThan(floor);
      } finally {
        TestSession.await(store.close());
      }
    } finally {
      timer.close();
    }
  }

  private static void assertTokensRise(LockClient current, LockClient older) throws Exception {
    List<Long> tokens = new ArrayList<>();
    for (int round = 0; round < 5; round++) {
      tokens.add(nextToken(older, "shared"));
      var _ = raiseByADay(current);
      tokens.add(nextToken(older, "shared"));
      tokens.add(nextToken(current, "shared"));
    }
    assertThat(tokens).isSorted().doesNotHaveDuplicates();
  }

  private static String uri(DatabaseServer server) {
    return server.jdbcUrl() + "&createTables=true&" + OPTIONS;
  }

  private static void awaitWaiter(LockClient client, String name) {
    await().atMost(WAIT).until(() -> client.lock(name).inspect().queue().size() == 1);
  }

  private static long raiseByADay(LockClient client) {
    long floor = client.highestToken() + A_DAY;
    client.raiseTokens(floor);
    return floor;
  }

  private static long nextToken(LockClient client, String name) throws InterruptedException {
    try (Lease lease = client.lock(name).acquire(WAIT)) {
      return lease.fencingToken();
    }
  }
}
