package dev.holdfast.redis.connection;

import static java.util.concurrent.TimeUnit.MINUTES;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.redis.error.RedisErrors;
import dev.holdfast.redis.options.RedisOptions;
import dev.holdfast.redis.simulation.PrivateFields;
import dev.holdfast.spi.Endpoint;
import dev.holdfast.spi.StoreAddress;
import dev.holdfast.spi.StoreContext;
import dev.holdfast.tck.time.VirtualTime;
import dev.holdfast.testing.server.RedisServer;
import io.lettuce.core.resource.ClientResources;
import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.FastThreadLocal;
import io.netty.util.concurrent.ImmediateEventExecutor;
import io.netty.util.internal.InternalThreadLocalMap;
import io.netty.util.internal.ThreadExecutorMap;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

class NodeConnectorTest {

  @Test
  void close_leavesNoThreadLocal_ifTheThreadsEndBeforeLettuceListens() throws Exception {
    NodeConnector connector = connector("redis://127.0.0.1");
    Object resources = PrivateFields.get(connector, "resources");
    InvocationHandler listeningLate =
        (proxy, method, arguments) -> {
          // Lettuce does this if its promise completes between isDone() and addListener().
          var _ =
              ImmediateEventExecutor.INSTANCE.newPromise().setSuccess(true).addListener(done -> {});
          return method.invoke(resources, arguments);
        };
    PrivateFields.set(
        connector,
        "resources",
        Proxy.newProxyInstance(
            getClass().getClassLoader(), new Class<?>[] {ClientResources.class}, listeningLate));

    // Without a connection to wait for, the calling thread shuts the resources down.
    assertLeavesNoThreadLocal(connector::close);
  }

  @Test
  void openingTheWaitConnection_leavesNoThreadLocal() throws Exception {
    try (RedisServer server = RedisServer.start()) {
      NodeConnector connector = connector(server.uri() + "?minReplicas=1");
      try {
        NodeConnection node = await(connector.connect(new Endpoint("127.0.0.1", server.port())));
        var open = (Supplier<?>) PrivateFields.get(node, "replicationWaiter", "connector");

        assertLeavesNoThreadLocal(() -> (CompletionStage<?>) open.get());
      } finally {
        await(connector.close());
      }
    }
  }

  @Test
  void close_stopsTheNetworkThreads_afterSeveralLookups() throws Exception {
    try (RedisServer server = RedisServer.start()) {
      NodeConnector connector = connector(server.uri());
      Endpoint named = new Endpoint("localhost", server.port());
      CompletableFuture<EventExecutor> loop = new CompletableFuture<>();
      try {
        await(connector.connect(named));
        await(connector.connect(named))
            .execute(() -> loop.complete(ThreadExecutorMap.currentExecutor()));
      } finally {
        await(connector.close());
      }

      assertThat(await(loop).isShutdown()).isTrue();
    }
  }

  private static void assertLeavesNoThreadLocal(Supplier<CompletionStage<?>> action)
      throws Exception {
    FastThreadLocal.removeAll();
    await(action.get());
    // An empty map keeps the class loader too.
    assertThat(InternalThreadLocalMap.getIfSet()).isNull();
  }

  private static NodeConnector connector(String uri) {
    RedisOptions options = RedisOptions.of(StoreAddress.parse(uri));
    VirtualTime time = new VirtualTime();
    return new NodeConnector(
        options, new StoreContext("a", "host", 1, time, time), new RedisErrors(options));
  }

  private static <T> T await(CompletionStage<T> stage) throws Exception {
    return stage.toCompletableFuture().get(1, MINUTES);
  }
}
