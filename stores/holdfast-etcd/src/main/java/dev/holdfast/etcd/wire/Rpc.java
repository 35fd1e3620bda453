package dev.holdfast.etcd.wire;

import java.util.function.Function;

/**
 * One call, ready to be sent.
 *
 * @param <T> its answer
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

  /** The request, encoded; not to be changed. */
  public byte[] request() {
    return request;
  }

  /**
   * Reads an answer.
   *
   * @throws IllegalStateException if it is malformed
   */
  public T parse(byte[] bytes) {
    return parser.apply(new ProtoReader(bytes));
  }
}
