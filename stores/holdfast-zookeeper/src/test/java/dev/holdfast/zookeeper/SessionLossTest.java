package dev.holdfast.zookeeper;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.DistributedLock;
import dev.holdfast.DistributedSemaphore;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.Permits;
import dev.holdfast.StoreRefusedException;
import dev.holdfast.testing.proxy.TcpProxy;
import dev.holdfast.zookeeper.layout.EntryName;
import dev.holdfast.zookeeper.layout.NodePaths;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests disconnects, session expiry and lost responses. */
class SessionLossTest extends ServerFixture {
  @Test
  void shortDisconnect_keepsTheLease() throws Exception {
    TcpProxy proxy = proxy();
    LockClient client = client(proxy.port(), LONG_TTL);
    Lease lease = client.lock("k").acquire(WAIT);
    proxy.refuse();
    proxy.cut();
    await(() -> !client.status().sessions().get(0).attached());
    assertThat(client().lock("k").tryLock()).isFalse();
    proxy.restore();
    await(() -> client.status().sessions().get(0).attached());
    assertThat(lease.isHeld()).isTrue();
    assertThat(client.lock("k").inspect().holders().get(0).fencingToken())
        .isEqualTo(lease.fencingToken());
  }

  @Test
  @Tag("slow")
  void unansweredReconnect_isRetriedAfterTheConnectTimeout_andKeepsTheLease() throws Exception {
    TcpProxy proxy = proxy();
    LockClient client =
        closeAfterTest(
            LockClient.connect("zookeeper://127.0.0.1:" + proxy.port() + "?" + LONG_TTL));
    Lease lease = client.lock("k").acquire(WAIT);
    long before = proxy.connectionsAccepted();
    proxy.blackHole();
    proxy.cut();
    await(() -> proxy.connectionsAccepted() >= before + 2);
    proxy.restore();
    await(() -> client.status().sessions().get(0).attached());
    assertThat(lease.isHeld()).isTrue();
  }

  @Test
  void partitionedHolder_losesLeaseBeforeNextWaiterAcquires() throws Exception {
    TcpProxy proxy = proxy();
    Lease lease = client(proxy.port(), "ttl=3s").lock("k").acquire(WAIT);
    CompletableFuture<Boolean> overlapped =
        client().lock("k").acquireAsync(WAIT).thenApply(next -> lease.isHeld());
    proxy.blackHole();
    assertThat(overlapped.get()).isFalse();
    proxy.heal();
    proxy.cut();
  }

  @Test
  void lockNodeOfAnEarlierSession_isNotReused() throws Exception {
    LockClient client = client();
    Lease old = client.lock("k").acquire(WAIT);
    long session = EntryName.parse(children(path("k")).get(0)).orElseThrow().session();
    CompletableFuture<Lease> other = client().lock("k").acquireAsync(WAIT);
    awaitChildren(path("k"), 2);
    // Deleting the session node makes the client abandon its session, while the server keeps that
    // session's lock node.
    rawClient().delete("/hf/session/" + NodePaths.sessionId(session), -1);
    await(() -> !old.isHeld());
    CompletableFuture<Lease> reacquired = client.lock("k").acquireAsync(WAIT);
    awaitChildren(path("k"), 3);
    server.expire(session);
    Lease next = other.get();
    assertThat(reacquired).isNotDone();
    next.close();
    assertThat(reacquired.get().fencingToken()).isGreaterThan(next.fencingToken());
  }

  @Test
  void lostCreateResponse_findsTheSameNode() throws Exception {
    TcpProxy proxy = proxy();
    DistributedLock lock = client(proxy.port(), LONG_TTL).lock("k");
    lock.acquire(WAIT).close();
    AtomicBoolean lost = loseNextResponse(proxy);
    Lease lease = lock.acquire(WAIT);
    assertThat(lost).isTrue();
    assertThat(children(path("k"))).singleElement().asString().endsWith("lock-0000000001");
    lease.close();
    assertThat(children(path("k"))).isEmpty();
  }

