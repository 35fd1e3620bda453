package dev.holdfast.etcd.connection;

import dev.holdfast.etcd.wire.Rpcs;
import dev.holdfast.tck.fixture.TestSession;
import dev.holdfast.testing.server.EtcdServer;
import io.etcd.jetcd.api.RequestOp;
import io.etcd.jetcd.api.TxnRequest;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.HandlerRegistry;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerMethodDefinition;
import io.grpc.Status;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A gRPC relay in front of a real etcd, which lets a test fail, delay or reorder single calls. */
public final class CallInterceptor implements AutoCloseable {

  private static final MethodDescriptor.Marshaller<byte[]> BYTES =
      new MethodDescriptor.Marshaller<>() {
        @Override
        public InputStream stream(byte[] value) {
          return new ByteArrayInputStream(value);
        }

        @Override
        public byte[] parse(InputStream stream) {
          try (stream) {
            return stream.readAllBytes();
          } catch (IOException e) {
            throw new UncheckedIOException(e);
          }
        }
      };

  private final ManagedChannel etcd;
  private final Server relay;
  private volatile Consumer<Call> handler = Call::forward;
  private volatile boolean dropsWatchEvents;

  public CallInterceptor(EtcdServer server) throws IOException {
    etcd =
        NettyChannelBuilder.forAddress(
                new InetSocketAddress(InetAddress.getLoopbackAddress(), server.port()))
            .usePlaintext()
            .directExecutor()
            .build();
    relay =
        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
            // One thread keeps the calls in order. It ends when idle.
            .executor(
                new ThreadPoolExecutor(0, 1, 1, TimeUnit.SECONDS, new LinkedBlockingQueue<>()))
            .permitKeepAliveTime(1, TimeUnit.SECONDS)
            .fallbackHandlerRegistry(new AnyMethod())
            .build()
            .start();
  }

  public String uri() {
    return "etcd://127.0.0.1:" + relay.getPort();
  }

  /** Sets the handler of all calls but watches. It may block. */
  public void handleWith(Consumer<Call> next) {
    handler = next;
  }

  /** Holds the next matching call, and forwards all others. */
  public CompletableFuture<Call> holdNext(Predicate<Call> filter) {
    CompletableFuture<Call> held = new CompletableFuture<>();
    handleWith(call -> {
      if (!filter.test(call) || !held.complete(call)) {
        call.forward();
      }
    });
    return held;
  }

  public void dropWatchEvents() {
    dropsWatchEvents = true;
  }

  @Override
  public void close() {
    relay.shutdownNow();
    etcd.shutdownNow();
  }

  /** A call with one request, which etcd has not seen yet. */
  public final class Call {
    private final ServerCall<byte[], byte[]> caller;
    private final byte[] request;

    private Call(ServerCall<byte[], byte[]> caller, byte[] request) {
      this.caller = caller;
      this.request = request;
    }

    public boolean isKeepAlive() {
      return methodOf(caller).equals(Rpcs.KEEP_ALIVE);
    }

    public boolean isPing() {
      return methodOf(caller).equals(Rpcs.status().method());
    }

    public boolean isWrite() {
      return operations().anyMatch(op -> !op.hasRequestRange());
    }

    public boolean isPut() {
      return operations().anyMatch(RequestOp::hasRequestPut);
    }

    private Stream<RequestOp> operations() {
      try {
        return methodOf(caller).endsWith("/Txn")
            ? TxnRequest.parseFrom(request).getSuccessList().stream()
            : Stream.empty();
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }

    /** Sends the request to etcd, and its response to the caller. */
    public void forward() {
      send(new Responses(caller));
    }

    /** Returns once etcd has processed the request. The caller gets no response. */
    public void apply() {
      CompletableFuture<Status> done = new CompletableFuture<>();
      send(
          new ClientCall.Listener<>() {
            @Override
            public void onClose(Status status, Metadata trailers) {
              done.complete(status);
            }
          });
      TestSession.await(done);
    }

    public void fail(Status status) {
      caller.close(status, new Metadata());
    }

    private void send(ClientCall.Listener<byte[]> listener) {
      ClientCall<byte[], byte[]> call = open(caller, listener);
      call.sendMessage(request);
      call.halfClose();
    }
  }

  private static String methodOf(ServerCall<?, ?> caller) {
    return caller.getMethodDescriptor().getFullMethodName();
  }

  private ClientCall<byte[], byte[]> open(
      ServerCall<?, ?> caller, ClientCall.Listener<byte[]> listener) {
    ClientCall<byte[], byte[]> call =
        Methods.start(etcd, methodOf(caller), CallOptions.DEFAULT, new Metadata(), listener);
    call.request(Integer.MAX_VALUE);
    return call;
  }

  private ServerCall.Listener<byte[]> accept(ServerCall<byte[], byte[]> caller) {
    caller.request(Integer.MAX_VALUE);
    if (!methodOf(caller).equals(Rpcs.WATCH)) {
      return new ServerCall.Listener<>() {
        @Override
        public void onMessage(byte[] request) {
          handler.accept(new Call(caller, request));
        }
      };
    }
    ClientCall<byte[], byte[]> watch = open(caller, new Responses(caller));
    return new ServerCall.Listener<>() {
      @Override
      public void onMessage(byte[] request) {
        watch.sendMessage(request);
      }

      @Override
      public void onCancel() {
        watch.cancel("cancelled by the caller", null);
      }
    };
  }

  private final class AnyMethod extends HandlerRegistry {
    @Override
    public ServerMethodDefinition<?, ?> lookupMethod(String name, @Nullable String authority) {
      return ServerMethodDefinition.create(
          MethodDescriptor.newBuilder(BYTES, BYTES)
              .setType(MethodDescriptor.MethodType.BIDI_STREAMING)
              .setFullMethodName(name)
              .build(),
          (caller, headers) -> accept(caller));
    }
  }

  private final class Responses extends ClientCall.Listener<byte[]> {
    private final ServerCall<byte[], byte[]> caller;

    Responses(ServerCall<byte[], byte[]> caller) {
      this.caller = caller;
    }

    @Override
    public void onHeaders(Metadata headers) {
      caller.sendHeaders(new Metadata());
    }

    @Override
    public void onMessage(byte[] response) {
      if (!dropsWatchEvents || !methodOf(caller).equals(Rpcs.WATCH)) {
        caller.sendMessage(response);
      }
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      caller.close(status, new Metadata());
    }
  }
}
