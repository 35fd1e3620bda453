package dev.holdfast.verification.compat;

import static dev.holdfast.testing.Release.V0_4;
import static dev.holdfast.testing.Release.V0_5;
import static dev.holdfast.testing.Release.V0_8;
import static dev.holdfast.testing.Release.V0_9;
import static org.awaitility.Awaitility.await;

import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.testing.Release;
import dev.holdfast.testing.server.RawDatabase;
import dev.holdfast.testing.server.RawRedis;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.time.Duration;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CountDownLatch;

/**
 * Writes the samples, with the classes of a release. {@link WriteSamples} runs it as a holder and
 * as a waiter, and sends each lines of the form {@code STORE STEP ADDRESS}.
 */
// The requests are meant to stay in the store until this process is killed.
@SuppressWarnings({"FutureReturnValueIgnored", "CheckReturnValue"})
final class SampleProgram {

  static final String READ = "read/ä 100%";
  static final String NOTE = "nightly run, 100% ü";
  static final int WAITERS = 3;
  static final Duration MINIMUM_HOLD = Duration.ofDays(30);

  /** The clock reaches this token in the year 2112. */
  static final long FLOOR = 1L << 62;

  /** Too large for a double to represent exactly, like real tokens. */
  static final long GUARD_TOKEN = (1L << 60) + 1;

  private static final Duration WAIT = Duration.ofSeconds(30);

  private final GuardedWrites guards = new GuardedWrites.Linked();
  private final Map<String, Lease> leases = new HashMap<>();
  private final Release release;
  private final SampleStore store;
  private LockClient client;

  private SampleProgram(Release release, SampleStore store) {
    this.release = release;
    this.store = store;
  }

  public static void main(String[] arguments) throws Exception {
    Release release = Release.valueOf(arguments[0]);
    Map<SampleStore, SampleProgram> programs = new EnumMap<>(SampleStore.class);
    for (String line = IO.readln(); line != null; line = IO.readln()) {
      String[] words = line.split(" ", 3);
      programs
          .computeIfAbsent(SampleStore.valueOf(words[0]), it -> new SampleProgram(release, it))
          .run(words[1], words[2]);
      IO.println("done " + line);
    }
  }

  private void run(String step, String address) throws Exception {
    switch (step) {
      case "hold" -> hold(address);
      case "wait" -> enqueue(address);
      case "raise" -> raise();
      case "release" -> leases.get("marked").close();
      case "pause" -> connect(address + "&longestTtl=10m", "holder").lock("held").acquireAsync();
      case "guard" -> guard(address);
      case "file" -> guards.file(Path.of(address), GUARD_TOKEN);
      default -> throw new IllegalArgumentException(step);
    }
  }

  private LockClient connect(String uri, String name) {
    String tables = store.isSql() ? "&createTables=true" : "";
    return LockClient.builder(uri + tables).clientName(name).connect();
  }

  private Lease acquire(DistributedLock lock) throws InterruptedException {
    Lease lease = lock.acquire(WAIT);
    leases.put(lock.name(), lease);
    IO.println("token " + store + " " + lease.fencingToken() + " " + lock.name());
    return lease;
  }

  private void hold(String uri) throws InterruptedException {
    client = connect(uri, "holder");
    acquire(client.lock("held").note(NOTE));
    acquire(client.lock("leased").leaseTime(Duration.ofMinutes(30)));
    if (store.keepsMinimumHolds(release)) {
      acquire(client.lock("minimum").atLeast(MINIMUM_HOLD)).close();
    }
    if (store.hasEveryPrimitive()) {
      acquire(client.readWriteLock(READ).readLock());
      acquire(client.lock("marked"));
      acquire(client.readWriteLock("crossed").writeLock());
      client.semaphore("permits").trySetPermits(5);
      client.semaphore("permits").addPermits(2);
      client.semaphore("permits").acquire(3, WAIT);
      client.countDownLatch("open").trySetCount(3);
      client.countDownLatch("open").countDown();
      client.countDownLatch("finished").trySetCount(1);
      client.countDownLatch("finished").countDown();
      if (release.isAtLeast(V0_9)) {
        Group.join(client);
      }
    }
    acquire(client.lock("released")).close();
  }

  /** A class of its own, because earlier releases lack the types of its lambda. */
  private static final class Group {
    static void join(LockClient client) throws InterruptedException {
      CountDownLatch working = new CountDownLatch(2);
      client
          .partitions("group", 2)
          .start(partition -> {
            working.countDown();
            partition.sleep(Duration.ofDays(1));
          });
      working.await();
    }
  }

  private void enqueue(String uri) {
    client = connect(uri, "waiter");
    for (int waiter = 0; waiter < WAITERS; waiter++) {
      client.lock("held").acquireAsync();
    }
    if (store.hasQueues()) {
      awaitQueue("held", 1);
    }
    if (store.hasEveryPrimitive()) {
      client.countDownLatch("open").awaitAsync();
      client.semaphore("permits").acquireAsync(6);
      client.lock("marked").acquireAsync();
      awaitQueue("marked", 1);
      // Readers that wait across a raise race to write the floor, and a loser needs a ticket.
      int readers = store == SampleStore.ETCD && release.isAtLeast(V0_5) ? 6 : 1;
      for (int reader = 1; reader <= readers; reader++) {
        connect(uri, "reader").readWriteLock("crossed").readLock().acquireAsync();
        awaitQueue("crossed", reader);
      }
    }
  }

  private void awaitQueue(String name, int size) {
    await().atMost(WAIT).until(() -> client.lock(name).inspect().queue().size() >= size);
  }

  private void raise() throws InterruptedException {
    if (store.hasQueues() && release.isAtLeast(V0_5)) {
      // The waiters share one request, so only the activity report has their number.
      await().atMost(WAIT).until(() -> client.inspect("held").get(0).queue().size() == WAITERS);
    }
    if (store.hasEveryPrimitive()) {
      if (release.isAtLeast(V0_4)) {
        client.raiseTokens(FLOOR);
      }
      leases.get("crossed").close();
      await().atMost(WAIT).until(() -> client.lock("crossed").inspect().queue().isEmpty());
      acquire(client.lock("last"));
    }
  }

  private void guard(String address) throws Exception {
    if (!store.isSql()) {
      String[] server = address.split(":", 2);
      try (RawRedis redis = RawRedis.connect(server[0], Integer.parseInt(server[1]))) {
        guards.redis(redis::command, GUARD_TOKEN);
      }
      return;
    }
    new RawDatabase(address)
        .execute(
            "CREATE TABLE report (id INT PRIMARY KEY, body BIGINT, fence BIGINT)",
            "INSERT INTO report VALUES (1, 0, 0)");
    try (Connection connection = DriverManager.getConnection(address)) {
      guards.fencedRow(connection, GUARD_TOKEN);
      guards.jdbc(connection, GUARD_TOKEN);
      guards.check(connection, "unchanged", GUARD_TOKEN);
      connection.commit();
    }
    if (release.isAtLeast(V0_8)) {
      guards.prune(address);
    }
  }
}
