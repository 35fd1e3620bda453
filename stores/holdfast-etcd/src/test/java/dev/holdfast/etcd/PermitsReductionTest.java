package dev.holdfast.etcd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.holdfast.LockClient;
import dev.holdfast.Permits;
import dev.holdfast.PermitsNotSetException;
import dev.holdfast.testing.proxy.Direction;
import dev.holdfast.testing.proxy.TcpProxy;
import dev.holdfast.testing.server.EtcdServer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Reduces the permits of a semaphore with more holders or waiters than fit into one transaction.
 * Current holders must keep their permits.
 */
@Tag("slow")
class PermitsReductionTest {

  private static final Duration WAIT = Duration.ofSeconds(60);
  private static final String TRANSACTIONS =
      "grpc_server_started_total{grpc_method=\"Txn\",grpc_service=\"etcdserverpb.KV\","
          + "grpc_type=\"unary\"}";
  private static final String KEY_PREFIX = "hf/semaphore/p/";

  private final EtcdServer server = EtcdServer.start();
  private final TcpProxy network = TcpProxy.ofBytes("127.0.0.1", server.port());
  private final LockClient holderClient = LockClient.connect(server.uri() + "?ttl=60s");
  private final TcpProxy waiterNetwork = TcpProxy.ofBytes("127.0.0.1", server.port());
  private final LockClient waiterClient =
      LockClient.connect("etcd://127.0.0.1:" + waiterNetwork.port() + "?ttl=60s");
  private final LockClient adminClient =
      LockClient.connect("etcd://127.0.0.1:" + network.port() + "?ttl=60s&timeout=20s");

  @BeforeEach
  void openTheSession() throws Exception {
    adminClient.lock("any").acquire(WAIT).close();
  }

  @AfterEach
  void stop() {
    adminClient.close();
    waiterClient.close();
    holderClient.close();
    network.close();
    waiterNetwork.close();
    server.close();
  }

  private void awaitKeys(int count) {
    await().atMost(WAIT).until(() -> server.raw().keys(KEY_PREFIX).size() == count);
  }

  private static long countHeld(List<CompletableFuture<Permits>> waiters) {
    return waiters.stream()
        .filter(each -> each.isDone() && !each.isCompletedExceptionally() && each.join().isHeld())
        .count();
  }

  @Test
  @Tag("slow")
  void permitsRaisedWhileWaitersAreBeingRemoved_newHolderIsNotDeleted() throws Exception {
    holderClient.semaphore("p").trySetPermits(2);
    Permits first = holderClient.semaphore("p").acquire(2);
    List<CompletableFuture<Permits>> waiters = new ArrayList<>();
    for (int i = 0; i < 103; i++) {
      waiters.add(waiterClient.semaphore("p").acquireAsync(2, WAIT).toCompletableFuture());
    }
    awaitKeys(105);
    // Waiters that learn of the reduction remove themselves, and none would be left to promote.
    waiterNetwork.blackHole(Direction.TO_CLIENT);
    network.delay(Direction.TO_CLIENT, Duration.ofSeconds(3));
    CompletableFuture<Integer> reduction =
        CompletableFuture.supplyAsync(() -> adminClient.semaphore("p").addPermits(-1));
    await()
        .atMost(WAIT)
        .until(() -> server.raw().keys(KEY_PREFIX).get(0).value().contains("permits=1 "));
    // The response to the reduction is delayed by 3 s. Only then does the admin client delete the
    // remaining waiters that need more permits than are left.
    assertThat(holderClient.semaphore("p").addPermits(1)).isEqualTo(2);
    first.close();
    waiterNetwork.heal();
    await().atMost(WAIT).until(() -> countHeld(waiters) == 1);
    network.delay(Direction.TO_CLIENT, Duration.ZERO);

    reduction.get(WAIT.toSeconds(), TimeUnit.SECONDS);

    assertThat(holderClient.semaphore("p").availablePermits()).isZero();
  }

  /**
   * The remaining holders, the waiter that became a holder during a reduction of the permits, and
   * the pending result of that reduction.
   */
  private record Race(
      List<Permits> holders, Permits promoted, CompletableFuture<Integer> reduction) {}

