package dev.holdfast.redis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockClientBuilder;
import dev.holdfast.LockLostException;
import dev.holdfast.RevokeMode;
import dev.holdfast.testing.LogCapture;
import dev.holdfast.testing.server.RawRedis;
import dev.holdfast.testing.server.RedisServer;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The warnings about lost and leaked leases, on a real Redis. */
@Tag("slow")
class LeaseWarningsTest {

  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  @AutoClose private final RedisServer redis = RedisServer.start();
  private final String name = UUID.randomUUID().toString();
  @RegisterExtension final LogCapture log = LogCapture.inEachTest("dev.holdfast.lease");

  @AfterEach
  void onlyPoolThreadsLogged() {
    assertThat(entries()).allMatch(each -> each.thread().startsWith("holdfast-callback-"));
  }

  private List<LogCapture.Entry> entries() {
    return log.entries().stream().filter(each -> each.message().contains(name)).toList();
  }

  private LockClientBuilder builder() {
    return LockClient.builder(redis.uri()).sessionTtl(Duration.ofMinutes(10));
  }

  private List<String> awaitWarnings(String logger, int count) {
    await().atMost(TIMEOUT).until(() -> entries().size() >= count);
    assertThat(entries()).hasSize(count).allMatch(each -> each.logger().endsWith(logger));
    return entries().stream().map(LogCapture.Entry::message).toList();
  }

  private void evict() {
    try (RawRedis raw = redis.raw()) {
      raw.command(
          "EVAL",
          "return redis.call('DEL', unpack(redis.call('KEYS', ARGV[1])))",
          "0",
          "*" + name + "*");
    }
  }

  @Test
  void evictedLockOfAHungHolder_isLogged() throws Exception {
    try (LockClient client = builder().sessionTtl(Duration.ofSeconds(6)).connect()) {
      Lease lease = client.lock(name + "\nx").leaseTime(Duration.ofMinutes(5)).acquire();
      evict();

      assertThat(awaitWarnings("lost", 1).get(0))
          .contains("token " + lease.fencingToken(), Thread.currentThread().getName(), "STORE_SAID")
          .doesNotContain("\n");
      assertThatThrownBy(lease::close).isInstanceOf(LockLostException.class);
    }
    assertThat(entries()).hasSize(1);
  }

  @Test
  void lossThatAnAsynchronousReleaseFinds_isLogged() throws Exception {
    try (LockClient client = builder().connect()) {
      Lease lease = client.lock(name).acquire();
      evict();
      var _ = lease.closeAsync();

      assertThat(awaitWarnings("lost", 1).get(0)).contains("STORE_SAID");
    }
  }

  @Test
  void leaseTimesThatRunOut_haveTheirOwnLimit_andClosingLogsTheCount() throws Exception {
    try (LockClient client = builder().connect()) {
      for (int i = 0; i < 20; i++) {
        var _ = client.lock(name + i).leaseTime(Duration.ofMillis(500)).acquire();
      }
      // This one expires last, on the same timer, so the others have been counted by then.
      Lease last = client.lock(name).leaseTime(Duration.ofSeconds(1)).acquire();
      CountDownLatch lost = new CountDownLatch(1);
      last.onLost(lost::countDown);
      lost.await();
      assertThat(awaitWarnings("overrun", 3)).allMatch(text -> text.contains("lease time ran out"));
    }
    assertThat(awaitWarnings("overrun", 4).get(3)).contains("limit of 3 in 10m: 18.");
  }

  @Test
  void revocation_isLoggedOnce_withItsAuthor() throws Exception {
    try (LockClient client = builder().connect();
        LockClient operator = builder().clientName("ann").connect()) {
      operator.revoke(name, client.lock(name).acquire().fencingToken(), RevokeMode.LEASE, TIMEOUT);
    }
    assertThat(awaitWarnings("revoked", 1).get(0)).contains(": ann (");
  }

  @Test
  void leakThreshold_logsEachAcquisitionOnce_butNoLeader() throws Exception {
    try (LockClient client = builder().leakThreshold(Duration.ofMillis(100)).connect();
        LockClient unwatched = builder().connect()) {
      var unusedUnwatched = unwatched.lock(name + "unwatched").acquire();
      var unusedLeader = client.election(name + "leader").campaign();
      Lease lease = client.lock(name).acquireAsync().get();
      awaitWarnings("leak", 1);

      client.multiLock(List.of(client.lock(name + 1), client.lock(name + 2))).lock();
      client.semaphore(name).trySetPermits(1);
      var unusedPermit = client.semaphore(name).acquire();
      assertThat(awaitWarnings("leak", 4)).noneMatch(text -> text.contains("leader"));
      assertThat(entries())
          .allSatisfy(each -> assertThat(each.printed()).containsPattern("\\sat .*butNoLeader"));
      assertThat(lease.lossReason()).isEmpty();
    }
  }
}
