package dev.holdfast.etcd.wire;

import java.util.function.Function;

/**
 * An encoded gRPC request, and the parser for its response.
 *
 * @param <T> the response type
 */
public final class Rpc<T> {

  private final String method;
  private final byte[] request;
  private final Function<ProtoReader, T> parser;

  Rpc(String method, ProtoWriter request, Function<ProtoReader, T> parser) {
    this.method = method;
    this.request = request.toBytes();
    this.parser = parser;
  }

  /** The full name of the method. */
  public String method() {
    return method;
  }

  /** The encoded request. Callers must not modify it. */
  public byte[] request() {
    return request;
  }

  /**
   * Parses a response.
   *
   * @throws IllegalStateException if it is malformed
   */
  public T parse(byte[] bytes) {
    return parser.apply(new ProtoReader(bytes));
  }
}
