package dev.holdfast.verification.scale;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.holdfast.DistributedLock;
import dev.holdfast.DistributedSemaphore;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockClientBuilder;
import dev.holdfast.LockSummary;
import dev.holdfast.guard.jdbc.JdbcGuard;
import dev.holdfast.testing.server.RawRedis;
import dev.holdfast.testing.server.RedisServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Checks the limits in {@code docs/reference/limits.md} that no other test covers. These tests
 * reach the other limits of the library and the CLI:
 *
 * <ul>
 *   <li>pending acquisitions and latch waits: {@code
 *       FlowControlTest#fullBacklog_rejectsImmediately_andAcceptsAgainWhenAWaiterLeaves}
 *   <li>pending countdowns and other latch commands: {@code
 *       FlowControlTest#countdowns_haveASeparateBacklog}
 *   <li>calls in flight: {@code CallQueueTest}
 *   <li>time that an acquisition waits to be sent: {@code
 *       FlowControlTest#timeoutInTheCallQueue_reportsOverload_andSendsNothing}
 *   <li>time that a query such as {@code isLocked} waits to be sent: {@code
 *       FlowControlTest#queryTimingOutInTheCallQueue_reportsOverload_andIsNeverSent}
 *   <li>requests that were sent and never answered: {@code
 *       FlowControlTest#whileDisconnected_sendingStopsAtAThousandUnresolvedRequests}
 *   <li>held locks that are renewed separately: {@code
 *       BackgroundCommandsTest#whileRenewalsBarelyKeepUp_acquisitionsAreRefused}
 *   <li>unanswered commands per Redlock node: {@code
 *       BackgroundCommandsTest#slowMinorityNode_getsABoundedBacklog}
 *   <li>releases kept for a Redlock node that is down: {@code
 *       BackgroundCommandsTest#releasesThatANodeMissed_areResentUpToALimit}
 *   <li>callbacks that run at once: {@code CallbackPoolTest}
 *   <li>time that a release is awaited: {@code UnlockContract}
 *   <li>name of a lock, semaphore or latch: {@code NamesContract}
 *   <li>note, or name of a candidate: {@code ArgumentsContract}, {@code ElectionContract}
 *   <li>client name: {@code PropertiesTest}
 *   <li>members of a multi-lock: {@code
 *       MultiLockContract#invalidArgumentsAndUnsupportedOperations_throw}
 *   <li>permits of a semaphore: {@code
 *       CapacityContract#capacityOutOfRange_isRejected_andChangesNothing}
 *   <li>permits in one request: {@code
 *       CapacityContract#requestAboveTheCapacity_isRefusedImmediately}
 *   <li>count of a latch: {@code LatchArgumentsContract}
 *   <li>reentrant holds: {@code ThreadHoldTest}
 *   <li>local handoffs, or readers that share a grant: {@code HandoffBudgetTest}, {@code
 *       SharedGrantTest}
 *   <li>local handoffs while another client waits: {@code HandoffBudgetTest}
 *   <li>a finished round of a latch: {@code LatchTableTest#endedRound_isRetainedForADayAfterItsEnd}
 *   <li>wait, lease time, minimum hold time: {@code WaitsTest}, {@code ArgumentsContract}
 *   <li>shortest lease time: {@code WaitsTest}
 *   <li>minimum hold time: {@code MinimumHoldContract}
 *   <li>session TTL on ZooKeeper: {@code
 *       ServerLimitsTest#leaseValidity_usesTheSessionTimeoutThatTheServerGranted}
 *   <li>session TTL on Redlock: {@code RedlockTest#ttlAboveLongestTtl_isRejected}
 *   <li>{@code timeout}, {@code connectTimeout}, {@code minReplicasTimeout}: {@code
 *       AddressOptionsTest}, {@code RedisOptionsTest}
 *   <li>memory on Redis: {@code FullServerTest}, {@code FullServerRecoveryTest}
 *   <li>database size on etcd: {@code QuotaTest}
 *   <li>holders and waiters per name in SQL: {@code
 *       StoredRowTest#fullRow_refusesNewRequests_andStillServesItsQueue}
 *   <li>countdowns per latch round in SQL: {@code
 *       StoredFormatTest#latchRowThatIsFull_refusesACountdown_andKeepsItsCount}
 *   <li>waiters per lock on ZooKeeper: {@code LongQueueTest}
 *   <li>requests and latch waiters per client on ZooKeeper: {@code BurstTest}
 *   <li>leader epoch on ZooKeeper: {@code
 *       ServerLimitsTest#fencingToken_isDerivedFromTheCzxid_untilTheLeaderEpochIsTooLarge}
 *   <li>operations per transaction on etcd: {@code TxnLimitTest}
 *   <li>sequence of a grant: {@code
 *       LockSpaceTest#grantSequenceExhausted_requestThrowsAndChangesNothing}, {@code
 *       RequestLockScriptTest}
 *   <li>dead readers or permit holders that one call on Redis removes: {@code
 *       RequestSharedScriptTest#manyDeadReaders_areRemovedOverSeveralCalls}
 *   <li>holders and waiters read after a timeout: {@code QueueHeadContract}, {@code
 *       TimeoutCostTest}
 *   <li>holders counted after a timeout on etcd and ZooKeeper: {@code
 *       TimeoutCostTest#holdersBeyondTheLimit_areReportedAsALowerBound}
 *   <li>reads of one name after a timeout: {@code RateLimitedReadsTest}
 *   <li>reads of all names after a timeout: {@code
 *       TimeoutCostTest#manyTimeoutsOnDistinctNames_omitHolderDetails}
 *   <li>whole queues read by {@code view()}: {@code RateLimitedReadsTest}
 *   <li>names that {@code list} remembers: {@code LockIteratorTest}
 *   <li>events queued for one listener: {@code
 *       ListenerQueueTest#eventsBeyondTheCapacity_areDropped_andTheirNumberIsLogged}
 *   <li>lost locks that were never unlocked: {@code LostHoldsTest}
 *   <li>token in a database column: {@code TokenColumnTest}
 *   <li>symbolic links to a guarded file that does not exist yet: {@code FileGuardTest}
 *   <li>{@code holdfast.fencing.max-wait} and {@code idle-timeout}: {@code
 *       DataSourceBeansTest#invalidTimeout_failsStartup}
 *   <li>entries per list in the Actuator endpoint: {@code LocksEndpointTest}
 *   <li>{@code --busy-exit-code}: {@code UsageMessagesTest}
 *   <li>password file: {@code PasswordFileTest}
 *   <li>shortest {@code --interval}: {@code OperatorTest#usageErrors_haveSpecificMessages}
 *   <li>locks that {@code ls} prints: {@code OperatorTest#ls_isLimitedToAThousandLocks}
 * </ul>
 */
class DocumentedLimitsTest {

  private static final String MEMORY = "memory://documented-limits";

  @Test
  void clientName_isLimitedTo128Characters() {
    LockClientBuilder builder = LockClient.builder(MEMORY);
    try (LockClient client = builder.clientName("c".repeat(128)).connect()) {
      assertThat(client.name()).hasSize(128);
    }
    assertThatIllegalArgumentException().isThrownBy(() -> builder.clientName("c".repeat(129)));
  }

  @Test
  void sessionTtl_isBetween500MillisAndOneHour() {
    for (Duration ttl : new Duration[] {Duration.ofMillis(500), Duration.ofHours(1)}) {
      try (LockClient client = LockClient.builder(MEMORY).sessionTtl(ttl).connect()) {
        assertThat(client.sessionTtl()).isEqualTo(ttl);
      }
    }
    assertThatIllegalArgumentException()
        .isThrownBy(() -> LockClient.connect(MEMORY + "?ttl=499ms"));
    assertThatIllegalArgumentException()
        .isThrownBy(() -> LockClient.connect(MEMORY + "?ttl=3601s"));
  }

  @Test
  void leaderPollingInterval_isAtLeast10Millis() {
    try (LockClient client = LockClient.connect(MEMORY)) {
      client.election("e").observe(Duration.ofMillis(10), leader -> {}).close();
      assertThatIllegalArgumentException()
          .isThrownBy(() -> client.election("e").observe(Duration.ofMillis(9), leader -> {}));
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"redis", "etcd", "zookeeper"})
  void prefix(String scheme) throws IOException {
    assertOptionLimit(scheme, "prefix", "p".repeat(64), "p".repeat(65));
  }

  @Test
  @Tag("slow")
  void sqlPrefix() throws IOException {
    assertOptionLimit("postgresql", "prefix", "p".repeat(40), "p".repeat(41));
    assertOptionLimit("postgresql", "prefix", "s".repeat(63) + ".p", "s".repeat(64) + ".p");
  }

  @Test
  void lockCache_holds4096Locks_forAtMostAnHour() throws InterruptedException {
    String uri = MEMORY + "-cache";
    try (LockClient caching = LockClient.connect(uri + "?lockCache=1h&ttl=1h");
        LockClient other = LockClient.connect(uri)) {
      for (int i = 1; i <= 4_097; i++) {
        caching.lock("k" + i).acquire(Duration.ZERO).close();
      }
      assertThat(other.lock("k4096").isLocked()).isTrue();
      assertThat(other.lock("k4097").isLocked()).isFalse();
    }
    assertThatIllegalArgumentException()
        .isThrownBy(() -> LockClient.connect(uri + "?lockCache=3601s"));
  }

  @ParameterizedTest
  @CsvSource({
    "redis, minReplicas, 99, 100",
    "redis-plain, nodeTimeout, 10ms, 9ms",
    "redis-plain, nodeTimeout, 10s, 10001ms",
    "zookeeper, maxBuffer, 1024, 1023",
    "zookeeper, maxBuffer, 268435456, 268435457"
  })
  void addressOption_isRejectedBeyondItsLimit(
      String scheme, String option, String boundaryValue, String invalidValue) throws IOException {
    assertOptionLimit(scheme, option, boundaryValue, invalidValue);
  }

  private static void assertOptionLimit(
      String scheme, String option, String boundaryValue, String invalidValue) throws IOException {
    try (ServerSocket unresponsiveServer =
        new ServerSocket(0, 50, InetAddress.getLoopbackAddress())) {
      String uri =
          scheme
              + "://127.0.0.1:"
              + unresponsiveServer.getLocalPort()
              + "?timeout=100ms&"
              + option
              + "=";

      LockClient.builder(uri + boundaryValue).lazyConnect(true).connect().close();
      assertThatIllegalArgumentException()
          .isThrownBy(
              () -> LockClient.builder(uri + invalidValue).lazyConnect(true).connect().close())
          .withMessageContaining(option);
    }
  }

  @Test
  void guardedResourceName_isLimitedTo1024Characters() throws SQLException {
    JdbcGuard guard = JdbcGuard.create();
    try (Connection connection = DriverManager.getConnection("jdbc:h2:mem:")) {
      guard.createTable(connection);
      connection.setAutoCommit(false);

      guard.check(connection, "r".repeat(1_024), 1);
      assertThatIllegalArgumentException()
          .isThrownBy(() -> guard.check(connection, "r".repeat(1_025), 1));
    }
  }

  @Test
  void list_countsAtMost500Holders() throws InterruptedException {
    try (LockClient client = LockClient.connect(MEMORY)) {
      DistributedSemaphore semaphore = client.semaphore("counted");
      semaphore.trySetPermits(501);
      for (int i = 0; i < 501; i++) {
        var _ = semaphore.acquire();
      }

      LockSummary summary = client.list("counted").toList().get(0);

      assertThat(summary.holders()).isEqualTo(500);
      assertThat(summary.more()).isTrue();
    }
  }

  @Test
  void storedThreadName_isTruncatedTo1000Characters() throws InterruptedException {
    String original = Thread.currentThread().getName();
    try (RedisServer server = RedisServer.start();
        LockClient client = LockClient.connect(server.uri())) {
      Thread.currentThread().setName("t".repeat(1_001));
      try (Lease lease = client.lock("a").acquire()) {
        assertThat(client.lock(lease.name()).inspect().holders().get(0).party().thread())
            .hasSize(1_000);
      }
    } finally {
      Thread.currentThread().setName(original);
    }
  }

  @Test
  void inspect_returnsAtMost100000Waiters() throws InterruptedException {
    try (RedisServer server = RedisServer.start();
        RawRedis raw = server.raw();
        LockClient client = LockClient.connect(server.uri() + "?timeout=1m")) {
      DistributedLock lock = client.lock("a");
      var _ = lock.acquire();
      // Write waiters directly into the queue (:q:) and the waiter details (:w:), which is much
      // faster than sending requests. They reuse the holder's session, the fifth field of the
      // lock's key (:l:).
      raw.command(
          "EVAL",
          """
          local session = string.match(redis.call('GET', KEYS[1]), '^%S+ %S+ %S+ %S+ (%S+)')
          for i = 1, 100001 do
            redis.call('ZADD', KEYS[2], i, 'r' .. i)
            redis.call('HSET', KEYS[3], 'r' .. i, 'f ' .. session .. ' 1 all thread')
          end
          """,
          "3",
          "{hf:0}:l:a",
          "{hf:0}:q:a",
          "{hf:0}:w:a");

      assertThat(lock.inspect().queue().size()).isEqualTo(100_000);
      raw.command("DEL", "{hf:0}:q:a", "{hf:0}:w:a");
    }
  }
}
