package dev.holdfast.verification.redisson;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockLostException;
import dev.holdfast.LockSummary;
import dev.holdfast.LockView;
import dev.holdfast.LossReason;
import dev.holdfast.cli.admin.AdminCommand;
import dev.holdfast.cli.admin.ListTask;
import dev.holdfast.cli.admin.ShowTask;
import dev.holdfast.engine.time.SystemTime;
import dev.holdfast.engine.time.TimerThread;
import dev.holdfast.redis.RedisStoreProvider;
import dev.holdfast.spi.LockStore;
import dev.holdfast.spi.ReleaseAnswer;
import dev.holdfast.spi.Request;
import dev.holdfast.spi.RequestAnswer;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.spi.Scheduler;
import dev.holdfast.spi.StoreAddress;
import dev.holdfast.spi.StoreContext;
import dev.holdfast.spi.StoreSession;
import dev.holdfast.tck.fixture.SessionLog;
import dev.holdfast.testing.CiCases;
import dev.holdfast.testing.server.RawRedis;
import dev.holdfast.testing.server.RedisCluster;
import dev.holdfast.testing.server.RedisSentinel;
import dev.holdfast.testing.server.RedisServer;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests Holdfast together with each Redisson version, on each topology. Locks last ten minutes and
 * Holdfast's polling is disabled, so only the pub/sub unlock message can wake a waiter before the
 * test times out.
 */
@Tag("slow")
class RedissonInteropTest {

  private static final Duration WAIT = InstanceProcess.WAIT;

  /** Maps each lock name to the suffix of its Redisson pub/sub channel. */
  private static final Map<String, String> CHANNEL_SUFFIXES =
      Map.of("orders", "{orders}", "a:{7}:b", "a:{7}:b", "größe 1", "{größe 1}");

  @AutoClose private static final RedisServer SINGLE = RedisServer.start();

  @AutoClose
  private static final RedisSentinel SENTINEL = RedisSentinel.builder().downAfter(WAIT).start();

  @AutoClose
  private static final RedisCluster CLUSTER = RedisCluster.builder().nodeTimeout(WAIT).start();

  @ParameterizedTest
  @ValueSource(ints = {3, 4})
  @CiCases("4")
  void librariesExcludeAndWakeEachOther(int major) throws Exception {
    try (InstanceProcess redisson = InstanceProcess.withRedisson(major)) {
      assertLibrariesExcludeEachOther(
          redisson, CLUSTER.uri(), name -> CLUSTER.primaryOf(name).orElseThrow());
      if (major == 4) {
        // Redisson 3.27 has no sharding setting, and unpredictably uses either sharded or ordinary
        // pub/sub.
        redisson.call("shutdown client");
        redisson.call("sharding OFF");
        assertLibrariesExcludeEachOther(
            redisson, CLUSTER.uri(), name -> CLUSTER.primaryOf(name).orElseThrow());
      }
      redisson.call("shutdown client");
      assertLibrariesExcludeEachOther(redisson, SENTINEL.uri(), name -> SENTINEL.primary());
      redisson.call("shutdown client");
      assertLibrariesExcludeEachOther(redisson, SINGLE.uri(), name -> SINGLE);
      assertCliShowsRedissonHolder(redisson);
      assertForceUnlockLosesLease(redisson);
      assertSpinLockIsShared(redisson);
      assertCrashedHolderExpires(redisson);
    }
  }

  private static void assertLibrariesExcludeEachOther(
      InstanceProcess redisson, String uri, Function<String, RedisServer> primaryOf)
      throws Exception {
    redisson.call("redisson " + uri);
    try (TimerThread timer = new TimerThread("timer");
        LockClient client = connect(uri + InstanceProcess.REDISSON_LAYOUT)) {
      Scheduler noPolling =
          (task, nanos) -> isPoll(task, nanos) ? () -> {} : timer.schedule(task, nanos);
      LockStore store =
          new RedisStoreProvider()
              .create(
                  StoreAddress.parse(uri + InstanceProcess.REDISSON_LAYOUT),
                  new StoreContext("new", "host", 1, new SystemTime(), noPolling));
      try {
        for (String name : CHANNEL_SUFFIXES.keySet()) {
          try (RawRedis raw = primaryOf.apply(name).raw()) {
            String channel = "redisson_lock__channel:" + CHANNEL_SUFFIXES.get(name);
            assertHandoffsBothWays(
                redisson,
                store,
                client,
                name,
                () ->
                    Math.max(
                        subscriberCount(raw, "NUMSUB", channel),
                        uri.equals(CLUSTER.uri())
                            ? subscriberCount(raw, "SHARDNUMSUB", channel)
                            : 0));
          }
        }
      } finally {
        get(store.close());
      }
    }
  }

  private static long subscriberCount(RawRedis raw, String kind, String channel) {
    return (Long) ((List<?>) raw.command("PUBSUB", kind, channel)).get(1);
  }

  private static boolean isPoll(Runnable task, long nanos) {
    return task.getClass().getPackageName().endsWith(".redisson")
        && nanos > TimeUnit.MILLISECONDS.toNanos(10);
  }

