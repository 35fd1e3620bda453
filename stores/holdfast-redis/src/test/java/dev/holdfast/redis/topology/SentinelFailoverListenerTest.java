package dev.holdfast.redis.topology;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.spi.Endpoint;
import dev.holdfast.tck.time.VirtualTime;
import dev.holdfast.testing.server.RedisServer;
import io.lettuce.core.RedisClient;
import io.netty.util.concurrent.FastThreadLocal;
import io.netty.util.internal.InternalThreadLocalMap;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class SentinelFailoverListenerTest {

  private static final class IgnoredEvents implements SentinelFailoverListener.Events {
    @Override
    public void onFailoverStarted(Endpoint outgoing) {}

    @Override
    public void onPossibleFailover() {}

    @Override
    public void onStartChannelRefused(String error) {}

    @Override
    public void onDisconnected() {}
  }

  @Test
  void subscribingOnTheCallingThread_leavesNoThreadLocal() {
    try (RedisServer server = RedisServer.start();
        RedisClient client = RedisClient.create(server.uri())) {
      var connected = CompletableFuture.completedFuture(client.connectPubSub());
      var listener =
          new SentinelFailoverListener(
              () -> connected, "master", new VirtualTime(), new IgnoredEvents());
      FastThreadLocal.removeAll();

      listener.start();
      listener.close();

      assertThat(InternalThreadLocalMap.getIfSet()).isNull();
    }
  }
}
