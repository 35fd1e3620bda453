package dev.holdfast.redis.redlock;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.holdfast.LockClient;
import dev.holdfast.testing.server.RedisServer;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.logging.Handler;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import java.util.logging.SimpleFormatter;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Startup warnings about sets of nodes that tolerate fewer failures than their size suggests. */
class StartWarningsTest {

  private static final Logger LOGGER = Logger.getLogger("dev.holdfast.redis.redlock");

  private final List<String> warnings = new CopyOnWriteArrayList<>();
  private final Handler handler =
      new Handler() {
        @Override
        public void publish(LogRecord entry) {
          warnings.add(new SimpleFormatter().formatMessage(entry));
        }

        @Override
        public void flush() {}

        @Override
        public void close() {}
      };

  @BeforeEach
  void addHandler() {
    LOGGER.addHandler(handler);
  }

  @AfterEach
  void removeHandler() {
    LOGGER.removeHandler(handler);
  }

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
      await().until(() -> warnings.stream().anyMatch(text -> text.contains("the same server as")));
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
          .until(
              () ->
                  warnings.stream()
                      .anyMatch(
                          text ->
                              text.startsWith("127.0.0.1:" + replica.port() + " is unavailable")
                                  && text.contains("is a replica")));
      assertThat(client.lock("n").tryLock()).isTrue();
      client.lock("n").unlock();
    }
  }
}
