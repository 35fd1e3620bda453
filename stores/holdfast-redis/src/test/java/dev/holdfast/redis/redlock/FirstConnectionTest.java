package dev.holdfast.redis.redlock;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.LockClient;
import dev.holdfast.StoreUnavailableException;
import dev.holdfast.testing.server.RedisServer;
import java.time.Duration;
import java.util.function.Consumer;
import org.assertj.core.api.AbstractThrowableAssert;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Clients that begin while nodes are away. */
class FirstConnectionTest {

  /** Shorter than an attempt to connect. */
  private static final Duration SHORT = Duration.ofSeconds(4);

  private final Nodes nodes = Nodes.start(5);

  @AfterEach
  void end() {
    nodes.close();
  }

  /** What is done to the first of the nodes. */
  private void strike(int count, Consumer<RedisServer> fault) {
    for (int node = 0; node < count; node++) {
      fault.accept(nodes.get(node));
    }
  }

  private String reached(int node) {
    return "Redis at " + nodes.get(node).host() + ":" + nodes.get(node).port() + " can't be";
  }

  private AbstractThrowableAssert<?, ?> assertNoQuorum(LockClientStart start) {
    return assertThatThrownBy(start::connect)
        .isInstanceOf(StoreUnavailableException.class)
        .hasMessageContaining("has no quorum: 2 of 5 nodes available, 3 required")
        .hasMessageContainingAll(reached(0), reached(1), reached(2))
        .hasMessageNotContainingAny(reached(3), reached(4));
  }

  /** Makes a client. */
  private interface LockClientStart {
    LockClient connect();
  }

  @Test
  void majorityThatIsDead_isNoQuorum_andNamed() {
    strike(3, RedisServer::kill);
    assertNoQuorum(() -> nodes.connect(""))
        .hasMessageContaining(
            "connection refused;" + " check the address and that the server is running");
  }

  @Test
  void majorityThatIsSilent_isNoQuorum_whenTheWaitIsOver() {
    strike(3, RedisServer::pause);
    assertNoQuorum(() -> LockClient.builder(nodes.uri("")).connectWait(SHORT).connect())
        .hasMessageContaining("no answer yet; check the address and the network");
    strike(3, RedisServer::resume);
  }

  @Test
  void minorityThatIsSilent_isNotWaitedFor() {
    strike(2, RedisServer::pause);
    try (LockClient client =
        LockClient.builder(nodes.uri("&nodeTimeout=8s")).connectWait(SHORT).connect()) {
      assertThat(client.lock("n").tryLock()).isTrue();
      client.lock("n").unlock();
    }
    strike(2, RedisServer::resume);
  }
}