  @Test
  void interruptsAfterALostCreateResponse_leaveNoNode() throws Exception {
    TcpProxy proxy = proxy();
    DistributedLock lock = client(proxy.port(), LONG_TTL).lock("k");
    lock.acquire(WAIT).close();
    Lease holder = client().lock("k").acquire(WAIT);
    AtomicBoolean lost = loseNextResponse(proxy);
    var attempt = new java.util.concurrent.FutureTask<>(() -> lock.acquire(WAIT));
    Thread thread = new Thread(attempt);
    thread.start();
    awaitChildren(path("k"), 2);
    await(() -> {
      thread.interrupt();
      return attempt.isDone();
    });
    assertThat(lost).isTrue();
    assertThatThrownBy(attempt::get).hasCauseInstanceOf(InterruptedException.class);
    holder.close();
    awaitChildren(path("k"), 0);
  }

  @Test
  void concurrentAndFailingCalls_shareOneSession() throws Exception {
    LockClient first = client();
    List<CompletableFuture<Lease>> leases =
        IntStream.range(0, 6).mapToObj(i -> first.lock("k" + i).acquireAsync(WAIT)).toList();
    assertThat(leases).allMatch(lease -> lease.join().isHeld());
    LockClient second = client();
    ZooKeeper raw = rawClient();
    assertThat(first.lock("denied").tryLock()).isTrue();
    raw.setACL(path("denied"), ZooDefs.Ids.READ_ACL_UNSAFE, -1);
    raw.close();
    for (int i = 0; i < 20; i++) {
      assertThatThrownBy(second.lock("denied")::tryLock).isInstanceOf(StoreRefusedException.class);
      assertThat(second.lock("k0").tryAcquire(Duration.ofMillis(i % 3))).isEmpty();
      second.lock("k0").acquireAsync(WAIT).cancel(false);
    }
    awaitChildren(path("k0"), 1);
    assertThat(children(path("denied"))).hasSize(1);
    await(() -> server.getSessionTracker().globalSessions().size() == 2);
    leases.forEach(lease -> lease.join().close());
    first.close();
    second.close();
    await(() -> server.getSessionTracker().globalSessions().isEmpty());
  }

  @Test
  void waiterInNewSession_isNotGrantedByItsOldNode() throws Exception {
    Lease holder = client().lock("k").acquire(WAIT);
    LockClient client = client();
    CompletableFuture<Lease> waiting = client.lock("k").acquireAsync(WAIT);
    awaitChildren(path("k"), 2);
    long old =
        children(path("k")).stream()
            .flatMap(name -> EntryName.parse(name).stream())
            .max(Comparator.comparingInt(EntryName::counter))
            .orElseThrow()
            .session();
    rawClient().delete("/hf/session/" + NodePaths.sessionId(old), -1);
    awaitChildren(path("k"), 3);
    holder.close();
    long oldToken = client.lock("k").inspect().holders().get(0).fencingToken();
    assertThat(waiting).isNotDone();
    server.expire(old);
    assertThat(waiting.get().fencingToken()).isGreaterThan(oldToken);
  }

  @Test
  @Tag("slow")
  void lostResponses_neitherLeakNorAddPermits() throws Exception {
    TcpProxy proxy = proxy();
    DistributedSemaphore semaphore = client(proxy.port(), LONG_TTL).semaphore("k");
    semaphore.trySetPermits(2);
    AtomicBoolean lost = loseNextResponse(proxy);
    Permits permit = semaphore.acquire(1, WAIT);
    assertThat(lost).isTrue();
    assertThat(semaphore.availablePermits()).isEqualTo(1);
    lost = loseNextResponse(proxy);
    semaphore.addPermits(1);
    assertThat(lost).isTrue();
    permit.close();
    assertThat(semaphore.availablePermits()).isEqualTo(3);
  }
}
