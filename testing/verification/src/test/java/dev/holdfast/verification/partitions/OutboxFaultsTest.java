package dev.holdfast.verification.partitions;

import static dev.holdfast.verification.partitions.Outbox.PARTITIONS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.LockClient;
import dev.holdfast.testing.CiCases;
import dev.holdfast.testing.process.ChildJvm;
import dev.holdfast.testing.process.Polling;
import dev.holdfast.testing.server.DatabaseProgram;
import dev.holdfast.testing.server.DatabaseServer;
import dev.holdfast.testing.server.RedisServer;
import dev.holdfast.testing.server.SharedServers;
import dev.holdfast.verification.partitions.Relay.Held;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Three processes share the partitions of an outbox, while they and their store fail. */
@Tag("slow")
@Timeout(300)
class OutboxFaultsTest {

  private static final String SHORT_TTL = "ttl=2s";
  private static final SharedServers DATABASES = new SharedServers(DatabaseServer::startDurable);
  private static final AtomicInteger SCHEMAS = new AtomicInteger();

  enum Setup {
    REDIS_AND_MYSQL,
    POSTGRESQL_ALONE
  }

  @AfterAll
  static void stopDatabases() {
    DATABASES.close();
  }

  @ParameterizedTest
  @EnumSource
  @CiCases("POSTGRESQL_ALONE")
  void withFencing_noFaultLosesOrRepeatsAMessage(Setup setup) throws SQLException {
    try (Service service = new Service(setup, /* fenced= */ true, SHORT_TTL)) {
      Outbox outbox = service.outbox;
      Relay a = service.join("a");
      Relay b = service.join("b");
      Relay killed = service.join("killed");
      outbox.awaitSharedBy(a, b, killed);

      Held uncommitted = killed.holdAfterWrite();
      killed.process().kill();
      Relay c = service.launch("c");
      outbox.awaitSharedBy(a, b);
      c.join(PARTITIONS);
      outbox.awaitSharedBy(a, b, c);

      // Only the idle timeout lets the successor of the second worker proceed.
      Held stale = a.holdAfterRead();
      Held locking = a.holdAfterWrite();
      a.process().pause();
      Relay newA = service.launch("new-a");
      outbox.awaitSharedBy(b, c);
      a.finish(stale, locking);
      outbox.awaitSharedBy(a, b, c);

      Relay newB = service.launch("new-b");
      Relay newC = service.launch("new-c");
      replace(a, newA);
      outbox.awaitSharedBy(newA, b, c);
      replace(b, newB);
      outbox.awaitSharedBy(newA, newB, c);
      replace(c, newC);
      outbox.awaitSharedBy(newA, newB, newC);

      service.crashStoreUntilSessionsEnd(newA, newB, newC);
      outbox.awaitSharedBy(newA, newB, newC);

      Stream.of(newA, newB, newC).forEach(Relay::terminate);
      outbox.assertDeliveredOnceAndInOrder();
      assertThat(outbox.relaysOf(uncommitted.message())).singleElement().isNotEqualTo("killed");
      assertThat(outbox.relaysOf(stale.message())).singleElement().isNotEqualTo("a");
      assertThat(outbox.relaysOf(locking.message())).singleElement().isNotEqualTo("a");
    }
  }

  private static void replace(Relay old, Relay fresh) {
    old.terminate();
    fresh.join(PARTITIONS);
  }

  @ParameterizedTest
  @EnumSource
  @CiCases("POSTGRESQL_ALONE")
  void withoutFencing_aPauseRepeatsAMessage(Setup setup) throws SQLException {
    try (Service service = new Service(setup, /* fenced= */ false, SHORT_TTL)) {
      Outbox outbox = service.outbox;
      Relay a = service.join("a");
      Relay b = service.join("b");
      Relay c = service.join("c");
      outbox.awaitSharedBy(a, b, c);

      // Without an idle timeout, the row lock of another paused worker can block its successor.
      Held stale = a.holdAfterRead();
      a.process().pause();
      Polling.until(
          Relay.WAIT, () -> !outbox.relaysOf(stale.message()).isEmpty(), () -> "a successor");
      a.finish(stale);

      Stream.of(a, b, c).forEach(Relay::terminate);
      assertThat(outbox.relaysOf(stale.message())).hasSize(2).endsWith("a");
      assertThatThrownBy(outbox::assertDeliveredOnceAndInOrder)
          .hasMessageContaining("repeated messages");
    }
  }

