package dev.holdfast.zookeeper;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.StoreRefusedException;
import dev.holdfast.testing.proxy.TcpProxy;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests thousands of concurrent locks with the default timeouts. */
@Tag("slow")
class BurstTest extends ServerFixture {
  private static final Duration LONG_WAIT = Duration.ofMinutes(2);

  @Test
  void networkStall_losesNoLease_andRecoveryTrafficIsIndependentOfLeaseCount() throws Exception {
    long bytesWithFewLeases = bytesToRecoverFromStall(50);
    long bytesWithManyLeases = bytesToRecoverFromStall(5000);
    assertThat(bytesWithManyLeases).isLessThan(3 * bytesWithFewLeases).isLessThan(500 * 5_000);
  }

  private long bytesToRecoverFromStall(int count) throws Exception {
    AtomicLong bytes = new AtomicLong();
    TcpProxy proxy = countingProxy(bytes);
    LockClient client = defaultClient(proxy.port());
    List<CompletableFuture<Lease>> held = acquire(client, "held" + count, count);
    assertThat(all(held)).succeedsWithin(LONG_WAIT);
    bytes.set(0);
    proxy.blackHole();
    List<CompletableFuture<Lease>> duringStall = acquire(client, "more" + count, 500);
    Thread.sleep(2500);
    proxy.heal();
    assertThat(all(duringStall)).succeedsWithin(LONG_WAIT);
    assertThat(held).allMatch(lease -> lease.join().isHeld());
    assertThat(requestNodeCount()).isEqualTo(count + 500);
    long total = bytes.get();
    Stream.concat(held.stream(), duringStall.stream())
        .forEach(lease -> {
          var _ = lease.join().closeAsync();
        });
    client.close();
    await(() -> requestNodeCount() == 0);
    return total;
  }

  @Test
  void requestsBeyondSessionNodeLimit_areRefused_andOthersAreGranted() throws Exception {
    LockClient client = defaultClient(server.getClientPort());
    Lease unrelatedLease = client.lock("bystander").acquire(WAIT);
    List<CompletableFuture<Lease>> waits = acquire(client, "twenty-byte-name", 20_000);
    assertThat(all(waits).exceptionally(refused -> null)).succeedsWithin(LONG_WAIT);
    int granted = 0;
    for (CompletableFuture<Lease> wait : waits) {
      try {
        assertThat(wait.join().isHeld()).isTrue();
        granted++;
      } catch (CompletionException failure) {
        assertThat(failure.getCause())
            .isInstanceOf(StoreRefusedException.class)
            .hasMessageContaining("use more clients");
      }
    }
    assertThat(granted).isBetween(8000, 10_000);
    assertThat(requestNodeCount()).isEqualTo(1 + granted);
    assertThat(unrelatedLease.isHeld()).isTrue();
    unrelatedLease.close();
    waits.stream()
        .filter(wait -> !wait.isCompletedExceptionally())
        .forEach(lease -> {
          var _ = lease.join().closeAsync();
        });
    client.close();
    await(() -> requestNodeCount() == 0);
  }

  /**
   * Each release makes the waiting client read a queue. The client's limit on requests in flight
   * does not cover those reads, so they could delay its renewals.
   */
  @Test
  @Tag("full")
  void manyHandoffsOverSlowLink_doNotStarveRenewals() throws Exception {
    LockClient first = client();
    List<CompletableFuture<Lease>> held = acquire(first, "k", 2000);
    assertThat(all(held)).succeedsWithin(LONG_WAIT);
    TcpProxy proxy = proxy();
    LockClient second = closeAfterTest(LockClient.connect(address(proxy.port()) + "?ttl=15s"));
    Lease unrelatedLease = second.lock("bystander").acquire(WAIT);
    List<CompletableFuture<Lease>> waits = acquire(second, "k", 2000);
    await(() -> server.tree().getWatchCount() >= 2000);
    AtomicLong requests = new AtomicLong();
    server.observe(request -> requests.incrementAndGet());
    // At most 50 kB per second.
    proxy.rewriteChunks(chunk -> {
      LockSupport.parkNanos(chunk.length * 20_000L);
      return chunk;
    });
    held.forEach(lease -> {
      var _ = lease.join().closeAsync();
    });
    first.close();
    assertThat(all(waits)).succeedsWithin(LONG_WAIT);
    assertThat(unrelatedLease.isHeld()).isTrue();
    assertThat(proxy.connectionsOpen()).isOne();
    assertThat(requests.get()).isLessThan(2000 * 10);
    proxy.rewriteChunks(chunk -> chunk);
  }

  private static List<CompletableFuture<Lease>> acquire(
      LockClient client, String prefix, int count) {
    return generate(count, i -> client.lock(prefix + i).acquireAsync(LONG_WAIT));
  }
}
