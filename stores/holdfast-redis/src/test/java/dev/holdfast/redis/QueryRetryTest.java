package dev.holdfast.redis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockSummary;
import dev.holdfast.StoreUnavailableException;
import dev.holdfast.testing.proxy.AfterDrop;
import dev.holdfast.testing.proxy.FaultTrap;
import dev.holdfast.testing.proxy.MessageMatcher;
import dev.holdfast.testing.proxy.TcpProxy;
import dev.holdfast.testing.server.RedisCluster;
import dev.holdfast.testing.server.RedisSentinel;
import dev.holdfast.testing.server.RedisServer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Read-only queries are retried after a disconnect or a failover. */
class QueryRetryTest {

  /** Reconnecting can be slow on a loaded machine. */
  private static final String LONG_TIMEOUTS = "timeout=20s&connectTimeout=1m";

  private final List<AutoCloseable> started = new ArrayList<>();

  @AfterEach
  void closeResources() throws Exception {
    for (AutoCloseable each : started) {
      each.close();
    }
  }

  private TcpProxy startProxiedServer() {
    RedisServer server = RedisServer.start();
    TcpProxy proxy = TcpProxy.to(server.host(), server.port());
    started.add(proxy);
    started.add(server);
    return proxy;
  }

  /**
   * The queries that every Redis store supports, by name. Each returns true for the expected
   * result.
   */
  private static Map<String, Function<LockClient, Object>> lockQueries(String name) {
    Map<String, Function<LockClient, Object>> queries = new LinkedHashMap<>();
    queries.put("isLocked", client -> client.lock(name).isLocked());
    queries.put("remaining", client -> !client.lock(name).remaining().isZero());
    queries.put("inspect", client -> client.lock(name).inspect().inUse());
    queries.put("LockClient.inspect", client -> !client.inspect(name).isEmpty());
    queries.put("leader", client -> client.election(name).leader().isPresent());
    return queries;
  }

  private static Map<String, Function<LockClient, Object>> semaphoreLatchAndListQueries(
      String name) {
    Map<String, Function<LockClient, Object>> queries = new LinkedHashMap<>();
    queries.put("availablePermits", client -> client.semaphore(name).availablePermits() == 3);
    queries.put("inspect permits", client -> client.semaphore(name).inspect().capacity() == 3);
    queries.put("getCount", client -> client.countDownLatch(name).getCount() == 2);
    queries.put("readLock", client -> client.readWriteLock(name).readLock().isLocked());
    queries.put("list", client -> client.list(name).map(LockSummary::name).count() == 2);
    return queries;
  }

  @ParameterizedTest
  @CsvSource({"redis,1", "redis-plain,1", "redlock,3"})
  @Tag("slow")
  void replyLostOnDisconnect_queryIsRetried(String scheme, int nodes) throws Exception {
    List<TcpProxy> proxies = Stream.generate(this::startProxiedServer).limit(nodes).toList();
    boolean nativeLayout = scheme.equals("redis");
    String uri =
        proxies.stream()
            .map(proxy -> proxy.host() + ":" + proxy.port())
            .collect(Collectors.joining(",", scheme + "://", "?" + LONG_TIMEOUTS));
    String clientUri = nativeLayout ? uri : uri + "&longestTtl=0s&nodeTimeout=5s";
    Map<String, Function<LockClient, Object>> queries = lockQueries("name");
    try (LockClient client = LockClient.connect(clientUri);
        Lease held = client.lock("name").acquire()) {
      if (nativeLayout) {
        client.semaphore("name").trySetPermits(3);
        client.countDownLatch("name").trySetCount(2);
        queries.putAll(semaphoreLatchAndListQueries("name"));
      }
      queries.forEach((queryName, query) -> assertRetried(clientUri, proxies, queryName, query));
      assertThat(held.isHeld()).isTrue();
    }
  }

  /**
   * Uses a second client, because the client that holds the lock could reply from its local state
   * without querying Redis.
   */
  private static void assertRetried(
      String uri, List<TcpProxy> proxies, String queryName, Function<LockClient, Object> query) {
    try (LockClient client = LockClient.connect(uri)) {
      List<FaultTrap> traps =
          proxies.stream()
              .map(proxy -> proxy.dropReply(MessageMatcher.containing("name"), AfterDrop.CUT))
              .toList();
      assertThat(query.apply(client)).as(queryName).isEqualTo(true);
      assertThat(traps).as(queryName).allMatch(FaultTrap::isTriggered);
    }
  }

  @Test
  @Tag("slow")
  void closedClient_stopsRetrying() throws Exception {
    TcpProxy proxy = startProxiedServer();
    LockClient client =
        LockClient.connect("redis://" + proxy.host() + ":" + proxy.port() + "?timeout=1m");
    proxy.refuse();
    FaultTrap droppedReply = proxy.dropReply(MessageMatcher.containing("name"), AfterDrop.CUT);
    CompletableFuture<Boolean> locked =
        CompletableFuture.supplyAsync(() -> client.lock("name").isLocked());
    droppedReply.awaitTriggered(Duration.ofSeconds(20));
    client.close();
    assertThatThrownBy(() -> locked.get(20, TimeUnit.SECONDS))
        .isInstanceOf(ExecutionException.class)
        .hasCauseInstanceOf(StoreUnavailableException.class);
  }

  @Tag("slow")
  @Test
  void sentinelFailover_failsNoQuery() throws Exception {
    RedisSentinel group = RedisSentinel.builder().start();
    started.add(group);
    assertQueriesSurvive(group.uri() + "?" + LONG_TIMEOUTS, group::failOver);
  }

  @Tag("full")
  @Test
  void clusterFailover_failsNoQuery() throws Exception {
    RedisCluster cluster = RedisCluster.builder().start();
    started.add(cluster);
    assertQueriesSurvive(
        cluster.uri() + "?" + LONG_TIMEOUTS,
        () ->
            cluster
                .primaries()
                .forEach(primary -> cluster.failOverTo(cluster.replicasOf(primary).get(0))));
  }

  /** Queries continuously during the failover, and once more after it. */
  private static void assertQueriesSurvive(String uri, Runnable failOver) throws Exception {
    AtomicBoolean failoverDone = new AtomicBoolean();
    try (LockClient client = LockClient.connect(uri)) {
      client.semaphore("name").trySetPermits(3);
      CompletableFuture<Integer> iterations =
          CompletableFuture.supplyAsync(() -> {
            int count = 0;
            for (boolean last = false; !last; count++) {
              last = failoverDone.get();
              client.semaphore("name").availablePermits();
              client.lock("other" + count).isLocked();
              client.countDownLatch("name").getCount();
              client.list("name").forEach(each -> {});
            }
            return count;
          });
      failOver.run();
      failoverDone.set(true);
      assertThat(iterations.get(60, TimeUnit.SECONDS)).isPositive();
    }
  }
}
