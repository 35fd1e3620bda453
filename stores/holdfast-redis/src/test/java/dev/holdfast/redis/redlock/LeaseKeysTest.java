package dev.holdfast.redis.redlock;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockLostException;
import dev.holdfast.StoreUnavailableException;
import dev.holdfast.engine.time.TimerThread;
import dev.holdfast.redis.SkippingTime;
import dev.holdfast.spi.LockStore;
import dev.holdfast.spi.ReleaseAnswer.Outcome;
import dev.holdfast.spi.Request;
import dev.holdfast.spi.RequestAnswer;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.spi.SettleAnswer;
import dev.holdfast.spi.StoreAddress;
import dev.holdfast.spi.StoreContext;
import dev.holdfast.spi.StoreSession;
import dev.holdfast.tck.fixture.SessionLog;
import dev.holdfast.testing.proxy.AfterDrop;
import dev.holdfast.testing.proxy.Direction;
import dev.holdfast.testing.proxy.HeldRequest;
import dev.holdfast.testing.proxy.MessageMatcher;
import dev.holdfast.testing.proxy.TcpProxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The keys of a lease after renewals, lease times and failed attempts, on one node ({@code
 * redis-plain://}) and on three. Most tests call a store session directly, so that they control
 * when it renews. The session's {@code settle} applies a lease time, a fixed limit on how long the
 * lock is held.
 */
class LeaseKeysTest {

  private static final String KEY = "k";
  private static final ResourceId LOCK = new ResourceId(ResourceKind.LOCK, KEY);
  private static final RequestId ID = new RequestId("r");
  private static final Duration WAIT = Duration.ofSeconds(30);
  private static final MessageMatcher ACQUIRE =
      MessageMatcher.containing(PlainScripts.ACQUIRE.digest());
  private static final MessageMatcher EXTEND =
      MessageMatcher.containing(PlainScripts.EXTEND.digest());
  private static final MessageMatcher RELEASE =
      MessageMatcher.containing(PlainScripts.RELEASE.digest());

  private static RedlockServers nodes;

  private final List<TcpProxy> proxies = new ArrayList<>();
  private final TimerThread timer = new TimerThread("lease-keys");
  private final SkippingTime time = new SkippingTime();
  private final SessionLog log = new SessionLog();
  private LockStore store;
  private StoreSession session;

  @BeforeAll
  static void start() {
    nodes = RedlockServers.start(3);
  }

  @AfterAll
  static void stop() {
    nodes.close();
  }

  @BeforeEach
  void reset() {
    for (int node = 0; node < nodes.size(); node++) {
      nodes.command(node, "FLUSHALL");
      proxies.add(TcpProxy.to(nodes.get(node).host(), nodes.get(node).port()));
    }
  }

  @AfterEach
  void close() throws Exception {
    proxies.forEach(TcpProxy::close);
    if (store != null) {
      get(store.close());
    }
    timer.close();
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 3})
  void otherClientHeldLockInBetween_leaseIsLost(int nodeCount) throws Exception {
    try (LockClient a = LockClient.connect(uri(nodeCount) + "&ttl=3s");
        LockClient b = LockClient.connect(uri(nodeCount))) {
      Lease lease = a.lock(KEY).acquire(WAIT);
      await().until(() -> nodes.countWithKey(KEY) == nodeCount);
      deleteKeyOnNodes(0, 1, 2);
      b.lock(KEY).acquire(WAIT).close();
      await().until(() -> !lease.isHeld());
      assertThatThrownBy(lease::close).isInstanceOf(LockLostException.class);
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 3})
  void renewalWithoutAReply_recreatesNoKey(int nodeCount) throws Exception {
    openAndAcquire(nodeCount);
    deleteKeyOnNodes(0, 1);
    proxies.forEach(proxy -> proxy.dropReply(EXTEND, AfterDrop.CUT));
    assertThatThrownBy(this::renewalReportsLoss)
        .hasCauseInstanceOf(StoreUnavailableException.class);
    await().ignoreExceptions().until(this::renewalReportsLoss);
    assertThat(nodes.value(0, KEY)).isNull();
    assertThat(nodes.value(1, KEY)).isNull();
  }

  @Test
  void minimalQuorum_setsKeyOnRemainingNodes_withoutRenewal() throws Exception {
    open(3);
    nodes.command(2, "SET", KEY, "rival");
    HeldRequest extension = proxies.get(2).hold(EXTEND);
    assertThat(get(request(false))).isInstanceOf(RequestAnswer.Granted.class);
    extension.awaitIntercepted(WAIT);
    deleteKeyOnNodes(2);
    extension.release();
    await().untilAsserted(() -> assertThat(nodes.value(2, KEY)).isEqualTo(nodes.value(0, KEY)));
  }

  @Test
  void keysLostOneAtATime_areRestored_andCountTowardsQuorum() throws Exception {
    openAndAcquire(3);
    for (int node = 0; node < 3; node++) {
      deleteKeyOnNodes(node);
      long sent = scriptsSent();
      assertThat(renewalReportsLoss()).isFalse();
      // The renewal, the restoration, and the extension that verifies it.
      await().until(() -> scriptsSent() == sent + 3 + 1 + 3);
      assertThat(nodes.countWithKey(KEY)).isEqualTo(3);
      assertThat(renewalReportsLoss()).isFalse();
      await().until(() -> scriptsSent() == sent + 10);
    }
    assertThat(release()).isEqualTo(Outcome.RELEASED);
  }

  @Test
  void keyRestoredAfterAnotherHolder_doesNotCountTowardsQuorum() throws Exception {
    openAndAcquire(3);
    deleteKeyOnNodes(2);
    HeldRequest restoration = proxies.get(2).hold(EXTEND.nth(2));
    assertThat(renewalReportsLoss()).isFalse();
    restoration.awaitIntercepted(WAIT);
    deleteKeyOnNodes(1);
    try (LockClient other = nodes.connect("")) {
      other.lock(KEY).acquire(WAIT).close();
    }
    await().until(() -> nodes.countWithKey(KEY) == 1);
    restoration.release();
    await().until(() -> nodes.countWithKey(KEY) == 2);
    assertThat(renewalReportsLoss()).isTrue();
    assertThat(release()).isEqualTo(Outcome.NOT_HOLDING);
  }

  @Test
  void lateReplyToARenewal_restoresNothingAfterTheRelease() throws Exception {
    openAndAcquire(3);
    deleteKeyOnNodes(2);
    HeldRequest late = proxies.get(2).hold(EXTEND);
    assertThat(renewalReportsLoss()).isFalse();
    assertThat(release()).isEqualTo(Outcome.RELEASED);
    late.release();
    // Forces the next quorums to include node 2. Its replies arrive in order, so the late reply is
    // handled first.
    nodes.command(0, "SET", KEY, "foreign");
    for (int round = 0; round < 2; round++) {
      assertThat(get(request(false))).isInstanceOf(RequestAnswer.Granted.class);
      assertThat(release()).isEqualTo(Outcome.RELEASED);
    }
    assertThat(nodes.value(2, KEY)).isNull();
  }

  /** A script that the server has not cached is resent, and so runs after later commands. */
  @Test
  void releaseThatOvertakesItsRequest_leavesNoKey() throws Exception {
    open(3);
    nodes.command(2, "SCRIPT", "FLUSH");
    nodes.command(2, "SCRIPT", "LOAD", PlainScripts.RELEASE.text());
    HeldRequest slow = proxies.get(2).hold(MessageMatcher.command("EVALSHA"));
    assertThat(get(request(false))).isInstanceOf(RequestAnswer.Granted.class);
    assertThat(release()).isEqualTo(Outcome.RELEASED);
    slow.release();
    await().until(() -> nodes.value(2, "holdfast:fence:" + KEY) != null);
    await().until(() -> nodes.countWithKey(KEY) == 0);
  }

  @Test
  void release_lossRevealedByLastReply_isReported() throws Exception {
    openAndAcquire(3);
    deleteKeyOnNodes(1, 2);
    proxies.get(2).delay(Direction.TO_SERVER, Duration.ofMillis(200));
    assertThat(release()).isEqualTo(Outcome.NOT_HOLDING);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 3})
  void leaseTimeGrantedAfterAWait_isStored(int nodeCount) throws Exception {
    openAndAcquire(nodeCount);
    try (LockClient client = LockClient.connect(uri(nodeCount) + "&ttl=10m")) {
      var waiting = client.lock(KEY).leaseTime(Duration.ofMinutes(1)).acquireAsync(WAIT);
      await().until(() -> nodes.subscribers(0, KEY) == 1);
      release();
      try (Lease lease = get(waiting)) {
        for (int node = 0; node < nodeCount; node++) {
          int index = node;
          await().until(() -> Long.parseLong("" + nodes.command(index, "PTTL", KEY)) <= 60_000);
        }
        assertThat(nodes.countWithKey(KEY)).isGreaterThan(nodeCount / 2);
        assertThat(lease.isHeld()).isTrue();
      }
    }
  }

  /** The session simulates a killed holder: it never releases. */
  @ParameterizedTest
  @ValueSource(ints = {1, 3})
  void leaseTimeShortensKeyExpiry_existingWaiterAcquiresAfterTheLeaseTime(int nodeCount)
      throws Exception {
    openAndAcquire(nodeCount);
    try (LockClient client = LockClient.connect(uri(nodeCount) + "&ttl=10m")) {
      long sent = scriptsSent();
      var waiting = client.lock(KEY).acquireAsync(WAIT);
      // The waiter tries once before it subscribes and once after.
      await().until(() -> nodes.subscribers(0, KEY) == 1 && scriptsSent() >= sent + 2L * nodeCount);
      assertThat(get(session.settle(LOCK, ID, Duration.ofMillis(300))))
          .isEqualTo(SettleAnswer.SETTLED);
      get(waiting).close();
    }
  }

  @Test
  void leaseTimeOfALostLease_isNotStored() throws Exception {
    openAndAcquire(1);
    deleteKeyOnNodes(0);
    assertThat(get(session.settle(LOCK, ID, WAIT))).isEqualTo(SettleAnswer.NOT_HOLDING);
    assertThat(nodes.countWithKey(KEY)).isZero();
    // The lock engine sends no release after NOT_HOLDING, so the session must already have dropped
    // the request.
    assertThat(renewalReportsLoss()).isFalse();
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 3})
  void grantAfterFailedExtension_usesItsOwnLeaseTime(int nodeCount) throws Exception {
    acquireAfterAFailedExtension(nodeCount);
    assertThat(get(session.settle(LOCK, ID, Duration.ofMinutes(1))))
        .isEqualTo(SettleAnswer.SETTLED);
    assertThat(countNodesWithTtlAbove(Duration.ofMinutes(1))).isLessThanOrEqualTo(nodeCount / 2);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 3})
  void grantAfterAFailedExtension_withoutALeaseTime_isStillExtended(int nodeCount)
      throws Exception {
    acquireAfterAFailedExtension(nodeCount);
    for (int renewal = 0; renewal < 4; renewal++) {
      time.skip(Duration.ofMinutes(4));
      assertThat(renewalReportsLoss()).isFalse();
      assertThat(countNodesWithTtlAbove(Duration.ofMinutes(9))).isGreaterThan(nodeCount / 2);
    }
  }

  @Test
  void renewalAfterTheLeaseTime_reportsTheLoss() throws Exception {
    openAndAcquire(1);
    get(session.settle(LOCK, ID, Duration.ofMinutes(1)));
    assertThat(renewalReportsLoss()).isFalse();
    time.skip(Duration.ofMinutes(1));
    assertThat(renewalReportsLoss()).isTrue();
  }

  /**
   * The first acquisition attempt, with a lease time above the TTL, wins while the session renews.
   * Its keys must therefore be extended, which fails. A later attempt then acquires the lock.
   */
  private void acquireAfterAFailedExtension(int nodeCount) throws Exception {
    open(nodeCount);
    List<TcpProxy> used = proxies.subList(0, nodeCount);
    List<HeldRequest> round = used.stream().map(proxy -> proxy.hold(ACQUIRE)).toList();
    Optional<Duration> leaseTime = Optional.of(Duration.ofMinutes(11));
    var pending = session.request(new Request(ID, LOCK, true, false, leaseTime, "main", ""));
    round.forEach(held -> held.awaitIntercepted(WAIT));
    get(session.renew());
    used.forEach(proxy -> proxy.dropReply(EXTEND, AfterDrop.CUT));
    round.forEach(HeldRequest::release);
    assertThat(get(pending)).isInstanceOf(RequestAnswer.Queued.class);
    await().ignoreExceptions().until(() -> get(request(true)) instanceof RequestAnswer.Granted);
  }

  private static long countNodesWithTtlAbove(Duration remaining) {
    return IntStream.range(0, nodes.size())
        .filter(
            node -> Long.parseLong("" + nodes.command(node, "PTTL", KEY)) > remaining.toMillis())
        .count();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void refusalOrCancellation_completesOnlyAfterPartialGrantIsReleased(boolean mayWait)
      throws Exception {
    open(3);
    nodes.command(0, "SET", KEY, "foreign");
    nodes.command(1, "SET", KEY, "foreign");
    // A release can overtake the grant, which would then wait behind it in the proxy.
    HeldRequest refusal = proxies.get(0).hold(ACQUIRE);
    HeldRequest cleanup = proxies.get(2).hold(RELEASE);
    CompletionStage<RequestAnswer> pending = request(mayWait);
    CompletionStage<?> ended =
        mayWait ? pending.thenCompose(queued -> session.release(LOCK, ID)) : pending;
    refusal.awaitIntercepted(WAIT);
    await().until(() -> nodes.countWithKey(KEY) == 3);
    refusal.release();
    cleanup.awaitIntercepted(WAIT);
    assertThat(ended.toCompletableFuture()).isNotDone();
    cleanup.release();
    get(ended);
    assertThat(nodes.value(2, KEY)).isNull();
  }

  @Test
  void silentNode_doesNotTurnARefusalIntoAFailure() {
    nodes.command(0, "SET", KEY, "foreign");
    nodes.command(1, "SET", KEY, "foreign");
    try (LockClient client =
        LockClient.connect(uri(3).replace("nodeTimeout=10s", "nodeTimeout=2s"))) {
      assertThat(client.lock(KEY).tryLock()).isFalse();
      proxies.get(2).blackHole();
      assertThat(client.lock(KEY).tryLock()).isFalse();
      proxies.get(2).heal();
    }
  }

  private String uri(int nodeCount) {
    return proxies.stream()
        .limit(nodeCount)
        .map(proxy -> proxy.host() + ":" + proxy.port())
        .collect(
            Collectors.joining(
                ",",
                nodeCount == 1 ? "redis-plain://" : "redlock://",
                "?longestTtl=0s&nodeTimeout=10s&timeout=1m&connectTimeout=1m"));
  }

  private void open(int nodeCount) throws Exception {
    store =
        new RedlockStoreProvider()
            .create(
                StoreAddress.parse(uri(nodeCount)), new StoreContext("a", "host", 42, time, timer));
    get(store.connect());
    session = get(store.openSession(0, Duration.ofMinutes(10), log));
  }

  private void openAndAcquire(int nodeCount) throws Exception {
    open(nodeCount);
    assertThat(get(request(false))).isInstanceOf(RequestAnswer.Granted.class);
    await().until(() -> nodes.countWithKey(KEY) == nodeCount);
  }

  private CompletionStage<RequestAnswer> request(boolean mayWait) {
    return session.request(new Request(ID, LOCK, mayWait, false, Optional.empty(), "main", ""));
  }

  private Outcome release() throws Exception {
    return get(session.release(LOCK, ID)).outcome();
  }

  private boolean renewalReportsLoss() throws Exception {
    get(session.renew());
    return log.count(SessionLog.Event.Missing.class) > 0;
  }

  private long scriptsSent() {
    return proxies.stream().mapToLong(proxy -> proxy.requests("EVALSHA")).sum();
  }

  private static void deleteKeyOnNodes(int... nodeIndexes) {
    for (int node : nodeIndexes) {
      nodes.command(node, "DEL", KEY);
    }
  }

  private static <T> T get(CompletionStage<T> stage) throws Exception {
    return stage.toCompletableFuture().get(WAIT.toSeconds(), TimeUnit.SECONDS);
  }
}
