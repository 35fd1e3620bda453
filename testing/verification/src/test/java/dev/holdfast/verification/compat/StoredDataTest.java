package dev.holdfast.verification.compat;

import static dev.holdfast.verification.compat.SampleProgram.FLOOR;
import static dev.holdfast.verification.compat.SampleProgram.GUARD_TOKEN;
import static dev.holdfast.verification.compat.SampleProgram.MINIMUM_HOLD;
import static dev.holdfast.verification.compat.SampleProgram.NOTE;
import static dev.holdfast.verification.compat.SampleProgram.READ;
import static dev.holdfast.verification.compat.SampleProgram.WAITERS;
import static java.time.Duration.ZERO;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockSummary;
import dev.holdfast.LockView;
import dev.holdfast.LockView.Holder;
import dev.holdfast.LockView.Waiter;
import dev.holdfast.guard.StaleTokenException;
import dev.holdfast.testing.Release;
import dev.holdfast.testing.server.RawDatabase;
import dev.holdfast.testing.server.RawRedis;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Today's code opens what each release has stored in {@link SampleProgram} before it was killed.
 */
@Tag("slow")
class StoredDataTest {

  private static final Duration WAIT = Duration.ofSeconds(30);

  private final GuardedWrites guards = new GuardedWrites.Linked();

  private interface Write {
    String perform(long token) throws Exception;
  }

  private static Stream<Arguments> samples(Predicate<SampleStore> stores) {
    return Stream.of(SampleStore.values())
        .filter(stores)
        .flatMap(store -> Stream.of(Release.values()).map(it -> Arguments.of(store, it)));
  }

  static Stream<Arguments> lockSamples() {
    return samples(store -> store != SampleStore.PAUSED_REDIS)
        .filter(it -> ((SampleStore) it.get()[0]).isIn((Release) it.get()[1]));
  }

  static Stream<Arguments> databaseSamples() {
    return samples(SampleStore::isSql);
  }

  @ParameterizedTest
  @MethodSource("lockSamples")
  void locks_areAsRecorded_andComeFreeWithHigherTokens(SampleStore store, Release release)
      throws Exception {
    Sample sample = Sample.read(release, store);
    try (SampleServer server = store.start(sample)) {
      try (LockClient client = LockClient.connect(store.uri(server))) {
        if (store.hasEveryPrimitive() && release.isAtLeast(Release.V0_4)) {
          // No clock or revision is that high, and this client has not yet seen a raised row.
          assertThat(sample.tokens().get("last")).isGreaterThan(FLOOR);
          assertNextTokenIsHigher(client.lock("unused"), FLOOR);
        }
        assertHolders(client, store, release, sample.tokens());
        if (store.hasEveryPrimitive()) {
          assertOtherPrimitives(client, release, sample.tokens());
        }
        assertNextTokenIsHigher(client.lock("released"), sample.tokens().get("released"));
      }

      server.endSessions();

      try (LockClient client = LockClient.connect(store.uri(server))) {
        for (var recorded : sample.tokens().entrySet()) {
          if (!recorded.getKey().equals("minimum")) {
            assertNextTokenIsHigher(client.lock(recorded.getKey()), recorded.getValue());
          }
        }
        if (store.keepsMinimumHolds(release)) {
          assertThat(client.lock("minimum").tryAcquire(ZERO)).isEmpty();
          assertThat(client.lock("minimum").remaining())
              .isBetween(MINIMUM_HOLD.minusHours(3), MINIMUM_HOLD.plusHours(1));
        }
        if (store.hasEveryPrimitive()) {
          assertPermitsAndLatchesWork(client);
        }
      }
    }
  }

  private static void assertHolders(
      LockClient client, SampleStore store, Release release, Map<String, Long> tokens)
      throws InterruptedException {
    for (String name : List.of("held", "leased")) {
      assertThat(client.lock(name).tryAcquire(ZERO)).as(name).isEmpty();
      assertThat(holder(client, name).fencingToken()).as(name).isEqualTo(tokens.get(name));
    }
    if (store.keepsMinimumHolds(release)) {
      assertThat(client.lock("minimum").tryAcquire(ZERO)).isEmpty();
    }
    if (store.hasQueues()) {
      LockView held = client.inspect("held").getFirst();
      assertThat(held.holders().getFirst().party())
          .returns("holder", LockView.Party::client)
          .returns("localhost", LockView.Party::host)
          .returns(NOTE, LockView.Party::note);
      assertThat(held.queue())
          .extracting(waiter -> waiter.party().client())
          .containsOnly("waiter")
          .hasSize(release.isAtLeast(Release.V0_5) ? WAITERS : 1);
    }
  }

  private static void assertOtherPrimitives(
      LockClient client, Release release, Map<String, Long> tokens) {
    List<String> names =
        new ArrayList<>(
            List.of("held", "leased", "marked", "crossed", "last", "permits", "open", READ));
    if (release.isAtLeast(Release.V0_2)) {
      names.add("minimum");
      assertThat(holder(client, "minimum"))
          .returns(true, Holder::minimumHoldOnly)
          .returns(tokens.get("minimum"), Holder::fencingToken);
    }
    if (release.isAtLeast(Release.V0_9)) {
      names.addAll(List.of("group/members", "group/0", "group/1"));
      assertThat(holder(client, "group/members").party().note())
          .startsWith(holder(client, "group/1").party().note() + " since=")
          .endsWith(" partitions=2");
    }
    assertThat(client.list("*").map(LockSummary::name)).containsExactlyInAnyOrderElementsOf(names);

    assertThat(holder(client, "last").fencingToken()).isEqualTo(tokens.get("last"));
    assertThat(holder(client, READ))
        .returns(1, Holder::units)
        .returns(tokens.get(READ), Holder::fencingToken);
    // Its holder has released it, in SQL with a mark.
    assertThat(client.lock("marked").inspect().holders())
        .noneMatch(holder -> holder.party().client().equals("holder"));

    LockView permits = client.semaphore("permits").inspect();
    assertThat(permits.capacity()).isEqualTo(7);
    assertThat(permits.holders()).extracting(Holder::units).containsExactly(3);
    assertThat(permits.queue()).extracting(Waiter::units).containsExactly(6);
    assertThat(client.countDownLatch("open").getCount()).isEqualTo(2);
  }

