package dev.holdfast.redis.crash;

import static org.awaitility.Awaitility.await;

import dev.holdfast.redis.layout.ShardKeys;
import dev.holdfast.testing.server.RawRedis;
import dev.holdfast.testing.server.RedisServer;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** A Sentinel group or a Cluster, seen as the primary of one shard and that primary's replicas. */
interface Deployment extends AutoCloseable {

  Duration WAIT = Duration.ofSeconds(60);

  /** Names with this hash tag belong to the shard. */
  String TAG = "{n}";

  String uri();

  ShardKeys shard();

  /** The shard's primary at the start. */
  RedisServer firstPrimary();

  /** The replicas of {@link #firstPrimary} at the start. */
  List<RedisServer> replicas();

  void stallReplication(RedisServer replica);

  /** Cuts the first primary off from everything but its clients. */
  void isolateFirstPrimary();

  /** Whether a client that asks the best-informed server is sent to this one. */
  boolean announces(RedisServer server);

  @Override
  void close();

  default void stallReplication() {
    replicas().forEach(this::stallReplication);
  }

  /** Waits until every replica has all writes so far. */
  default void awaitReplication() {
    try (RawRedis raw = firstPrimary().raw()) {
      // WAIT covers only the writes of its own connection, and what preceded them.
      await().atMost(WAIT).ignoreExceptions().until(() -> raw.command("INCR", probeKey()) != null);
      String count = Integer.toString(replicas().size());
      await()
          .atMost(WAIT)
          .until(() -> count.equals(String.valueOf(raw.command("WAIT", count, "500"))));
    }
  }

  /** A key in the shard's slot that the library does not use. */
  default String probeKey() {
    return "probe:" + shard().sessions();
  }

  default Optional<RedisServer> promotedReplica() {
    return replicas().stream().filter(Deployment::isPrimary).findFirst();
  }

  default RedisServer awaitPromotion() {
    return await()
        .atMost(WAIT)
        .pollInterval(Duration.ofMillis(20))
        .until(this::promotedReplica, Optional::isPresent)
        .orElseThrow();
  }

  static boolean isPrimary(RedisServer server) {
    try {
      return command(server, "ROLE").startsWith("[master");
    } catch (UncheckedIOException disconnected) {
      // A sentinel disconnects the clients of each server that it reconfigures.
      return false;
    }
  }

  static String command(RedisServer server, String... words) {
    try (RawRedis raw = server.raw()) {
      return String.valueOf(raw.command(words));
    }
  }
}
