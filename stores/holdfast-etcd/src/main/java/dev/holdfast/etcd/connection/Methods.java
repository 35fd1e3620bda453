package dev.holdfast.etcd.connection;

import dev.holdfast.etcd.wire.Rpcs;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Context;
import io.grpc.KnownLength;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.MethodType;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Starts gRPC calls of etcd's methods. Messages are passed as raw bytes; the {@code wire} package
 * does the protobuf encoding.
 */
final class Methods {

  private static final Set<String> STREAMS = Set.of(Rpcs.KEEP_ALIVE, Rpcs.WATCH);
  private static final Map<String, MethodDescriptor<byte[], byte[]>> CACHE =
      new ConcurrentHashMap<>();

  private static final MethodDescriptor.Marshaller<byte[]> BYTES =
      new MethodDescriptor.Marshaller<>() {
        @Override
        public InputStream stream(byte[] value) {
          return new ByteArrayInputStream(value);
        }

        @Override
        public byte[] parse(InputStream stream) {
          try (stream) {
            // readAllBytes allocates 8 KB, however short the message is.
            return stream instanceof KnownLength
                ? stream.readNBytes(stream.available())
                : stream.readAllBytes();
          } catch (IOException e) {
            throw new UncheckedIOException(e);
          }
        }
      };

  private Methods() {}

  /**
   * Starts a call outside the thread's gRPC context. Inside a gRPC server, that context belongs to
   * one request. Its cancellation and deadline would end this call, and through the callbacks also
   * the calls that are made for other requests.
   */
  static ClientCall<byte[], byte[]> start(
      Channel channel,
      String method,
      CallOptions options,
      Metadata headers,
      ClientCall.Listener<byte[]> listener) {
    Context previous = Context.ROOT.attach();
    try {
      ClientCall<byte[], byte[]> call =
          channel.newCall(CACHE.computeIfAbsent(method, Methods::describe), options);
      call.start(listener, headers);
      return call;
    } finally {
      Context.ROOT.detach(previous);
    }
  }

  private static MethodDescriptor<byte[], byte[]> describe(String name) {
    return MethodDescriptor.newBuilder(BYTES, BYTES)
        .setType(STREAMS.contains(name) ? MethodType.BIDI_STREAMING : MethodType.UNARY)
        .setFullMethodName(name)
        .build();
  }
}
