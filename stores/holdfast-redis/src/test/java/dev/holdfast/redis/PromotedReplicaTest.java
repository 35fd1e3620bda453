package dev.holdfast.redis;

import static dev.holdfast.redis.TestClients.WAIT_TIMEOUT;
import static dev.holdfast.redis.TestClients.command;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.testing.server.RawRedis;
import dev.holdfast.testing.server.RedisServer;
import dev.holdfast.testing.server.RedisVersion;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.MethodSource;

/** A primary and a replica behind one address, with {@code longestTtl}. */
@Tag("full")
@ParameterizedClass
@MethodSource(RedisVersion.BY_DEPTH)
class PromotedReplicaTest {

  private static final String OPTIONS = "?ttl=9s&longestTtl=9s";

  @Parameter RedisVersion version;

  @AutoClose RedisServer replica;
  @AutoClose RestartFixture redis;

  @BeforeEach
  void start() {
    RedisServer primary =
        RedisServer.builder()
            .version(version.assumeAvailable())
            .config("repl-diskless-sync-delay 0")
            .start();
    replica =
        RedisServer.builder()
            .version(version)
            .config("replicaof 127.0.0.1 " + primary.port())
            .start();
    primary.awaitReplicas(1);
    redis = new RestartFixture(primary, OPTIONS);
  }

  private void awaitReplication() {
    redis.server.awaitReplicas(1);
    try (RawRedis raw = redis.server.raw()) {
      raw.command("INCR", "probe");
      await().atMost(WAIT_TIMEOUT).until(() -> raw.command("WAIT", "1", "500").equals(1L));
    }
  }

  private void promote() {
    awaitReplication();
    redis.server.kill();
    command(replica, "REPLICAOF", "NO", "ONE");
  }

  private void assertNoOverlapOn(RedisServer server, Lease absent) throws InterruptedException {
    try (Lease next =
            redis
                .connect(server.uri() + OPTIONS + "&local=false", "rival")
                .lock(absent.name())
                .acquire(WAIT_TIMEOUT);
        RawRedis raw = server.raw()) {
      assertThat(absent.isHeld()).as("the old lease, beside %s", next).isFalse();
      assertThat(raw.command("HEXISTS", "{hf:0}:g", "*")).as("a long pause").isEqualTo(1L);
    }
  }

  /** Leaves a snapshot that has the primary's ids, but not the holder's session. */
  private Lease holdAfterASnapshot() throws Exception {
    try (LockClient earlier = LockClient.connect(redis.server.uri() + "?ttl=2s&longestTtl=2s")) {
      TestClients.assertCanLock(earlier);
    }
    redis.saveSnapshot();
    Lease lease = redis.hold("n", 1).get(0);
    redis.disconnect();
    return lease;
  }

  @Test
  void oldReplicaThatCopiedAnEmptyPrimary_awaitsTheAbsentHolder() throws Exception {
    try (RawRedis raw = replica.raw()) {
      await()
          .atMost(WAIT_TIMEOUT)
          .until(() -> Long.parseLong(raw.info("server").get("uptime_in_seconds")) > 14);
    }
    Lease lease = redis.hold("n", 1).get(0);
    redis.disconnect();
    redis.server.restartWithoutData();
    promote();

    assertNoOverlapOn(replica, lease);
  }

  @Test
  void primaryThatLoadedASnapshot_isNotTakenForARestartedReplica() throws Exception {
    Lease lease = holdAfterASnapshot();
    redis.server.kill();
    redis.server.restartWithData();
    awaitReplication();

    assertNoOverlapOn(redis.server, lease);
  }

  @Test
  void youngReplicaOfSuchAPrimary_isNotEither() throws Exception {
    Lease lease = holdAfterASnapshot();
    redis.server.kill();
    replica.restartWithoutData();
    redis.server.restartWithData();
    promote();

    assertNoOverlapOn(replica, lease);
  }

  @Test
  void close_reportsItsSessionToTheNewPrimary() throws Exception {
    TestClients.assertCanLock(redis.holder);
    awaitReplication();
    command(replica, "REPLICAOF", "NO", "ONE");
    String session = redis.holder.status().sessions().get(0).id();
    redis.proxy.redirect(replica.port());
    redis.proxy.cut();

    redis.holder.close();

    try (RawRedis raw = replica.raw()) {
      assertThat(raw.command("HLEN", "{hf:0}:i")).isEqualTo(0L);
      assertThat(raw.command("HGET", "{hf:0}:g", session)).isNull();
    }
  }

  @Test
  void withoutANewPrimary_closeAndShutdownGiveUp_andDoNotWaitWithoutGracePeriods()
      throws Exception {
    TestClients.assertCanLock(redis.holder);
    LockClient closing = redis.connect(redis.server.uri() + "?ttl=1h", "closing");
    LockClient plain = redis.connect(redis.server.uri() + "?ttl=1h&longestTtl=0s", "plain");
    TestClients.assertCanLock(closing);
    TestClients.assertCanLock(plain);
    redis.server.kill();

    Runnable leave =
        () -> {
          closing.close();
          plain.shutdown(Duration.ofHours(1));
          redis.holder.shutdown(Duration.ofHours(1));
        };

    assertThat(CompletableFuture.runAsync(leave, run -> new Thread(run).start()))
        .succeedsWithin(ofSeconds(30));
  }
}
