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
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Clients that start while nodes are unavailable. */
@Tag("slow")
class FirstConnectionTest {

  /** Shorter than the connect timeout. */
  private static final Duration SHORT_WAIT = Duration.ofSeconds(4);

  private final RedlockServers nodes = RedlockServers.start(5);

  @AfterEach
  void stop() {
    nodes.close();
  }

  private void applyToFirstNodes(int count, Consumer<RedisServer> fault) {
    for (int node = 0; node < count; node++) {
      fault.accept(nodes.get(node));
    }
  }

  private String unreachableMessage(int node) {
    return "Redis at " + nodes.get(node).host() + ":" + nodes.get(node).port() + " can't be";
  }

  private AbstractThrowableAssert<?, ?> assertNoQuorum(ClientSupplier start) {
    return assertThatThrownBy(start::connect)
        .isInstanceOf(StoreUnavailableException.class)
        .hasMessageContaining("has no quorum: 2 of 5 nodes available, 3 required")
        .hasMessageContainingAll(
            unreachableMessage(0), unreachableMessage(1), unreachableMessage(2))
        .hasMessageNotContainingAny(unreachableMessage(3), unreachableMessage(4));
  }

  private interface ClientSupplier {
    LockClient connect();
  }

  @Test
  void majorityDown_failsWithNoQuorum_andListsTheNodes() {
    applyToFirstNodes(3, RedisServer::kill);
    assertNoQuorum(() -> nodes.connect(""))
        .hasMessageContaining(
            "connection refused;" + " check the address and that the server is running");
  }

  @Test
  void majorityUnresponsive_failsWithNoQuorumAfterConnectWait() {
    applyToFirstNodes(3, RedisServer::pause);
    assertNoQuorum(() -> LockClient.builder(nodes.uri("")).connectWait(SHORT_WAIT).connect())
        .hasMessageContaining("no answer yet; check the address and the network");
    applyToFirstNodes(3, RedisServer::resume);
  }

  @Test
  void minorityUnresponsive_doesNotDelayConnecting() {
    applyToFirstNodes(2, RedisServer::pause);
    try (LockClient client =
        LockClient.builder(nodes.uri("&nodeTimeout=8s")).connectWait(SHORT_WAIT).connect()) {
      assertThat(client.lock("n").tryLock()).isTrue();
      client.lock("n").unlock();
    }
    applyToFirstNodes(2, RedisServer::resume);
  }
}
