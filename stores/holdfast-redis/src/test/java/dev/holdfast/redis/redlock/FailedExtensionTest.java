package dev.holdfast.redis.redlock;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockListener;
import dev.holdfast.testing.CiCases;
import dev.holdfast.testing.proxy.AfterDrop;
import dev.holdfast.testing.proxy.FaultTrap;
import dev.holdfast.testing.proxy.HeldRequest;
import dev.holdfast.testing.proxy.MessageMatcher;
import dev.holdfast.testing.proxy.TcpProxy;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * If the session renews while an acquire is in flight, the new key must be extended before the lock
 * is granted. These tests make that extension fail, and check that two clients still never hold the
 * lock together.
 */
@Tag("slow")
class FailedExtensionTest {

  private static final String KEY = "contended";
  private static final Duration WAIT = Duration.ofMinutes(1);
  private static final Duration LEASE_TIME = Duration.ofSeconds(5);

  private final AtomicInteger renewals = new AtomicInteger();

  @ParameterizedTest(name = "inherited by a caller without a lease time: {0}")
  @ValueSource(booleans = {false, true})
  @CiCases("inherited by a caller without a lease time: true")
  void grantAfterFailedExtension_excludesOtherClients(boolean takenOverBySecondCaller)
      throws Exception {
    try (RedlockServers nodes = RedlockServers.start(1);
        TcpProxy proxy = TcpProxy.to(nodes.get(0).host(), nodes.get(0).port());
        LockClient a = connect(proxy);
        LockClient b = nodes.connect("")) {
      HeldRequest delayedAcquire = proxy.hold(MessageMatcher.containing(KEY));
      CompletableFuture<Lease> first = a.lock(KEY).leaseTime(LEASE_TIME).acquireAsync(WAIT);
      delayedAcquire.awaitIntercepted(WAIT);
      awaitRenewals(1);
      FaultTrap extension =
          proxy.dropReply(MessageMatcher.containing(PlainScripts.EXTEND.digest()), AfterDrop.CUT);
      proxy.refuse();
      delayedAcquire.release();
      extension.awaitTriggered(WAIT);
      nodes.command(0, "SET", KEY, "foreign");
      proxy.restore();
      await().atMost(WAIT).until(() -> nodes.subscribers(0, KEY) == 1);
      CompletableFuture<Lease> granted = first;
      if (takenOverBySecondCaller) {
        granted = a.lock(KEY).acquireAsync(WAIT);
        first.cancel(false);
      }
      nodes.command(0, "DEL", KEY);
      Lease lease = granted.get(WAIT.toSeconds(), TimeUnit.SECONDS);

      CompletableFuture<Boolean> overlap =
          b.lock(KEY).acquireAsync(WAIT).thenApply(other -> lease.isHeld());
      if (takenOverBySecondCaller) {
        // Renewals are over a second apart, so five of them outlast the first caller's lease time.
        awaitRenewals(5);
        assertThat(overlap).isNotDone();
        lease.close();
      }
      assertThat(overlap.get(WAIT.toSeconds(), TimeUnit.SECONDS)).isFalse();
    }
  }

  private LockClient connect(TcpProxy proxy) {
    return LockClient.builder(
            "redis-plain://" + proxy.host() + ":" + proxy.port() + "?ttl=4s&timeout=10s")
        .listener(
            new LockListener() {
              @Override
              public void onRenewal(boolean succeeded, Duration took) {
                renewals.incrementAndGet();
              }
            })
        .connect();
  }

  private void awaitRenewals(int count) {
    int before = renewals.get();
    await().atMost(WAIT).until(() -> renewals.get() >= before + count);
  }
}