  private static void assertHandoffsBothWays(
      InstanceProcess redisson,
      LockStore store,
      LockClient client,
      String name,
      LongSupplier subscribers)
      throws Exception {
    ResourceId lock = new ResourceId(ResourceKind.LOCK, name);
    SessionLog log = new SessionLog();
    StoreSession session = get(store.openSession(store.shardOf(lock), Duration.ofMinutes(10), log));
    Request request = new Request(new RequestId("r1"), lock, true, false, Optional.empty(), "", "");

    redisson.call("lock " + name);
    assertThat(client.lock(name).tryLock()).isFalse();
    assertThat(client.list("*")).extracting(LockSummary::name).containsExactly(name);
    assertThat(get(session.request(request))).isInstanceOf(RequestAnswer.Queued.class);
    until(() -> subscribers.getAsLong() == 1);
    LockView view = client.lock(name).inspect();
    assertThat(view.holders().get(0).party().client()).startsWith("Redisson ");
    assertThat(view.queue()).extracting(waiter -> waiter.party().client()).containsExactly("new");
    assertThat(client.list("*")).extracting(LockSummary::waiting).containsExactly(1);
    assertThat(log.grants()).isEmpty();
    redisson.call("unlock " + name);
    until(() -> log.grants().size() == 1 && subscribers.getAsLong() == 0);

    assertThat(redisson.call("tryLock " + name)).isEqualTo("false");
    redisson.process().send("lock " + name);
    until(() -> subscribers.getAsLong() == 1);
    assertThat(get(session.release(lock, request.id())).outcome())
        .isEqualTo(ReleaseAnswer.Outcome.RELEASED);
    redisson.awaitReply();
    redisson.call("unlock " + name);
    get(session.close());
  }

  private static void assertCliShowsRedissonHolder(InstanceProcess redisson)
      throws InterruptedException {
    redisson.call("lock shown");
    assertThat(output(new ListTask("*", 10))).containsPattern("shown +lock +Redisson ");
    assertThat(output(new ShowTask("shown"))).contains("lock 'shown': held", "Redisson ");
    redisson.call("unlock shown");
  }

  private static String output(AdminCommand.Task command) throws InterruptedException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    AdminCommand admin =
        new AdminCommand(false, new PrintStream(bytes, true, StandardCharsets.UTF_8), System.err);
    assertThat(
            admin.run(
                Optional.of(SINGLE.uri() + InstanceProcess.REDISSON_LAYOUT),
                Optional.empty(),
                Optional.empty(),
                "",
                command))
        .isZero();
    return bytes.toString(StandardCharsets.UTF_8);
  }

  private static void assertForceUnlockLosesLease(InstanceProcess redisson) throws Exception {
    try (LockClient client =
        connect(SINGLE.uri() + InstanceProcess.REDISSON_LAYOUT.replace("10m", "6s"))) {
      Lease lease = client.lock("renewed").acquire(WAIT);
      DistributedLock lock = client.lock("released");
      lock.lock();
      assertThat(redisson.call("forceUnlock renewed")).isEqualTo("true");
      redisson.call("forceUnlock released");
      redisson.call("lock released");
      assertThatThrownBy(lock::unlock).isInstanceOf(LockLostException.class);
      redisson.call("unlock released");
      until(() -> !lease.isHeld());
      assertThat(lease.lossReason()).contains(LossReason.STORE_SAID);
    }
  }

  /** A spin lock uses no messages, so this client keeps its polling. */
  private static void assertSpinLockIsShared(InstanceProcess redisson) throws Exception {
    redisson.call("getter getSpinLock");
    try (LockClient client = connect(SINGLE.uri() + InstanceProcess.REDISSON_LAYOUT)) {
      redisson.call("lock spin");
      assertThat(client.lock("spin").tryLock()).isFalse();
      CompletableFuture<Lease> waiting = client.lock("spin").acquireAsync(WAIT);
      until(() -> client.lock("spin").inspect().queue().size() == 1);
      assertThat(waiting).isNotDone();
      redisson.call("unlock spin");
      Lease lease = get(waiting);

      assertThat(redisson.call("tryLock spin")).isEqualTo("false");
      redisson.process().send("lock spin");
      lease.close();
      redisson.awaitReply();
      redisson.call("unlock spin");
    }
    redisson.call("getter getLock");
  }

  private static void assertCrashedHolderExpires(InstanceProcess redisson) throws Exception {
    try (LockClient client = connect(SINGLE.uri() + InstanceProcess.REDISSON_LAYOUT);
        RawRedis raw = SINGLE.raw()) {
      redisson.call("lock crashed");
      redisson.process().kill();
      CompletableFuture<Lease> waiting = client.lock("crashed").acquireAsync(WAIT);
      until(() -> client.lock("crashed").inspect().queue().size() == 1);
      assertThat(waiting).isNotDone();
      // Shortens the lock's expiry, so that the test need not wait ten minutes for the crashed
      // holder's key to expire.
      raw.command("PEXPIRE", "crashed", "200");
      waiting.get().close();
    }
  }

  private static LockClient connect(String uri) {
    return LockClient.builder(uri).connectWait(WAIT).connect();
  }

  private static void until(Supplier<Boolean> condition) {
    await().atMost(WAIT).pollInterval(Duration.ofMillis(10)).until(condition::get);
  }

  private static <T> T get(CompletionStage<T> stage) throws Exception {
    return stage.toCompletableFuture().get(WAIT.toSeconds(), TimeUnit.SECONDS);
  }
}
