package dev.holdfast.verification.compat;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.spi.Token;
import dev.holdfast.testing.server.EtcdServer;
import dev.holdfast.testing.server.ZooKeeperNode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.apache.zookeeper.ZooKeeper;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Raised tokens on etcd and ZooKeeper. Release 0.9 refuses a raise while a session lacks {@code
 * floor=1}. On etcd, it does not raise earlier waiters while a session lacks {@code lift=1}.
 */
@Tag("slow")
class MixedRaiseTest implements UsesReleases {

  private static final Duration WAIT = Duration.ofSeconds(30);
  private static final long HIGH = 1L << 60;

  private static EtcdServer etcd;
  private static ZooKeeperNode zooKeeper;

  private final String prefix = UUID.randomUUID().toString();

  @BeforeAll
  static void start() {
    etcd = EtcdServer.start();
    zooKeeper = ZooKeeperNode.start();
  }

  @AfterAll
  static void stop() {
    etcd.close();
    zooKeeper.close();
  }

  private String uri(String store) {
    return (store.equals("etcd") ? etcd.uri() : zooKeeper.uri())
        + "?ttl=10m&timeout=30s&connectTimeout=1m&prefix="
        + prefix;
  }

  private String storedFloor(String store) throws Exception {
    if (store.equals("etcd")) {
      return etcd.raw().keys(prefix + "/floor").get(0).value();
    }
    ZooKeeper raw = zooKeeper.client();
    try {
      return new String(raw.getData("/" + prefix + "/floor", false, null), UTF_8);
    } finally {
      raw.close();
    }
  }

  static Stream<Arguments> raisers() {
    return Version.pairsOn(List.of("etcd", "zookeeper"));
  }

  @ParameterizedTest
  @MethodSource("raisers")
  void floorOfOneVersion_bindsTheOther(String store, Version raising, Version following)
      throws Exception {
    try (LockClient raiser = raising.connect(uri(store));
        LockClient follower = following.connect(uri(store))) {
      LockClient current = raising.equals(Version.CURRENT) ? raiser : follower;
      Lease held = raiser.lock("k").acquire(WAIT);

      raiser.raiseTokens(HIGH);
      follower.raiseTokens(HIGH / 2);

      assertThat(storedFloor(store)).startsWith("v=1 floor=" + Token.sequence(HIGH) + " ");
      assertThat(follower.lock("unused").acquire(WAIT).fencingToken()).isGreaterThan(HIGH);

      CompletableFuture<Lease> waiter = follower.lock("k").acquireAsync(WAIT);
      await().atMost(WAIT).until(() -> current.inspect("k").get(0).queue().size() == 1);
      // Only a client's first raise checks that the other sessions will follow it.
      try (LockClient operator = raising.connect(uri(store))) {
        operator.raiseTokens(2 * HIGH);
      }
      assertThat(storedFloor(store)).startsWith("v=1 floor=" + Token.sequence(2 * HIGH) + " ");
      held.close();
      Lease next = waiter.get(WAIT.toSeconds(), TimeUnit.SECONDS);
      assertThat(next.fencingToken()).isGreaterThan(2 * HIGH);
      next.close();
      assertThat(raiser.lock("k").acquire(WAIT).fencingToken()).isGreaterThan(next.fencingToken());
    }
  }

  @ParameterizedTest
  @MethodSource("raisers")
  void waitersOfBothVersions_keepTheirOrderAcrossTheFirstRaise_andExceedIt(
      String store, Version one, Version other) throws Exception {
    try (LockClient operator = LockClient.connect(uri(store));
        LockClient first = one.connect(uri(store));
        LockClient second = other.connect(uri(store))) {
      Lease held = operator.lock("k").acquire(WAIT);
      List<CompletableFuture<Lease>> waiters = new ArrayList<>();
      for (LockClient client : List.of(first, second)) {
        waiters.add(client.lock("k").acquireAsync(WAIT));
        await()
            .atMost(WAIT)
            .until(() -> operator.inspect("k").get(0).queue().size() == waiters.size());
      }

      operator.raiseTokens(HIGH);

      for (CompletableFuture<Lease> waiter : waiters) {
        long earlier = held.fencingToken();
        held.close();
        held = waiter.get(WAIT.toSeconds(), TimeUnit.SECONDS);
        assertThat(held.fencingToken()).isGreaterThan(earlier).isGreaterThan(HIGH);
      }
    }
  }
}
