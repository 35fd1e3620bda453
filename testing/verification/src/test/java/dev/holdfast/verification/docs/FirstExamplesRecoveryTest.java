package dev.holdfast.verification.docs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.ClientClosedException;
import dev.holdfast.LockClient;
import dev.holdfast.spi.TimeSource;
import dev.holdfast.tck.time.PausableTime;
import dev.holdfast.testing.server.DatabaseProgram;
import dev.holdfast.testing.server.DatabaseServer;
import dev.holdfast.testing.server.EtcdServer;
import dev.holdfast.testing.server.RawRedis;
import dev.holdfast.testing.server.RedisServer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs the first example of every primitive in two clients, through incidents of the store. */
@Tag("slow")
@Timeout(value = 5, unit = TimeUnit.MINUTES)
class FirstExamplesRecoveryTest {

  private static final String API = "holdfast-core/src/main/java/dev/holdfast/";
  private static final Duration PATIENCE = Duration.ofSeconds(90);
  private static final Duration OUTAGE = Duration.ofSeconds(70);

  private enum Example {
    LOCK("docs/primitives/lock.md", "updating the order"),
    LOCK_JAVADOC(API + "DistributedLock.java", "Processing the order"),
    READ_WRITE_LOCK("docs/primitives/read-write-lock.md", "change them"),
    MULTI_LOCK("docs/primitives/multi-lock.md", "credit with token"),
    SEMAPHORE("docs/primitives/semaphore.md", "printing"),
    LATCH("docs/primitives/latch.md", "all parts are imported"),
    ELECTION("docs/primitives/election.md", "leading with token");

    final String file;
    final String outputOfARun;

    Example(String file, String outputOfARun) {
      this.file = file;
      this.outputOfARun = outputOfARun;
    }
  }

  private final Deque<AutoCloseable> resources = new ArrayDeque<>();
  private final List<LockClient> clients = new ArrayList<>();
  private final Map<Example, List<RunningExample>> running = new EnumMap<>(Example.class);

  @TempDir Path folder;

  @AfterEach
  void close() throws Exception {
    for (AutoCloseable resource : resources) {
      resource.close();
    }
  }

  @Test
  void electionJavadoc_showsTheLoopOfThePage() {
    assertThat(RunningExample.codeIn(API + "LeaderElection.java"))
        .isEqualTo(RunningExample.codeIn(Example.ELECTION.file));
  }

  @Test
  void everyExample_recoversFromAnOutage_andFromAnEmptyRestart() throws Exception {
    RedisServer redis = closeLater(RedisServer.start());
    PausableTime timers = closeLater(new PausableTime());
    SkippingClock clock = new SkippingClock();
    start(() ->
        LockClient.builder(redis.uri() + "?longestTtl=4s")
            .sessionTtl(Duration.ofSeconds(4))
            .time(clock, timers)
            .connect());

    redis.shutDown();
    await()
        .atMost(PATIENCE)
        .untilAsserted(() -> {
          // A campaign gives up after 30 seconds, whatever the TTL.
          clock.skip(Duration.ofSeconds(5));
          assertCandidatesReported("StoreUnavailableException");
        });
    redis.restartWithData();
    awaitFurtherRuns();

    redis.restartWithoutData();
    awaitFurtherRuns();

    candidates().get(0).interrupt();
    assertThat(candidates().get(0).end().get()).isInstanceOf(InterruptedException.class);
    clients.get(1).close();
    assertThat(candidates().get(1).end().get()).isInstanceOf(ClientClosedException.class);
  }

  @Test
  void election_recoversFromAFullRedis() throws Exception {
    RedisServer redis = closeLater(RedisServer.start());
    RawRedis raw = closeLater(redis.raw());
    LockClient client = closeLater(LockClient.connect(redis.uri()));
    raw.command("CONFIG", "SET", "maxmemory", "1");
    start(Example.ELECTION, client);
    await().atMost(PATIENCE).untilAsserted(() -> assertCandidatesReported("StoreRefusedException"));
    raw.command("CONFIG", "SET", "maxmemory", "0");
    awaitFurtherRuns();
  }

