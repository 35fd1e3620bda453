package dev.holdfast.etcd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.testing.server.EtcdServer;
import io.grpc.Context;
import java.time.Duration;
import java.util.Collections;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Test;

/** Locks inside a gRPC server, which cancels the context of each request when it ends. */
class GrpcContextTest {

  private static final String OPTIONS = "?timeout=30s&connectTimeout=30s&ttl=5m";
  private static final Duration WAIT = Duration.ofSeconds(60);

  @Test
  void cancelledContext_affectsNeitherCallsNorWatches_andIsRestored() throws Exception {
    Context.CancellableContext request = Context.current().withCancellation();
    request.close();
    Context previous = request.attach();
    try (EtcdServer server = EtcdServer.start();
        LockClient holder = LockClient.connect(server.uri() + OPTIONS);
        LockClient waiter = LockClient.connect(server.uri() + OPTIONS)) {
      Lease held = holder.lock("n").acquire(WAIT);
      var waiting = waiter.lock("n").acquireAsync(WAIT).toCompletableFuture();
      await().atMost(WAIT).until(() -> server.raw().keys("hf/lock/").size() == 2);
      held.close();
      waiting.get().close();
      assertThat(Context.current().isCancelled()).isTrue();
    } finally {
      request.detach(previous);
    }
  }

  @Test
  void requestThatEnds_failsNoOtherRequest() throws Exception {
    ExecutorService handlers = Executors.newFixedThreadPool(8);
    try (EtcdServer server = EtcdServer.start();
        LockClient client = LockClient.connect(server.uri() + OPTIONS)) {
      Callable<Boolean> request =
          () -> {
            try (Context.CancellableContext context = Context.current().withCancellation()) {
              return context.call(() -> tryOnce(client.lock("order")));
            }
          };
      int granted = 0;
      for (Future<Boolean> reply : handlers.invokeAll(Collections.nCopies(400, request))) {
        granted += reply.get() ? 1 : 0;
      }
      assertThat(granted).isPositive();
    } finally {
      handlers.shutdownNow();
    }
  }

  private static boolean tryOnce(DistributedLock lock) {
    boolean granted = lock.tryLock();
    if (granted) {
      lock.unlock();
    }
    return granted;
  }
}
