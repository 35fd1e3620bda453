package dev.holdfast.tck.steps;

import dev.holdfast.etcd.connection.CallInterceptor;
import dev.holdfast.spi.LockStore;
import dev.holdfast.spi.StoreContext;
import dev.holdfast.tck.Stores;
import dev.holdfast.testing.server.EtcdServer;
import io.grpc.Status;
import java.io.IOException;
import java.util.function.Supplier;

/** Each gRPC call is a step, except for watches. */
final class SteppedEtcd implements SteppedServer {

  private final EtcdServer server = EtcdServer.start();
  private final CallInterceptor network;
  private final String options;
  // Only the relay's thread uses it.
  private boolean timedOut;

  SteppedEtcd(String layout) throws IOException {
    network = new CallInterceptor(server);
    options = "?connectTimeout=1m&timeout=30s" + layout;
  }

  @Override
  public LockStore directStore(StoreContext context) {
    return Stores.create(server.uri() + options, context);
  }

  @Override
  public LockStore interceptedStore(StoreContext context, Supplier<StepFault> faults) {
    network.handleWith(call -> {
      // A timeout makes the client ping a new connection. An answer could fail other calls.
      switch (timedOut && call.isPing() ? StepFault.LOST_REQUEST : faults.get()) {
        case NONE -> call.forward();
        case TIMEOUT -> {
          timedOut = true;
          call.fail(Status.DEADLINE_EXCEEDED);
        }
        case LOST_REQUEST -> call.fail(Status.UNAVAILABLE);
        case LOST_RESPONSE -> {
          call.apply();
          call.fail(Status.UNAVAILABLE);
        }
        case REJECTION ->
            call.fail(Status.RESOURCE_EXHAUSTED.withDescription("etcdserver: too many requests"));
      }
    });
    return Stores.create(network.uri() + options, context);
  }

  @Override
  public void close() {
    network.close();
    server.close();
  }
}