  @Test
  @Tag("full")
  void everyExample_recoversWithDefaults_onRedis() throws Exception {
    RedisServer redis = closeLater(RedisServer.start());
    assertRecovery(redis.uri(), redis::shutDown, redis::restartWithData);
    redis.restartWithoutData();
    awaitFurtherRuns();
  }

  @Test
  @Tag("full")
  void everyExample_recoversWithDefaults_onPostgres() throws Exception {
    DatabaseServer server = closeLater(DatabaseServer.start(DatabaseProgram.POSTGRESQL));
    assertRecovery(server.jdbcUrl() + "&createTables=true", server::shutDown, server::restart);
  }

  @Test
  @Tag("full")
  void everyExample_recoversWithDefaults_onEtcd() throws Exception {
    EtcdServer etcd = closeLater(EtcdServer.startOnDisk());
    assertRecovery(etcd.uri(), etcd::kill, etcd::restart);
  }

  private void assertRecovery(String uri, Runnable stop, Runnable restart) throws Exception {
    start(() -> LockClient.connect(uri));
    stop.run();
    await()
        .pollDelay(OUTAGE)
        .atMost(OUTAGE.plus(PATIENCE))
        .untilAsserted(() -> assertCandidatesReported("StoreUnavailableException"));
    restart.run();
    awaitFurtherRuns();
  }

  private void start(Supplier<LockClient> connect) throws Exception {
    for (int i = 0; i < 2; i++) {
      LockClient client = closeLater(connect.get());
      clients.add(client);
      for (Example example : Example.values()) {
        start(example, client);
      }
    }
    awaitFurtherRuns();
  }

  private void start(Example example, LockClient client) throws Exception {
    Path classes = Files.createTempDirectory(folder, "example");
    running
        .computeIfAbsent(example, key -> new ArrayList<>())
        .add(closeLater(new RunningExample(example.file, client, classes)));
  }

  /** Awaits three runs of each example in every client; of the election, in any client. */
  private void awaitFurtherRuns() {
    running.values().forEach(instances -> instances.forEach(RunningExample::clearOutput));
    await().atMost(PATIENCE).untilAsserted(() -> running.forEach(this::assertThreeRuns));
  }

  private void assertThreeRuns(Example example, List<RunningExample> instances) {
    List<List<String>> outputs = instances.stream().map(RunningExample::output).toList();
    assertThat(outputs)
        .as("%s: %s", example, outputs.stream().flatMap(List::stream).distinct().limit(5).toList())
        .map(lines -> lines.stream().filter(line -> line.startsWith(example.outputOfARun)).count())
        .filteredOn(runs -> runs >= 3)
        .hasSizeGreaterThanOrEqualTo(example == Example.ELECTION ? 1 : instances.size());
    assertThat(instances).allSatisfy(instance -> assertThat(instance.end()).isNotDone());
  }

  private void assertCandidatesReported(String exception) {
    for (RunningExample candidate : candidates()) {
      assertThat(candidate.output()).anyMatch(line -> line.contains(exception));
    }
  }

  private List<RunningExample> candidates() {
    return Objects.requireNonNull(running.get(Example.ELECTION));
  }

  private <T extends AutoCloseable> T closeLater(T resource) {
    resources.push(resource);
    return resource;
  }

  /** Real time that can jump ahead, so that a short outage is a long one for the clients. */
  private static final class SkippingClock implements TimeSource {

    private final AtomicLong skippedNanos = new AtomicLong();

    void skip(Duration time) {
      skippedNanos.addAndGet(time.toNanos());
    }

    @Override
    public long nanos() {
      return System.nanoTime() + skippedNanos.get();
    }

    @Override
    public long wallMillis() {
      return System.currentTimeMillis();
    }
  }
}
