package dev.holdfast.verification.compat;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.awaitility.Awaitility.await;

import dev.holdfast.testing.CiCases;
import dev.holdfast.testing.server.DatabaseProgram;
import dev.holdfast.testing.server.DatabaseServer;
import dev.holdfast.testing.server.EtcdServer;
import dev.holdfast.testing.server.RedisServer;
import dev.holdfast.testing.server.ZooKeeperNode;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BiFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** A member of a release and a current member share a partition group, as in a rolling upgrade. */
@Tag("slow")
class MixedPartitionsTest implements UsesReleases {

  enum Store {
    REDIS,
    ETCD,
    ZOOKEEPER,
    POSTGRESQL,
    MARIADB
  }

  /** Odd, so that the members must also agree on which of them has one more. */
  private static final int COUNT = 17;

  private static final Duration WAIT = Duration.ofSeconds(30);

  /** No lease expires, so only a handover moves a partition. */
  private static final String OPTIONS = "ttl=10m&timeout=30s&connectTimeout=1m";

  private final Map<Integer, Version> owners = new ConcurrentHashMap<>();
  private final Map<Integer, Long> tokens = new ConcurrentHashMap<>();
  private final List<String> violations = new CopyOnWriteArrayList<>();
  private final Deque<AutoCloseable> opened = new ArrayDeque<>();

  /** The worker of partition 0 cannot return before this is complete. */
  private volatile CompletableFuture<Void> lastStep = CompletableFuture.completedFuture(null);

  static Stream<Arguments> pairs() {
    return Version.pairsOn(List.of(Store.values()));
  }

  @AfterEach
  void stop() throws Exception {
    lastStep.complete(null);
    for (AutoCloseable resource : opened) {
      resource.close();
    }
    assertThat(violations).isEmpty();
  }

  @ParameterizedTest
  @MethodSource("pairs")
  @CiCases({
    "REDIS, RELEASED",
    "ETCD, CURRENT",
    "ZOOKEEPER, RELEASED",
    "POSTGRESQL, CURRENT",
    "MARIADB, RELEASED"
  })
  void members_shareThePartitions_andHandThemOverBothWays(
      Store store, Version first, Version second) throws Exception {
    String uri = start(store);
    GroupMember a = open(first.groupMember(uri));
    GroupMember b = open(second.groupMember(uri));
    a.join("outbox", COUNT, workerOf(first));
    awaitShares(Map.of(first, 17L));

    b.join("outbox", COUNT, workerOf(second));
    awaitShares(Map.of(first, 9L, second, 8L));

    b.leave().get(WAIT.toSeconds(), SECONDS);
    awaitShares(Map.of(first, 17L));
  }

  @ParameterizedTest
  @MethodSource("pairs")
  @CiCases("REDIS")
  void leavingMember_keepsOnlyThePartitionOfItsRunningWorker(
      Store store, Version leaving, Version staying) throws Exception {
    String uri = start(store);
    GroupMember a = open(leaving.groupMember(uri));
    GroupMember b = open(staying.groupMember(uri));
    a.join("outbox", COUNT, workerOf(leaving));
    awaitShares(Map.of(leaving, 17L));
    lastStep = new CompletableFuture<>();
    b.join("outbox", COUNT, workerOf(staying));

    CompletableFuture<Void> left = a.leave();
    awaitShares(Map.of(leaving, 1L, staying, 16L));
    assertThat(left).isNotDone();

    lastStep.complete(null);
    awaitShares(Map.of(staying, 17L));
  }

  @ParameterizedTest
  @MethodSource("pairs")
  @CiCases("REDIS")
  void memberWithAnotherCount_isRefused(Store store, Version first, Version second)
      throws Exception {
    String uri = start(store);
    GroupMember a = open(first.groupMember(uri));
    GroupMember b = open(second.groupMember(uri));
    a.join("outbox", COUNT, workerOf(first));

    assertThatIllegalStateException()
        .isThrownBy(() -> b.join("outbox", COUNT + 1, workerOf(second)))
        .withMessageContaining(String.valueOf(COUNT));
    awaitShares(Map.of(first, 17L));
  }

  private BiFunction<Integer, Long, Runnable> workerOf(Version version) {
    return (partition, token) -> {
      Version rival = owners.put(partition, version);
      if (rival != null) {
        violations.add("%s began partition %d beside %s".formatted(version, partition, rival));
      }
      Long previous = tokens.put(partition, token);
      if (previous != null && previous >= token) {
        violations.add("Partition %d has token %d after %d".formatted(partition, token, previous));
      }
      return () -> {
        if (partition == 0) {
          lastStep.join();
        }
        owners.remove(partition, version);
      };
    };
  }

  /** Members that disagree on the assignment leave a partition without a worker. */
  private void awaitShares(Map<Version, Long> expected) {
    await().atMost(WAIT).untilAsserted(() -> assertThat(shares()).isEqualTo(expected));
  }

  private Map<Version, Long> shares() {
    return owners.values().stream().collect(Collectors.groupingBy(it -> it, Collectors.counting()));
  }

  private String start(Store store) {
    return switch (store) {
      case REDIS -> open(RedisServer.start()).uri() + "?" + OPTIONS;
      case ETCD -> "etcd://" + open(EtcdServer.start()).hostAndPort() + "?" + OPTIONS;
      case ZOOKEEPER -> "zookeeper://" + open(ZooKeeperNode.start()).hostAndPort() + "?" + OPTIONS;
      case POSTGRESQL, MARIADB ->
          open(DatabaseServer.start(DatabaseProgram.valueOf(store.name()))).jdbcUrl()
              + "&createTables=true&"
              + OPTIONS;
    };
  }

  private <T extends AutoCloseable> T open(T resource) {
    opened.push(resource);
    return resource;
  }
}
