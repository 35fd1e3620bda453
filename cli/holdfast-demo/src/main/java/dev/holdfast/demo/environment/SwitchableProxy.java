package dev.holdfast.demo.environment;

import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * A TCP proxy that can be disconnected or switched to another server, like a virtual IP address in
 * a failover. Thread-safe.
 */
public final class SwitchableProxy implements Closeable {

  private static final int NO_TARGET = 0;
  private static final int BUFFER_BYTES = 8_192;

  private final ServerSocket listener;
  private final Set<Socket> sockets = ConcurrentHashMap.newKeySet();
  private volatile int targetPort;

  private SwitchableProxy(ServerSocket listener, int targetPort) {
    this.listener = listener;
    this.targetPort = targetPort;
  }

  static SwitchableProxy to(int targetPort) throws IOException {
    SwitchableProxy proxy =
        new SwitchableProxy(new ServerSocket(0, 50, InetAddress.getLoopbackAddress()), targetPort);
    proxy.startDaemon("demo-proxy", proxy::acceptLoop);
    return proxy;
  }

  /** The port on which the proxy listens. */
  public int port() {
    return listener.getLocalPort();
  }

  /** Closes all connections, and refuses new ones. */
  public void disconnect() {
    targetPort = NO_TARGET;
    sockets.forEach(SwitchableProxy::closeQuietly);
  }

  /** Closes all connections, and forwards new ones to another server. */
  public void switchTo(RedisNode node) {
    disconnect();
    targetPort = node.port();
  }

  private void startDaemon(String name, Runnable task) {
    Thread thread = new Thread(task, name);
    thread.setDaemon(true);
    thread.start();
  }

  private void acceptLoop() {
    while (!listener.isClosed()) {
      try {
        forward(listener.accept());
      } catch (IOException e) {
        // Either the listener is closed, or the target is unreachable and the client will retry.
      }
    }
  }

  private void forward(Socket client) throws IOException {
    sockets.add(client);
    int port = targetPort;
    try {
      if (port == NO_TARGET) {
        throw new IOException("the proxy is disconnected");
      }
      Socket server = new Socket(InetAddress.getLoopbackAddress(), port);
      sockets.add(server);
      startDaemon("demo-proxy-in", () -> copy(client, server));
      startDaemon("demo-proxy-out", () -> copy(server, client));
      if (port != targetPort) {
        throw new IOException("the target changed while connecting");
      }
    } catch (IOException e) {
      closeQuietly(client);
      throw e;
    }
  }

  private void copy(Socket from, Socket to) {
    byte[] buffer = new byte[BUFFER_BYTES];
    try {
      from.setTcpNoDelay(true);
      to.setTcpNoDelay(true);
      InputStream in = from.getInputStream();
      OutputStream out = to.getOutputStream();
      for (int n = in.read(buffer); n >= 0; n = in.read(buffer)) {
        out.write(buffer, 0, n);
      }
    } catch (IOException e) {
      // Both sockets are closed below, which also ends the opposite direction.
    }
    closeQuietly(from);
    closeQuietly(to);
    sockets.remove(from);
    sockets.remove(to);
  }

  private static void closeQuietly(Socket socket) {
    try {
      socket.close();
    } catch (IOException e) {
      // The socket is unusable either way.
    }
  }

  @Override
  public void close() throws IOException {
    listener.close();
    disconnect();
  }
}
