package dev.holdfast.testing.proxy;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BiConsumer;
import java.util.function.LongSupplier;
import java.util.function.UnaryOperator;

/**
 * A fault-injecting TCP proxy between clients and one server.
 *
 * <p>It parses the Redis protocol, so that faults can target individual requests, replies and
 * pushes (unsolicited server messages). Such a fault is a {@link FaultTrap}, which triggers once.
 * {@link #ofBytes} creates a proxy for TLS or other protocols, which supports only network-level
 * faults. Settings apply to current and future connections. The proxy does not terminate TLS. Data
 * that it holds back is later delivered in order.
 *
 * <p>One limitation of a user-space proxy: during a {@link #blackHole()}, the kernel still
 * acknowledges the bytes that are held back.
 *
 * <p>Methods may be called from any thread, but not concurrently.
 */
public final class TcpProxy implements AutoCloseable {

  private static final String HOST = "127.0.0.1";
  private static final int CONNECT_TIMEOUT_MILLIS = 5_000;

  private final String serverHost;
  private volatile int serverPort;
  private final ProxyState state;
  private final Acceptor acceptor;
  private final Set<ProxyConnection> connections = ConcurrentHashMap.newKeySet();
  private volatile boolean closed;
  private volatile Duration serverStartTimeout = Duration.ZERO;

  private TcpProxy(String serverHost, int serverPort, boolean parsesRedisProtocol)
      throws IOException {
    this.serverHost = serverHost;
    this.serverPort = serverPort;
    this.state = new ProxyState(parsesRedisProtocol);
    this.acceptor = Acceptor.onFreePort(this::connect);
  }

  /** Starts a proxy to a Redis server, initially without faults. */
  public static TcpProxy to(String host, int port) {
    return start(host, port, true);
  }

  /** Starts a proxy that forwards raw bytes, initially without faults. */
  public static TcpProxy ofBytes(String host, int port) {
    return start(host, port, false);
  }

