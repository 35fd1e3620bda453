package dev.holdfast.etcd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.holdfast.DistributedLock;
import dev.holdfast.Leader;
import dev.holdfast.LeaderElection;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockSummary;
import dev.holdfast.LockView;
import dev.holdfast.RevokeMode;
import dev.holdfast.RevokeOutcome;
import dev.holdfast.StoreRefusedException;
import dev.holdfast.testing.process.ChildJvm;
import dev.holdfast.testing.process.LineProcess;
import dev.holdfast.testing.server.EtcdServer;
import dev.holdfast.testing.server.RawEtcd.StoredKey;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Mutual exclusion between Holdfast, {@code etcdctl lock} and etcd's lock service. */
@Tag("slow")
class EtcdctlTest {

  private static final Duration WAIT = Duration.ofSeconds(20);

  private static EtcdServer server;
  private static LockClient client;

  @BeforeAll
  static void start() {
    server = EtcdServer.start();
    client = LockClient.connect(uri() + "&ttl=10s");
  }

  @AfterAll
  static void stop() {
    client.close();
    server.close();
  }

  private static String uri() {
    return server.uri() + "?layout=concurrency";
  }

  /** Starts etcdctl. Once it holds the lock, it prints its key or runs the given command. */
  private static LineProcess etcdctl(String... arguments) {
    List<String> command = new ArrayList<>(List.of("etcdctl", "--endpoints", server.hostAndPort()));
    command.addAll(List.of(arguments));
    ProcessBuilder builder = new ProcessBuilder(command);
    builder.environment().put("ETCDCTL_API", "3");
    return LineProcess.start("etcdctl", builder);
  }

  private static void awaitRequests(String name, int count) {
    await().atMost(WAIT).until(() -> server.raw().keys(name + "/").size() == count);
  }

  @Test
  void etcdctlHolds_holdfastAcquiresAfterItExits() throws Exception {
    DistributedLock lock = client.lock("theirs");
    try (LineProcess holder = etcdctl("lock", "theirs")) {
      String key = holder.await("theirs/", WAIT);
      assertThat(lock.tryLock()).isFalse();
      CompletableFuture<Lease> waiting = lock.acquireAsync(WAIT).toCompletableFuture();
      awaitRequests("theirs", 2);

      LockView view = lock.inspect();
      assertThat(view.holders()).singleElement().extracting("party").hasToString("unknown");
      assertThat(view.queue()).hasSize(1);
      assertThat(client.list("theirs").map(LockSummary::name)).containsExactly("theirs");

      holder.terminate();
      try (Lease lease = waiting.get(WAIT.toSeconds(), TimeUnit.SECONDS)) {
        StoredKey holdfastEntry = server.raw().keys("theirs/").get(0);
        assertThat(holdfastEntry.key())
            .isNotEqualTo(key)
            .isEqualTo("theirs/" + Long.toHexString(holdfastEntry.lease()));
        assertThat(lease.fencingToken()).isEqualTo(holdfastEntry.createRevision() << 10);
      }
    }
  }

  @Test
  void holdfastHolds_etcdctlAcquiresAfterRelease() throws Exception {
    Lease lease = client.lock("ours").acquire(WAIT);
    try (LineProcess waiter = etcdctl("lock", "ours", "echo", "in")) {
      awaitRequests("ours", 2);
      CompletableFuture<Lease> next = client.lock("ours").acquireAsync(WAIT).toCompletableFuture();
      assertThat(waiter.lines()).isEmpty();
      assertThat(lease.isHeld()).isTrue();
      lease.close();
      waiter.await("in", WAIT);
      assertThat(waiter.awaitExit(WAIT)).isZero();
      next.get(WAIT.toSeconds(), TimeUnit.SECONDS).close();
    }
  }

  @Test
  @Tag("full")
  void etcdctlKilled_holdfastAcquiresWithinItsTtl() throws Exception {
    try (LineProcess holder = etcdctl("lock", "--ttl", "6", "killed")) {
      holder.await("killed/", WAIT);
      holder.kill();
      assertThat(client.lock("killed").tryLock()).isFalse();
      client.lock("killed").acquire(WAIT).close();
    }
  }