  /** The paused worker's lease has not expired when it writes. The other member reclaims. */
  @Test
  @Tag("full")
  void redisRestartsEmptyDuringAPause_andNoMessageIsLostOrRepeated() throws SQLException {
    try (Service service = new Service(Setup.REDIS_AND_MYSQL, /* fenced= */ true, "ttl=10m")) {
      Outbox outbox = service.outbox;
      Relay a = service.join("a");
      Relay b = service.join("b");
      Relay c = service.launch("c");
      outbox.awaitSharedBy(a, b);

      Held stale = a.holdAfterRead();
      a.process().pause();
      service.crashStore();
      service.restartStore();
      c.join(PARTITIONS);
      outbox.awaitSharedBy(b, c);
      a.finish(stale);
      outbox.awaitSharedBy(a, b, c);

      Stream.of(a, b, c).forEach(Relay::terminate);
      outbox.assertDeliveredOnceAndInOrder();
    }
  }

  @ParameterizedTest
  @EnumSource
  @Tag("full")
  void memberThatWasPausedWhileTheCountChanged_deliversNothingMore(Setup setup)
      throws SQLException {
    try (Service service = new Service(setup, /* fenced= */ true, SHORT_TTL)) {
      Outbox outbox = service.outbox;
      Relay old = service.join("old");
      Relay fresh = service.launch("fresh");
      outbox.awaitSharedBy(old);

      // The new count has no lock for this partition, so no later token rejects the worker.
      Held stale = old.holdAfterRead();
      while (stale.partition() == 0) {
        old.process().send("continue");
        stale = old.holdAfterRead();
      }
      old.process().pause();
      service.awaitNoMember();
      fresh.join(1);
      outbox.awaitSharedBy(1, fresh);
      long beforeResume = outbox.lastDelivery();
      old.finish(stale);
      old.process().awaitError(line -> line.contains("runs no worker"), Relay.WAIT);
      outbox.awaitSharedBy(1, fresh);

      Stream.of(old, fresh).forEach(Relay::terminate);
      assertThat(outbox.relaysSince(beforeResume)).containsExactly("fresh");
      outbox.assertDeliveredOnceAndInOrder();
    }
  }

  /** The servers and processes of one test. */
  private static final class Service implements AutoCloseable {

    final Outbox outbox;
    private final DatabaseServer database;
    private final @Nullable RedisServer redis;
    private final String store;
    private final boolean fenced;
    private final List<Relay> relays = new ArrayList<>();

    Service(Setup setup, boolean fenced, String ttl) throws SQLException {
      this.fenced = fenced;
      boolean withRedis = setup == Setup.REDIS_AND_MYSQL;
      database = DATABASES.get(withRedis ? DatabaseProgram.MYSQL : DatabaseProgram.POSTGRESQL);
      outbox = Outbox.create(database.raw().createSchema("outbox" + SCHEMAS.incrementAndGet()));
      if (withRedis) {
        outbox.createGuardTable();
      }
      redis = withRedis ? RedisServer.start() : null;
      // A starting JVM on a busy machine can take seconds to load a driver.
      store =
          (redis == null
                  ? outbox.database().url() + "&createTables=true&"
                  : redis.uri() + "?longestTtl=1s&")
              + "connectTimeout=1m&"
              + ttl;
    }

    /** Starts a process that has not joined yet, so that its start overlaps with other waits. */
    Relay launch(String name) {
      ChildJvm jvm =
          ChildJvm.of(RelayMain.class, name, store, outbox.database().url(), "" + fenced);
      Relay relay = new Relay(name, jvm.withClassArchive().start());
      relays.add(relay);
      return relay;
    }

    Relay join(String name) {
      Relay relay = launch(name);
      relay.join(PARTITIONS);
      return relay;
    }

    void awaitNoMember() {
      try (LockClient locks = LockClient.connect(store)) {
        Polling.until(
            Relay.WAIT,
            () -> locks.lock("outbox/members").inspect().holders().isEmpty(),
            () -> "the members to expire");
      }
    }

    void crashStoreUntilSessionsEnd(Relay... members) {
      int[] printed = Stream.of(members).mapToInt(it -> it.process().lines().size()).toArray();
      crashStore();
      try {
        for (int i = 0; i < members.length; i++) {
          members[i].awaitLine("session lost", printed[i]);
        }
      } finally {
        restartStore();
      }
    }

    void crashStore() {
      if (redis == null) {
        database.crash();
      } else {
        redis.kill();
      }
    }

    /** Redis returns empty, and PostgreSQL with its data. */
    void restartStore() {
      if (redis == null) {
        database.restart();
      } else {
        redis.restartWithoutData();
      }
    }

    @Override
    public void close() {
      relays.forEach(relay -> relay.process().close());
      if (redis != null) {
        redis.close();
      }
    }
  }
}
