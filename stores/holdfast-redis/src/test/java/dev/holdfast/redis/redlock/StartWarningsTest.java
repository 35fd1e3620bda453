package dev.holdfast.redis.redlock;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.holdfast.LockClient;
import dev.holdfast.testing.LogCapture;
import dev.holdfast.testing.server.RedisServer;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Startup warnings about sets of nodes that tolerate fewer failures than their size suggests. */
class StartWarningsTest {

  @RegisterExtension final LogCapture log = LogCapture.inEachTest("dev.holdfast.redis.redlock");

  private static String uri(String... nodes) {
    return "redlock://" + String.join(",", nodes) + "?longestTtl=0s&nodeTimeout=5s";
  }

  private static String uri(RedisServer... servers) {
    return uri(
        Stream.of(servers)
            .map(server -> server.host() + ":" + server.port())
            .toArray(String[]::new));
  }

  @Test
  void warnsAboutTooFewNodes_anEvenNodeCount_andNodesOnTheSameHost() {
    assertThat(TopologyCheck.warnings(List.of("a:1", "b:1", "c:1"))).isEmpty();
    assertThat(TopologyCheck.warnings(List.of("a:1", "b:1")))
        .singleElement()
        .asString()
        .contains("over 2 nodes tolerates no node failure");
    assertThat(TopologyCheck.warnings(List.of("a:1", "b:1", "c:1", "d:1")))
        .singleElement()
        .asString()
        .contains("Use an odd number");
    assertThat(TopologyCheck.warnings(List.of("a:1", "b:1", "a:2")))
        .singleElement()
        .asString()
        .contains("share the host of a:2");
  }

  @Test
  void serverUnderTwoNames_hasOneVote_andIsReported() {
    try (RedisServer one = RedisServer.start();
        RedisServer other = RedisServer.start();
        LockClient client =
            LockClient.connect(
                uri(
                    "127.0.0.1:" + one.port(),
                    "localhost:" + one.port(),
                    "127.0.0.1:" + other.port()))) {
      await()
          .until(
              () -> log.messages().stream().anyMatch(text -> text.contains("the same server as")));
      assertThat(client.lock("n").tryLock()).isTrue();
      client.lock("n").unlock();
      other.kill();
      assertThatThrownBy(() -> client.lock("n").tryLock())
          .hasMessageContaining("1 of 3 nodes available, 2 required")
          .hasMessageContaining("is the same server as another node, and has no vote");
    }
  }

  @Test
  void replicaOfAnotherNode_isExcluded_andReported() {
    try (RedisServer primary = RedisServer.start();
        RedisServer replica = RedisServer.builder().replicaOf(primary).start();
        RedisServer other = RedisServer.start();
        LockClient client = LockClient.connect(uri(primary, replica, other))) {
      await()
          .until(() ->
              log.messages().stream()
                  .anyMatch(text ->
                      text.startsWith("127.0.0.1:" + replica.port() + " is unavailable")
                          && text.contains("is a replica")));
      assertThat(client.lock("n").tryLock()).isTrue();
      client.lock("n").unlock();
    }
  }
}