  private static void assertPermitsAndLatchesWork(LockClient client) throws InterruptedException {
    assertThat(client.semaphore("permits").trySetPermits(1)).isFalse();
    assertThat(client.semaphore("permits").availablePermits()).isEqualTo(7);
    client.semaphore("permits").acquire(7, WAIT).release();

    client.countDownLatch("open").countDown();
    assertThat(client.countDownLatch("open").getCount()).isOne();
    client.countDownLatch("open").countDown();
    assertThat(client.countDownLatch("open").await(WAIT)).isTrue();
    assertThat(client.countDownLatch("finished").trySetCount(4)).isTrue();
  }

  private static Holder holder(LockClient client, String name) {
    List<Holder> holders = client.lock(name).inspect().holders();
    assertThat(holders).as(name).hasSize(1);
    return holders.getFirst();
  }

  private static void assertNextTokenIsHigher(DistributedLock lock, long recorded)
      throws InterruptedException {
    try (Lease lease = lock.acquire(WAIT)) {
      assertThat(lease.fencingToken()).as(lock.name()).isGreaterThan(recorded);
    }
  }

  @ParameterizedTest
  @EnumSource(from = "V0_2")
  void sweepIndex_leadsToTheKeysOfDeadHolders(Release release) throws Exception {
    try (var server = new RedisSampleServer(1, Sample.read(release, SampleStore.REDIS));
        RawRedis redis = server.raw(0)) {
      server.endSessions();
      assertThat(redis.command("EXISTS", "{hf:0}:l:leased")).isEqualTo(1L);

      try (LockClient client = LockClient.connect(SampleStore.REDIS.uri(server))) {
        client.lock("unused").acquire(WAIT).close();

        await().atMost(WAIT).until(() -> redis.command("EXISTS", "{hf:0}:l:leased").equals(0L));
      }
    }
  }

  @ParameterizedTest
  @EnumSource(from = "V0_6")
  void gracePeriod_delaysGrantsUntilItsEnd(Release release) throws Exception {
    SampleStore store = SampleStore.PAUSED_REDIS;
    try (SampleServer server = store.start(Sample.read(release, store))) {
      try (LockClient client = LockClient.connect(store.uri(server))) {
        Future<Lease> waiting = client.lock("unused").acquireAsync();
        await()
            .atMost(WAIT)
            .until(() -> client.storeProblem().orElse("").contains("grants no locks"));
        assertThat(waiting).isNotDone();
      }

      server.endSessions();

      try (LockClient client = LockClient.connect(store.uri(server))) {
        assertThat(client.lock("unused").tryAcquire(WAIT)).isPresent();
      }
    }
  }

  @ParameterizedTest
  @EnumSource
  void guardedFile_rejectsStaleTokens(Release release, @TempDir Path folder) throws Exception {
    try (Stream<Path> files = Files.list(Sample.folder(release).resolve("file-guard"))) {
      for (Path file : files.toList()) {
        Files.copy(file, folder.resolve(file.getFileName()));
      }
    }

    assertOnlyNewerTokenIsAccepted(token -> guards.file(folder.resolve("report"), token));
  }

  @ParameterizedTest
  @EnumSource
  void guardedRedisValue_rejectsStaleTokens(Release release) throws Exception {
    try (var server = new RedisSampleServer(1, Sample.read(release, SampleStore.REDIS));
        RawRedis redis = server.raw(0)) {
      assertOnlyNewerTokenIsAccepted(token -> guards.redis(redis::command, token));
    }
  }

  @ParameterizedTest
  @MethodSource("databaseSamples")
  void guardTables_rejectStaleTokens_andArePruned(SampleStore store, Release release)
      throws Exception {
    try (SampleServer server = store.start(Sample.read(release, store));
        Connection connection = DriverManager.getConnection(server.address())) {
      assertOnlyNewerTokenIsAccepted(token -> guards.fencedRow(connection, token));
      assertOnlyNewerTokenIsAccepted(token -> guards.jdbc(connection, token));

      if (release.isAtLeast(Release.V0_8)) {
        RawDatabase database = new RawDatabase(server.address());
        database.execute("UPDATE holdfast_guard_seen SET seen_at = seen_at - 8 * 86400");
        assertThat(guards.prune(server.address())).isOne();
        assertThat(database.query("SELECT token FROM holdfast_guard"))
            .isEqualTo(Long.toString(GUARD_TOKEN + 1));
      }
    }
  }

  private static void assertOnlyNewerTokenIsAccepted(Write write) throws Exception {
    assertThatThrownBy(() -> write.perform(GUARD_TOKEN - 1))
        .isInstanceOf(StaleTokenException.class)
        .hasMessageContaining(Long.toString(GUARD_TOKEN));
    assertThat(write.perform(GUARD_TOKEN + 1)).isEqualTo(Long.toString(GUARD_TOKEN));
  }
}