  /**
   * Promotes a waiter to a holder after a reduction to one permit has read the queue, while the
   * response to that read is withheld.
   */
  private Race promoteDuringReduction(int holders) throws Exception {
    holderClient.semaphore("p").trySetPermits(holders);
    List<Permits> held = new ArrayList<>();
    for (int i = 0; i < holders; i++) {
      held.add(holderClient.semaphore("p").acquire());
    }
    CompletableFuture<Permits> next =
        waiterClient.semaphore("p").acquireAsync(2, WAIT).toCompletableFuture();
    awaitKeys(holders + 2);
    network.blackHole(Direction.TO_CLIENT);
    long before = server.raw().metric(TRANSACTIONS);
    CompletableFuture<Integer> reduction =
        CompletableFuture.supplyAsync(() -> adminClient.semaphore("p").addPermits(1 - holders));
    await().atMost(WAIT).until(() -> server.raw().metric(TRANSACTIONS) > before);
    held.remove(holders - 1).close();
    held.remove(holders - 2).close();
    return new Race(held, next.get(WAIT.toSeconds(), TimeUnit.SECONDS), reduction);
  }

  @ParameterizedTest
  @ValueSource(ints = {102, 140})
  void holdersReleaseDuringReduction_promotedWaiterIsNotDeleted(int holders) throws Exception {
    Race race = promoteDuringReduction(holders);
    network.heal();
    assertThat(race.reduction()).succeedsWithin(WAIT).isEqualTo(1);
    race.holders().forEach(Permits::close);

    assertThat(race.promoted().isHeld()).isTrue();
    assertThat(holderClient.semaphore("p").tryAcquire()).isEmpty();
    assertThat(holderClient.semaphore("p").availablePermits()).isEqualTo(-1);
  }

  @Test
  void reductionStallsAfterFirstWrite_otherChangesKeepPromotedWaiter() throws Exception {
    Race race = promoteDuringReduction(140);
    network.delay(Direction.TO_SERVER, Duration.ofSeconds(1));
    network.heal();
    await()
        .atMost(WAIT)
        .until(() -> server.raw().keys(KEY_PREFIX).get(0).value().contains("permits=1 "));
    network.blackHole();
    race.holders().forEach(Permits::close);

    holderClient.semaphore("p").addPermits(-1);
    holderClient.semaphore("p").addPermits(1);

    assertThat(holderClient.semaphore("p").tryAcquire()).isEmpty();
    race.promoted().release(1);
    assertThat(race.promoted().isHeld()).isTrue();
    network.delay(Direction.TO_SERVER, Duration.ZERO);
    network.heal();
    assertThat(race.reduction()).succeedsWithin(WAIT).isEqualTo(1);
    assertThat(holderClient.semaphore("p").availablePermits()).isZero();
  }

  @Test
  void deleteWithMoreWaitersThanTxnLimit_grantsNoWaiter() throws Exception {
    holderClient.semaphore("p").trySetPermits(1);
    Permits held = holderClient.semaphore("p").acquire();
    List<CompletableFuture<Permits>> waiters = new ArrayList<>();
    for (int i = 0; i < 140; i++) {
      waiters.add(waiterClient.semaphore("p").acquireAsync(1, WAIT).toCompletableFuture());
    }
    awaitKeys(142);
    network.delay(Direction.TO_CLIENT, Duration.ofMillis(200));

    assertThat(adminClient.semaphore("p").delete()).isTrue();

    await().atMost(WAIT).until(() -> waiters.stream().allMatch(CompletableFuture::isDone));
    assertThat(waiters)
        .allSatisfy(each ->
            assertThatThrownBy(each::join).hasCauseInstanceOf(PermitsNotSetException.class));
    assertThat(held.isHeld()).isTrue();
    awaitKeys(1);
  }

  @Test
  void tombstoneOfInterruptedDeletion_isTreatedAsPermitsNotSet() {
    server.raw().put(KEY_PREFIX, "v=1 permits=0 granted=0 changes= deleted=1", 0);
    var semaphore = holderClient.semaphore("p");

    assertThatThrownBy(semaphore::acquire).isInstanceOf(PermitsNotSetException.class);
    assertThatThrownBy(() -> semaphore.addPermits(1)).isInstanceOf(PermitsNotSetException.class);
    assertThat(semaphore.trySetPermits(1)).isTrue();
    assertThat(semaphore.tryAcquire()).isPresent();
  }

  @Test
  void moreHoldersThanTheTransactionLimit_reductionSucceeds() throws Exception {
    holderClient.semaphore("p").trySetPermits(140);
    for (int i = 0; i < 140; i++) {
      assertThat(holderClient.semaphore("p").acquire().isHeld()).isTrue();
    }
    CompletableFuture<Permits> next =
        waiterClient.semaphore("p").acquireAsync(1, WAIT).toCompletableFuture();
    awaitKeys(142);

    assertThat(adminClient.semaphore("p").addPermits(-10)).isEqualTo(130);

    assertThat(next).isNotDone();
  }
}