  @Test
  void holdfastProcessKilled_etcdctlAcquiresWithinItsTtl() {
    try (LineProcess holder =
        ChildJvm.of(HoldingProcess.class, uri() + "&ttl=5s", "dead", "lock").start()) {
      holder.await("ready", Duration.ofSeconds(60));
      try (LineProcess waiter = etcdctl("lock", "dead", "echo", "in")) {
        awaitRequests("dead", 2);
        holder.kill();
        waiter.await("in", WAIT);
      }
    }
  }

  /** Tests etcd's built-in lock service, which jetcd's Lock client uses. */
  @Test
  void etcdLockServiceAndHoldfast_excludeEachOther() throws Exception {
    server.raw().call("lease/grant", "{\"ID\":\"4711\",\"TTL\":\"60\"}");
    String lock = "{\"name\":\"c2VydmljZQ==\",\"lease\":\"4711\"}";
    Lease lease = client.lock("service").acquire(WAIT);
    CompletableFuture<String> lockServiceCall =
        CompletableFuture.supplyAsync(() -> server.raw().call("lock/lock", lock));
    awaitRequests("service", 2);
    assertThat(lockServiceCall).isNotDone();
    lease.close();
    assertThat(lockServiceCall.get(WAIT.toSeconds(), TimeUnit.SECONDS)).contains("\"key\"");
    assertThat(client.lock("service").tryLock()).isFalse();
    server.raw().revoke(4711);
    client.lock("service").acquire(WAIT).close();
  }

  @Test
  void etcdctlCandidates_shareTheElectionQueue() throws Exception {
    LeaderElection election = client.election("boss", "ours");
    try (LineProcess etcdctlCandidate = etcdctl("elect", "boss", "theirs")) {
      etcdctlCandidate.await("theirs", WAIT);
      assertThat(election.leader().map(Leader::candidate)).contains("theirs");
      CompletableFuture<Lease> term = election.campaignAsync();
      awaitRequests("boss", 2);
      assertThat(term).isNotDone();
      etcdctlCandidate.terminate();
      assertThat(term.get(WAIT.toSeconds(), TimeUnit.SECONDS).isHeld()).isTrue();
    }
    election.close();
  }

  @Test
  void foreignHolder_canOnlyBeRevokedByForce() throws Exception {
    try (LineProcess holder = etcdctl("lock", "stuck")) {
      holder.await("stuck/", WAIT);
      long token = client.lock("stuck").inspect().holders().get(0).fencingToken();
      assertThatThrownBy(() -> client.revoke("stuck", token, RevokeMode.HOLDER, WAIT))
          .isInstanceOf(StoreRefusedException.class)
          .hasMessageStartingWith("Lock 'stuck': its holder is another program")
          .hasMessageContaining("RevokeMode.FORCE");
      assertThat(client.revoke("stuck", token, RevokeMode.FORCE, WAIT))
          .isEqualTo(RevokeOutcome.RELEASED);
      client.lock("stuck").acquire(WAIT).close();
    }
  }

  @Test
  void unrelatedKeysUnderALockName_areNotTreatedAsRequests() throws Exception {
    server.raw().put("jobs/settings", "data", 0);
    try (Lease inner = client.lock("jobs/1").acquire(WAIT);
        Lease outer = client.lock("jobs").acquire(WAIT)) {
      assertThat(inner.isHeld() && outer.isHeld()).isTrue();
      assertThat(client.lock("jobs").inspect().queue()).isEmpty();
      assertThat(client.list("jobs*").map(LockSummary::name))
          .containsExactlyInAnyOrder("jobs", "jobs/1");
    }
    assertThat(client.lock("jobs").tryLock()).isTrue();
    client.lock("jobs").unlock();
    assertThat(server.raw().keys("jobs/")).singleElement().extracting("value").isEqualTo("data");
  }

  @Test
  void unsupportedPrimitives_areRejected_withAdviceToUseDefaultLayout() {
    List<ThrowingCallable> refused =
        List.of(
            () -> client.readWriteLock("n"),
            () -> client.semaphore("n"),
            () -> client.countDownLatch("n"));
    for (ThrowingCallable call : refused) {
      assertThatThrownBy(call)
          .isInstanceOf(UnsupportedOperationException.class)
          .hasMessageContaining("etcd:// without layout=concurrency");
    }
  }
}
