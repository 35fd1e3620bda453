package dev.holdfast.zookeeper.connection;

import dev.holdfast.HoldfastException;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.NoRouteToHostException;
import java.net.ProtocolException;
import java.net.Proxy;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import javax.net.ssl.SSLHandshakeException;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import org.jspecify.annotations.Nullable;

/**
 * Sends ZooKeeper's status command, {@code srvr}, to servers before a session is opened. This is
 * needed because the Apache client does not report why it cannot connect: it logs a stack trace per
 * attempt, and spends much of the session timeout on an unresponsive server.
 *
 * <p>Thread-safe. Calls block until they time out or the probe is closed.
 */
final class ServerProbe implements AutoCloseable {

  private static final int REPLY_MAX = 4096;
  private static final String VERSION = "Zookeeper version";
  private static final String NOT_SERVING = "This ZooKeeper instance is not";
  private static final String DISABLED = "srvr is not executed";

  /** A server's reply. Version and mode are empty if the command is disabled. */
  record Reply(InetSocketAddress address, String text) {
    boolean serving() {
      return !text.startsWith(NOT_SERVING) && !mode().equals("read-only");
    }

    String version() {
      return field(VERSION).replaceFirst("[^0-9.].*", "");
    }

    String mode() {
      return field("Mode");
    }

    private String field(String name) {
      return text.lines()
          .filter(line -> line.startsWith(name + ": "))
          .map(line -> line.substring(name.length() + 2))
          .findFirst()
          .orElse("");
    }
  }

  private final ZooKeeperOptions options;
  private final @Nullable Tls tls;
  private final Set<Socket> sockets = ConcurrentHashMap.newKeySet();
  private volatile boolean closed;

  ServerProbe(ZooKeeperOptions options, @Nullable Tls tls) {
    this.options = options;
    this.tls = tls;
  }

  Reply query(InetSocketAddress address) throws IOException {
    int timeout = (int) options.connectTimeout().toMillis();
    // Connects directly, like the Apache client, even if the JVM has a SOCKS proxy.
    try (Socket tcpSocket = new Socket(Proxy.NO_PROXY)) {
      sockets.add(tcpSocket);
      if (closed) {
        throw new SocketTimeoutException();
      }
      tcpSocket.connect(address, timeout);
      tcpSocket.setSoTimeout(timeout);
      Socket socket = wrapInTls(tcpSocket, address);
      // The newline makes line-based servers, such as Redis, reply instead of waiting.
      socket.getOutputStream().write("srvr\n".getBytes(StandardCharsets.US_ASCII));
      return new Reply(address, read(socket.getInputStream()));
    }
  }

  /**
   * Reads the reply, but stops after the last line that is needed. Reading to the end could fail,
   * because the server may close the connection with a reset.
   */
  private static String read(InputStream in) throws IOException {
    byte[] bytes = new byte[REPLY_MAX];
    int length = 0;
    for (int count; (count = in.read(bytes, length, REPLY_MAX - length)) > 0; ) {
      length += count;
      String text = new String(bytes, 0, length, StandardCharsets.ISO_8859_1);
      if (Stream.of(VERSION, NOT_SERVING, DISABLED)
          .noneMatch(start -> start.startsWith(text) || text.startsWith(start))) {
        throw new ProtocolException();
      }
      if (text.contains(text.startsWith(VERSION) ? "Node count" : "\n")) {
        return text;
      }
    }
    throw new EOFException();
  }

  private Socket wrapInTls(Socket tcpSocket, InetSocketAddress address) throws IOException {
    if (tls == null) {
      return tcpSocket;
    }
    SSLSocket socket =
        (SSLSocket)
            tls.currentContext()
                .getSocketFactory()
                .createSocket(tcpSocket, address.getHostString(), address.getPort(), true);
    SSLParameters parameters = socket.getSSLParameters();
    parameters.setEndpointIdentificationAlgorithm("HTTPS");
    socket.setSSLParameters(parameters);
    return socket;
  }

  HoldfastException translate(IOException failure, ZooKeeperErrors errors) {
    if (failure instanceof SocketTimeoutException) {
      return errors.timedOut(options.connectTimeout(), "");
    }
    if (failure instanceof SSLHandshakeException && !(failure.getCause() instanceof IOException)) {
      return errors.refused(
          "failed the TLS handshake ("
              + String.valueOf(failure.getMessage()).replaceAll("[\\w.]+Exception: ", "")
              + "); "
              + options.tlsSettings().handshakeAdvice(failure),
          "");
    }
    String reason;
    if (failure instanceof UnknownHostException) {
      reason = "unknown host; check the address";
    } else if (failure instanceof ConnectException) {
      reason = "connection refused; check the address and that the server is running";
    } else if (failure instanceof NoRouteToHostException) {
      reason = "no route to that host; check the address and the network";
    } else if (failure instanceof ProtocolException
        || String.valueOf(failure.getMessage()).contains("unrecognized SSL message")) {
      reason =
          "the server uses another protocol; check the port, and zookeeper:// versus zookeepers://";
    } else {
      reason =
          Objects.requireNonNullElse(failure.getMessage(), "connection closed")
              + "; check the port, zookeeper:// versus zookeepers://, and the server's maxClientCnxns"
              + (tls == null ? "" : "; " + options.tlsSettings().clientAdvice());
    }
    return errors.unavailable("can't be reached: " + reason, "");
  }

  @Override
  public void close() {
    closed = true;
    for (Socket socket : sockets) {
      try {
        socket.close();
      } catch (IOException alreadyBroken) {
        // The thread that reads this socket fails in either case.
      }
    }
  }
}