  private static TcpProxy start(String host, int port, boolean parsesRedisProtocol) {
    try {
      TcpProxy proxy = new TcpProxy(host, port, parsesRedisProtocol);
      proxy.acceptor.start();
      return proxy;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Runs on the acceptor thread. If the server is unreachable, the client's connection is reset.
   */
  private void connect(Socket client) {
    long deadline = System.nanoTime() + serverStartTimeout.toNanos();
    while (!tryConnect(client)) {
      if (closed || System.nanoTime() - deadline >= 0) {
        abort(client);
        return;
      }
      LockSupport.parkNanos(10_000_000);
    }
  }

  private boolean tryConnect(Socket client) {
    Socket server = new Socket();
    try {
      client.setTcpNoDelay(true);
      server.setTcpNoDelay(true);
      server.connect(new InetSocketAddress(serverHost, serverPort), CONNECT_TIMEOUT_MILLIS);
      connections.removeIf(ProxyConnection::isTerminated);
      ProxyConnection connection =
          new ProxyConnection(state.traffic().countConnection(), client, server, state);
      connections.add(connection);
      connection.start();
      if (closed) {
        connection.close();
      }
      return true;
    } catch (IOException e) {
      abort(server);
      return false;
    }
  }

  /** Leads new connections to another port, as when an address moves to another server. */
  public void redirect(int port) {
    serverPort = port;
  }

  private static void abort(Socket socket) {
    try (socket) {
      socket.setSoLinger(true, 0);
    } catch (IOException e) {
      // The socket is no longer needed.
    }
  }

  /** The IPv4 address that clients connect to. */
  public String host() {
    return HOST;
  }

  /** The port that clients connect to; it stays the same while connections are refused. */
  public int port() {
    return acceptor.port();
  }

  /**
   * Rewrites every reply from now on; {@link #restore} does not undo this.
   *
   * @param rewriter maps one complete reply to another; called by the threads of all connections
   */
  public void rewriteReplies(UnaryOperator<byte[]> rewriter) {
    requireRedisProtocol();
    state.rewriteReplies(rewriter);
  }

  /**
   * Rewrites the data that an {@link #ofBytes} proxy reads, in both directions.
   *
   * @param rewriter maps the bytes of one read; called by the threads of all connections
   */
  public void rewriteChunks(UnaryOperator<byte[]> rewriter) {
    state.rewriteChunks(rewriter);
  }

  /**
   * Reports the data that an {@link #ofBytes} proxy reads, before it is delayed or forwarded.
   *
   * @param observer receives the bytes of one read. Each direction of each connection calls it on a
   *     thread of its own, and forwards nothing new while it blocks
   */
  public void observeChunks(BiConsumer<Direction, byte[]> observer) {
    state.observeChunks(observer);
  }

  /**
   * Makes new connections wait for a server that is not listening yet, instead of being reset. Some
   * clients retry after a refused connection but not after a reset.
   *
   * @param timeout the maximum wait of each connection
   */
  public void awaitServer(Duration timeout) {
    serverStartTimeout = timeout;
  }

  // Network-level faults.

  /**
   * Adds latency in one direction without reducing throughput.
   *
   * @param delay zero for none; packets in flight keep their previous delay
   */
  public void delay(Direction direction, Duration delay) {
    state.conditions().delay(direction, delay);
  }

  /**
   * Delays pushes, so that replies overtake them.
   *
   * @param delay added to the direction's delay
   */
  public void delayPushes(Duration delay) {
    requireRedisProtocol();
    state.conditions().delayPushes(delay);
  }

  /**
   * Limits the throughput of each direction of each connection. Excess bytes queue up in order.
   *
   * @param bytesPerSecond zero for no limit; packets already queued keep their due times
   */
  public void limitBandwidth(long bytesPerSecond) {
    if (bytesPerSecond < 0) {
      throw new IllegalArgumentException("Negative bandwidth: " + bytesPerSecond);
    }
    state.conditions().limitBandwidth(bytesPerSecond);
  }

  /** Silently holds back all traffic in both directions. */
  public void blackHole() {
    blackHole(Direction.TO_SERVER);
    blackHole(Direction.TO_CLIENT);
  }

  /** Silently holds back all traffic in one direction. */
  public void blackHole(Direction direction) {
    state.conditions().setOpen(direction, false);
  }

  /**
   * Silently holds back all traffic of some clients, in both directions. As in a partition, neither
   * side learns that the other has closed the connection.
   *
   * @param marker ASCII text within the first 256 bytes that such a client sends on a connection
   */
  public void blackHoleClients(String marker) {
    state.blackHoleClients(marker);
  }

  /** Ends black holes and delivers the data that they held back. */
  public void heal() {
    state.healClients();
    for (Direction direction : Direction.values()) {
      state.conditions().setOpen(direction, true);
    }
    connections.forEach(ProxyConnection::wake);
  }

  /**
   * Closes all connections. Data in flight is lost, except for a {@link HeldRequest} and the data
   * behind it.
   */
  public void cut() {
    connections.forEach(connection -> connection.cut(/* reset= */ false));
  }

  /** Like {@link #cut}, but clients see a reset instead of a normal close. */
  public void reset() {
    connections.forEach(connection -> connection.cut(/* reset= */ true));
  }

  /**
   * Closes the client side of all connections. The server side stays open until {@link #cut} or
   * {@link #close}.
   */
  public void cutClientSide() {
    connections.forEach(ProxyConnection::cutClientSide);
  }

  /**
   * Silently discards all further traffic on the current connections that have a subscription.
   * Other and new connections are unaffected, and {@link #heal} does not undo this.
   *
   * @return the number of affected connections
   */
  public int blackHoleSubscribers() {
    requireRedisProtocol();
    List<ProxyConnection> subscribers =
        connections.stream()
            .filter(ProxyConnection::isOpen)
            .filter(ProxyConnection::hasSubscribed)
            .toList();
    subscribers.forEach(ProxyConnection::discardTraffic);
    return subscribers.size();
  }

  /**
   * Silently discards all further traffic on the current connections, like a firewall that has
   * forgotten them. New connections work, and {@link #heal} does not undo this.
   */
  public void forgetConnections() {
    connections.forEach(ProxyConnection::discardTraffic);
  }

  /** Refuses new connections, like a host with no listener. Existing connections are unaffected. */
  public void refuse() {
    try {
      acceptor.close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /**
   * Removes all delays, bandwidth limits, black holes and untriggered traps, and accepts
   * connections again. Held requests stay held, and cut connections stay closed.
   */
  public void restore() {
    state.conditions().clear();
    state.traps().disarm();
    heal();
    try {
      acceptor.open();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  // Faults that target individual messages.

  /** Drops a request before it reaches the server, and returns the armed trap. */
  public FaultTrap dropRequest(MessageMatcher matcher, AfterDrop after) {
    return arm(FaultTrap.Action.DROP_REQUEST, matcher, after);
  }

  /** Drops the reply to a request that the server has executed, and returns the armed trap. */
  public FaultTrap dropReply(MessageMatcher matcher, AfterDrop after) {
    return arm(FaultTrap.Action.DROP_REPLY, matcher, after);
  }

  /** Drops the n-th push from now, where 1 is the next. Other traffic is unaffected. */
  public FaultTrap dropPush(int n) {
    return arm(FaultTrap.Action.DROP_PUSH, MessageMatcher.next().nth(n), AfterDrop.SILENCE);
  }

  /** Cuts a connection after forwarding a request to the server, before its reply is delivered. */
  public FaultTrap cutAfter(MessageMatcher matcher) {
    return arm(FaultTrap.Action.CUT_AFTER_REQUEST, matcher, AfterDrop.CUT);
  }

  /** Holds back a request until the test releases or discards it. */
  public HeldRequest hold(MessageMatcher matcher) {
    requireRedisProtocol();
    return state.traps().armHoldRequestTrap(matcher);
  }

  private FaultTrap arm(FaultTrap.Action action, MessageMatcher matcher, AfterDrop after) {
    requireRedisProtocol();
    return state.traps().arm(new FaultTrap(action, matcher, after));
  }

  private void requireRedisProtocol() {
    if (!state.parsesRedisProtocol()) {
      throw new IllegalStateException("This proxy forwards raw bytes and cannot target messages");
    }
  }

  // Traffic counters.

  /**
   * The number of requests received, including dropped and held ones, by upper-case command name.
   */
  public Map<String, Long> requests() {
    return state.traffic().requests();
  }

  /** The number of requests received with an upper-case command name. */
  public long requests(String name) {
    return requests().getOrDefault(name, 0L);
  }

  /** The number of replies received, including dropped ones. */
  public long replies() {
    return state.traffic().replies();
  }

  /**
   * The number of pushes received, including dropped ones. Subscription confirmations count as
   * replies.
   */
  public long pushes() {
    return state.traffic().pushes();
  }

  /** The number of bytes received from both sides, including undelivered ones. */
  public long bytes() {
    return state.traffic().bytes();
  }

  /** The total number of client connections so far. */
  public long connectionsAccepted() {
    return state.traffic().connections();
  }

  /** The number of connections with at least one open side. */
  public long connectionsOpen() {
    return connections.stream().filter(ProxyConnection::isOpen).count();
  }

  /**
   * Returns a counter of the current connections whose client side is closed from now on. It also
   * counts during a {@link #blackHole()}, which hides the closing from the server.
   */
  public LongSupplier countClosings() {
    List<ProxyConnection> current =
        connections.stream().filter(connection -> !connection.hasClientEnded()).toList();
    return () -> current.stream().filter(ProxyConnection::hasClientEnded).count();
  }

  /**
   * Closes all connections and stops all threads.
   *
   * @throws IllegalStateException if the proxy received data that is not valid Redis protocol
   */
  @Override
  public void close() {
    closed = true;
    refuse();
    state.traps().discardHeld();
    try {
      for (ProxyConnection connection : connections) {
        connection.close();
        connection.join();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    IOException error = state.firstError();
    if (error != null) {
      throw new IllegalStateException(
          "The proxy received data that is not valid Redis protocol", error);
    }
  }
}
