package dev.holdfast.redis;

import dev.holdfast.testing.resp.RespFrame;
import dev.holdfast.testing.resp.RespFramer;
import dev.holdfast.testing.server.RedisServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.UnaryOperator;

/** Edits the replies of a real server, to imitate the proxy of a managed service. */
final class RewritingProxy implements AutoCloseable {

  private final ServerSocket listener = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
  private final ExecutorService threads = Executors.newCachedThreadPool();

  /** Starts a proxy that passes each reply, in its wire format, through {@code edit}. */
  RewritingProxy(RedisServer server, UnaryOperator<String> edit) throws IOException {
    var _ = threads.submit(() -> accept(server, edit));
  }

  /**
   * Starts a proxy that hides an INFO field. The field is renamed rather than removed, so that the
   * reply keeps its length.
   */
  static RewritingProxy hiding(RedisServer server, String field) throws IOException {
    return new RewritingProxy(
        server, reply -> reply.replace("\n" + field + ":", "\n_" + field.substring(1) + ":"));
  }

  int port() {
    return listener.getLocalPort();
  }

  String address() {
    return "127.0.0.1:" + port();
  }

  private Void accept(RedisServer server, UnaryOperator<String> edit) throws IOException {
    while (true) {
      Socket client = listener.accept();
      Socket upstream = new Socket(server.host(), server.port());
      var unusedRequests = threads.submit(() -> forwardRequests(client, upstream));
      var unusedReplies = threads.submit(() -> forwardReplies(upstream, client, edit));
    }
  }

  private static long forwardRequests(Socket from, Socket to) throws IOException {
    try (to) {
      return from.getInputStream().transferTo(to.getOutputStream());
    }
  }

  private static Void forwardReplies(Socket from, Socket to, UnaryOperator<String> edit)
      throws IOException {
    try (to) {
      RespFramer replies = new RespFramer(from.getInputStream());
      for (RespFrame reply = replies.next(); reply != null; reply = replies.next()) {
        String edited = edit.apply(new String(reply.bytes(), StandardCharsets.ISO_8859_1));
        to.getOutputStream().write(edited.getBytes(StandardCharsets.ISO_8859_1));
      }
      return null;
    }
  }

  /** Stops accepting connections. An open connection ends when its client or server disconnects. */
  @Override
  public void close() throws IOException {
    listener.close();
    threads.shutdown();
  }
}
