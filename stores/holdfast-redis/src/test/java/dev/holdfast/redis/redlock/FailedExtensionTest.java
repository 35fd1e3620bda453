package dev.holdfast.redis.redlock;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockListener;
import dev.holdfast.testing.proxy.After;
import dev.holdfast.testing.proxy.HeldRequest;
import dev.holdfast.testing.proxy.Match;
import dev.holdfast.testing.proxy.TcpProxy;
import dev.holdfast.testing.proxy.Trap;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Two clients never hold a lock together after a round has won and its extension has failed. */
@Tag("slow")
class FailedExtensionTest {

  private static final String KEY = "contended";
  private static final Duration PATIENCE = Duration.ofMinutes(1);
  private static final Duration LEASE_TIME = Duration.ofSeconds(5);

  private final AtomicInteger renewals = new AtomicInteger();

  @ParameterizedTest(name = "inherited by a caller without a lease time: {0}")
  @ValueSource(booleans = {false, true})
  void laterGrant_excludesOthers(boolean inherited) throws Exception {
    try (Nodes nodes = Nodes.start(1);
        TcpProxy proxy = TcpProxy.to(nodes.get(0).host(), nodes.get(0).port());
        LockClient a = connect(proxy);
        LockClient b = nodes.connect("")) {
      HeldRequest round = proxy.hold(Match.containing(KEY));
      CompletableFuture<Lease> first = a.lock(KEY).leaseTime(LEASE_TIME).acquireAsync(PATIENCE);
      round.awaitCaught(PATIENCE);
      awaitRenewals(1);
      Trap extension = proxy.dropReply(Match.containing(PlainScripts.EXTEND.digest()), After.CUT);
      proxy.refuse();
      round.release();
      extension.awaitSprung(PATIENCE);
      nodes.command(0, "SET", KEY, "foreign");
      proxy.restore();
      await().atMost(PATIENCE).until(() -> nodes.listening(0, KEY) == 1);
      CompletableFuture<Lease> granted = first;
      if (inherited) {
        granted = a.lock(KEY).acquireAsync(PATIENCE);
        first.cancel(false);
      }
      nodes.command(0, "DEL", KEY);
      Lease lease = granted.get(PATIENCE.toSeconds(), TimeUnit.SECONDS);

      CompletableFuture<Boolean> overlap =
          b.lock(KEY).acquireAsync(PATIENCE).thenApply(other -> lease.isHeld());
      if (inherited) {
        // Renewals are over a second apart, so these outlast the first caller's lease time.
        awaitRenewals(5);
        assertThat(overlap).isNotDone();
        lease.close();
      }
      assertThat(overlap.get(PATIENCE.toSeconds(), TimeUnit.SECONDS)).isFalse();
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
    await().atMost(PATIENCE).until(() -> renewals.get() >= before + count);
  }
}
