package dev.holdfast.testing.proxy;

import dev.holdfast.testing.server.Ports;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The proxy's listening socket. It can be closed, so that connections are refused, and reopened.
 * Not thread-safe.
 */
final class Acceptor {

  private static final int BIND_ATTEMPTS_MAX = 10;
  private static final int JOIN_TIMEOUT_MILLIS = 5_000;
  private static final int BACKLOG = 1_000;

  private final int port;
  private final Consumer<Socket> onClient;
  private ServerSocket socket;
  private @Nullable Thread thread;

  private Acceptor(ServerSocket socket, Consumer<Socket> onClient) {
    this.socket = socket;
    this.port = socket.getLocalPort();
    this.onClient = onClient;
  }

  /** Binds a free port; {@link #start} begins to accept connections. */
  static Acceptor onFreePort(Consumer<Socket> onClient) throws IOException {
    for (int attempt = 1; ; attempt++) {
      try {
        return new Acceptor(bind(Ports.free()), onClient);
      } catch (IOException e) {
        if (attempt == BIND_ATTEMPTS_MAX) {
          throw e;
        }
      }
    }
  }

  int port() {
    return port;
  }

  void start() {
    ServerSocket accepting = socket;
    Thread started = new Thread(() -> acceptAll(accepting), "proxy-" + port + "-accept");
    started.setDaemon(true);
    started.start();
    thread = started;
  }

  private void acceptAll(ServerSocket accepting) {
    while (true) {
      try {
        onClient.accept(accepting.accept());
      } catch (IOException e) {
        // Closing the socket is how this thread is stopped.
        return;
      }
    }
  }

  boolean isOpen() {
    return !socket.isClosed();
  }

  void open() throws IOException {
    if (!isOpen()) {
      socket = bind(port);
      start();
    }
  }

  void close() throws IOException, InterruptedException {
    socket.close();
    if (thread != null) {
      thread.join(JOIN_TIMEOUT_MILLIS);
      thread = null;
    }
  }

  private static ServerSocket bind(int port) throws IOException {
    ServerSocket bound = new ServerSocket();
    try {
      bound.setReuseAddress(true);
      bound.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), BACKLOG);
      return bound;
    } catch (IOException e) {
      bound.close();
      throw e;
    }
  }
}
