package dev.holdfast.redis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockSummary;
import dev.holdfast.StoreUnavailableException;
import dev.holdfast.testing.proxy.After;
import dev.holdfast.testing.proxy.Match;
import dev.holdfast.testing.proxy.TcpProxy;
import dev.holdfast.testing.proxy.Trap;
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

/** Questions change nothing, and are asked again when a connection breaks or a primary changes. */
class AskedAgainTest {

  /** A busy machine may take its time to connect again. */
  private static final String PATIENCE = "timeout=20s&connectTimeout=1m";

  private final List<AutoCloseable> started = new ArrayList<>();

  @AfterEach
  void end() throws Exception {
    for (AutoCloseable each : started) {
      each.close();
    }
  }

  private TcpProxy wayToAServer() {
    RedisServer server = RedisServer.start();
    TcpProxy way = TcpProxy.to(server.host(), server.port());
    started.add(way);
    started.add(server);
    return way;
  }

  /** Every question that any store of Redis answers, by what it is called, with its answer. */
  private static Map<String, Function<LockClient, Object>> aboutLocks(String name) {
    Map<String, Function<LockClient, Object>> questions = new LinkedHashMap<>();
    questions.put("isLocked", client -> client.lock(name).isLocked());
    questions.put("remaining", client -> !client.lock(name).remaining().isZero());
    questions.put("inspect", client -> client.lock(name).inspect().inUse());
    questions.put("inspect of the client", client -> !client.inspect(name).isEmpty());
    questions.put("leader", client -> client.election(name).leader().isPresent());
    return questions;
  }

  private static Map<String, Function<LockClient, Object>> aboutOthers(String name) {
    Map<String, Function<LockClient, Object>> questions = new LinkedHashMap<>();
    questions.put("availablePermits", client -> client.semaphore(name).availablePermits() == 3);
    questions.put("inspect permits", client -> client.semaphore(name).inspect().capacity() == 3);
    questions.put("getCount", client -> client.countDownLatch(name).getCount() == 2);
    questions.put("readLock", client -> client.readWriteLock(name).readLock().isLocked());
    questions.put("list", client -> client.list(name).map(LockSummary::name).count() == 2);
    return questions;
  }

  @ParameterizedTest
  @CsvSource({"redis,1", "redis-plain,1", "redlock,3"})
  @Tag("slow")
  void answerThatIsLostInABreak_isAskedForAgain(String scheme, int nodes) throws Exception {
    List<TcpProxy> ways = Stream.generate(this::wayToAServer).limit(nodes).toList();
    boolean all = scheme.equals("redis");
    String uri =
        ways.stream()
            .map(way -> way.host() + ":" + way.port())
            .collect(Collectors.joining(",", scheme + "://", "?" + PATIENCE));
    String voting = all ? uri : uri + "&longestTtl=0s&nodeTimeout=5s";
    Map<String, Function<LockClient, Object>> questions = aboutLocks("name");
    try (LockClient client = LockClient.connect(voting);
        Lease held = client.lock("name").acquire()) {
      if (all) {
        client.semaphore("name").trySetPermits(3);
        client.countDownLatch("name").trySetCount(2);
        questions.putAll(aboutOthers("name"));
      }
      questions.forEach((what, question) -> assertAskedAgain(voting, ways, what, question));
      assertThat(held.isHeld()).isTrue();
    }
  }

  /** Whoever holds it need not ask, so another client does. */
  private static void assertAskedAgain(
      String uri, List<TcpProxy> ways, String what, Function<LockClient, Object> question) {
    try (LockClient client = LockClient.connect(uri)) {
      List<Trap> traps =
          ways.stream().map(way -> way.dropReply(Match.containing("name"), After.CUT)).toList();
      assertThat(question.apply(client)).as(what).isEqualTo(true);
      assertThat(traps).as(what).allMatch(Trap::isSprung);
    }
  }

  @Test
  @Tag("slow")
  void closedClient_asksNoMore() throws Exception {
    TcpProxy way = wayToAServer();
    LockClient client =
        LockClient.connect("redis://" + way.host() + ":" + way.port() + "?timeout=1m");
    way.refuse();
    Trap asked = way.dropReply(Match.containing("name"), After.CUT);
    CompletableFuture<Boolean> locked =
        CompletableFuture.supplyAsync(() -> client.lock("name").isLocked());
    asked.awaitSprung(Duration.ofSeconds(20));
    client.close();
    assertThatThrownBy(() -> locked.get(20, TimeUnit.SECONDS))
        .isInstanceOf(ExecutionException.class)
        .hasCauseInstanceOf(StoreUnavailableException.class);
  }

  @Tag("slow")
  @Test
  void behindSentinels_failOver_costsNoAnswer() throws Exception {
    RedisSentinel group = RedisSentinel.builder().start();
    started.add(group);
    assertAnswersGoOn(group.uri() + "?" + PATIENCE, group::failOver);
  }

  @Tag("slow")
  @Test
  void inACluster_failOver_costsNoAnswer() throws Exception {
    RedisCluster cluster = RedisCluster.builder().start();
    started.add(cluster);
    assertAnswersGoOn(
        cluster.uri() + "?" + PATIENCE,
        () ->
            cluster
                .primaries()
                .forEach(primary -> cluster.failOverTo(cluster.replicasOf(primary).get(0))));
  }

  /** Asks all the time, and once more when it is over. */
  private static void assertAnswersGoOn(String uri, Runnable failOver) throws Exception {
    AtomicBoolean over = new AtomicBoolean();
    try (LockClient client = LockClient.connect(uri)) {
      client.semaphore("name").trySetPermits(3);
      CompletableFuture<Integer> answers =
          CompletableFuture.supplyAsync(
              () -> {
                int count = 0;
                for (boolean last = false; !last; count++) {
                  last = over.get();
                  client.semaphore("name").availablePermits();
                  client.lock("other" + count).isLocked();
                  client.countDownLatch("name").getCount();
                  client.list("name").forEach(each -> {});
                }
                return count;
              });
      failOver.run();
      over.set(true);
      assertThat(answers.get(60, TimeUnit.SECONDS)).isPositive();
    }
  }
}
