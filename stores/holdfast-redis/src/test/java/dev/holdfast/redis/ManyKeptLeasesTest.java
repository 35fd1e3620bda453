package dev.holdfast.redis;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.ReleaseUnknownException;
import dev.holdfast.store.support.ManagedLease;
import dev.holdfast.testing.proxy.Direction;
import dev.holdfast.testing.proxy.TcpProxy;
import dev.holdfast.testing.server.RedisServer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A transaction that keeps many locks extends and releases them in batches. */
@Tag("slow")
class ManyKeptLeasesTest {

  private static final Duration WAIT = ofMinutes(1);

  @AutoClose private final RedisServer server = RedisServer.start();
  @AutoClose private final TcpProxy proxy = TcpProxy.to(server.host(), server.port());

  private LockClient connect(String timeout) {
    return LockClient.builder(
            "redis://127.0.0.1:" + proxy.port() + "?connectTimeout=30s&timeout=" + timeout)
        .sessionTtl(ofMinutes(10))
        .connect();
  }

  private static List<Runnable> startReleases(List<Lease> leases) {
    return leases.stream().map(lease -> ((ManagedLease) lease).startBlockingClose()).toList();
  }

  private static List<Lease> acquire(LockClient client, int count) throws InterruptedException {
    List<Lease> leases = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      leases.add(client.lock("n" + i).acquire(WAIT));
    }
    return leases;
  }

  /** Each item takes 4 ms, so 100 items need no extension, and 1,000 need about 1,000. */
  private long callsOfATransaction(LockClient client, int items) throws InterruptedException {
    long before = proxy.requests("EVALSHA");
    List<Lease> leases = new ArrayList<>();
    for (int i = 0; i < items; i++) {
      Lease lease = client.lock("n" + i).leaseTime(ofSeconds(2)).acquire(WAIT);
      ((ManagedLease) lease).keepFor(ofMinutes(10));
      leases.add(lease);
      Thread.sleep(4);
    }
    startReleases(leases).forEach(Runnable::run);
    return proxy.requests("EVALSHA") - before;
  }

  @Test
  void tenTimesTheLocks_costAtMostFifteenTimesTheCalls() throws Exception {
    try (LockClient client = connect("1m")) {
      // Opens the session.
      callsOfATransaction(client, 1);
      long few = callsOfATransaction(client, 100);
      long many = callsOfATransaction(client, 1000);
      assertThat(few).isBetween(101L, 200L);
      assertThat(many).as("at most 15 times the least for 100").isBetween(1001L, 1500L);
    }
  }

  @Test
  void releasesThatTakeLongerThanTheirTimeLimitTogether_areAllConfirmed() throws Exception {
    try (LockClient client = connect("4s")) {
      List<Lease> leases = acquire(client, 400);
      // At most 80 calls are in flight, so these take at least five round trips.
      proxy.delay(Direction.TO_CLIENT, ofMillis(1100));
      startReleases(leases).reversed().forEach(Runnable::run);
      proxy.delay(Direction.TO_CLIENT, Duration.ZERO);
      assertThat(client.list("*")).isEmpty();
    }
  }

  /** Neither a time limit for each release nor the command timeout would fit in the test's. */
  @Test
  void releasesOnASilentStore_shareOneTimeLimit() throws Exception {
    try (LockClient client = connect("3m")) {
      List<Lease> leases = acquire(client, 200);
      server.pause();
      try {
        for (Runnable wait : startReleases(leases).reversed()) {
          assertThatThrownBy(wait::run).isInstanceOf(ReleaseUnknownException.class);
        }
      } finally {
        server.resume();
      }
    }
  }
}
