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
import java.util.function.UnaryOperator;

/**
 * A network between clients and one server, which fails on command.
 *
 * <p>It reads the Redis protocol, so that faults can be aimed at single requests, replies and
 * pushes; {@link #ofBytes} makes one for TLS or another protocol, where only the faults of the
 * whole network are to be had. Settings hold for present and future connections, on both of its
 * sides it is plain TCP, and what it holds back is delivered later in order, as a network does.
 *
 * <p>What a process can't imitate: while bytes are black-holed, the kernel still acknowledges them.
 *
 * <p>The methods may be called from any thread, one at a time.
 */
public final class TcpProxy implements AutoCloseable {

  private static final String HOST = "127.0.0.1";
  private static final int CONNECT_TIMEOUT_MILLIS = 5_000;

  private final String serverHost;
  private final int serverPort;
  private final ProxyState state;
  private final Acceptor acceptor;
  private final Set<ProxyConnection> connections = ConcurrentHashMap.newKeySet();
  private volatile boolean closed;
  private volatile Duration serverStartTimeout = Duration.ZERO;

  private TcpProxy(String serverHost, int serverPort, boolean framed) throws IOException {
    this.serverHost = serverHost;
    this.serverPort = serverPort;
    this.state = new ProxyState(framed);
    this.acceptor = Acceptor.onFreePort(this::connect);
  }

  /**
   * Starts a proxy to a Redis server.
   *
   * @param host the server's address
   * @param port its port
   * @return the proxy, letting everything through
   */
  public static TcpProxy to(String host, int port) {
    return start(host, port, true);
  }

  /**
   * Starts a proxy that knows no messages.
   *
   * @param host the server's address
   * @param port its port
   * @return the proxy, letting everything through
   */
  public static TcpProxy ofBytes(String host, int port) {
    return start(host, port, false);
  }

  private static TcpProxy start(String host, int port, boolean framed) {
    try {
      TcpProxy proxy = new TcpProxy(host, port, framed);
      proxy.acceptor.start();
      return proxy;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Runs on the accepting thread. Without a server the client sees its connection reset. */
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

  private static void abort(Socket socket) {
    try (socket) {
      socket.setSoLinger(true, 0);
    } catch (IOException e) {
      // It is out of use; there is nobody to tell.
    }
  }

  /**
   * The address that clients connect to.
   *
   * @return an IPv4 address
   */
  public String host() {
    return HOST;
  }

  /**
   * The port that clients connect to.
   *
   * @return the port, also while connections are refused
   */
  public int port() {
    return acceptor.port();
  }

  /**
   * Edits every reply from now on; {@link #restore} does not undo this.
   *
   * @param rewriter maps one whole reply to another; called by the threads of all connections
   */
  public void rewriteReplies(UnaryOperator<byte[]> rewriter) {
    requireFramed();
    state.rewriteReplies(rewriter);
  }

  /**
   * Edits what a proxy {@link #ofBytes} reads, in both directions.
   *
   * @param rewriter maps the bytes of one read; called by the threads of all connections
   */
  public void rewriteChunks(UnaryOperator<byte[]> rewriter) {
    state.rewriteChunks(rewriter);
  }

  /**
   * Waits for a server that is not listening yet, for clients that retry a refused connection but
   * not a reset one.
   *
   * @param timeout per connection
   */
  public void awaitServer(Duration timeout) {
    serverStartTimeout = timeout;
  }

  // Faults of the whole network.

  /**
   * Makes every packet of one direction take longer; the throughput stays.
   *
   * @param direction which way
   * @param delay zero for none; packets on their way keep theirs
   */
  public void delay(Direction direction, Duration delay) {
    state.conditions().delay(direction, delay);
  }

  /**
   * Makes pushes take longer, so that replies overtake them.
   *
   * @param delay added to that of the direction
   */
  public void delayPushes(Duration delay) {
    requireFramed();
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

  /** Lets nothing through in either direction, and nobody is told. */
  public void blackHole() {
    blackHole(Direction.TO_SERVER);
    blackHole(Direction.TO_CLIENT);
  }

  /**
   * Lets nothing through in one direction.
   *
   * @param direction which way
   */
  public void blackHole(Direction direction) {
    state.conditions().setOpen(direction, false);
  }

  /** Ends black holes: what was swallowed arrives now. */
  public void heal() {
    for (Direction direction : Direction.values()) {
      state.conditions().setOpen(direction, true);
    }
    connections.forEach(ProxyConnection::wake);
  }

  /** Closes all connections. What is on its way is lost, except behind a held request. */
  public void cut() {
    connections.forEach(connection -> connection.cut(false));
  }

  /** Like {@link #cut}, but the clients see a reset instead of an orderly end. */
  public void reset() {
    connections.forEach(connection -> connection.cut(true));
  }

  /**
   * Closes the clients' side of all connections, while the server believes that its clients are
   * still there, until {@link #cut} or {@link #close}.
   */
  public void cutClientSide() {
    connections.forEach(ProxyConnection::cutClientSide);
  }

  /**
   * Lets nothing more through on the present connections over which a client has subscribed, and
   * nobody is told. Others, and new ones, are not affected; {@link #heal} does not bring them back.
   *
   * @return how many they are
   */
  public int blackHoleSubscribers() {
    requireFramed();
    List<ProxyConnection> subscribers =
        connections.stream()
            .filter(ProxyConnection::isOpen)
            .filter(ProxyConnection::hasSubscribed)
            .toList();
    subscribers.forEach(ProxyConnection::discardTraffic);
    return subscribers.size();
  }

  /** Refuses new connections, as a host does on which nothing listens. Present ones live on. */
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
   * Lets everything through again: no delays, no bandwidth limit, no black hole, no refusal, no
   * trap that has not struck. Held requests stay held, and cut connections cut.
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

  // Faults aimed at single messages.

  /**
   * Drops a request, which never reaches the server.
   *
   * @param matcher which one
   * @param after what becomes of its connection
   * @return the armed trap
   */
  public FaultTrap dropRequest(MessageMatcher matcher, AfterDrop after) {
    return arm(FaultTrap.Action.DROP_REQUEST, matcher, after);
  }

  /**
   * Drops a reply: the server has done it, and the client does not know.
   *
   * @param matcher the request that it answers
   * @param after what becomes of its connection
   * @return the armed trap
   */
  public FaultTrap dropReply(MessageMatcher matcher, AfterDrop after) {
    return arm(FaultTrap.Action.DROP_REPLY, matcher, after);
  }

  /**
   * Drops the n-th push from now on; everything else flows on.
   *
   * @param n 1 for the next one
   * @return the armed trap
   */
  public FaultTrap dropPush(int n) {
    return arm(FaultTrap.Action.DROP_PUSH, MessageMatcher.next().nth(n), AfterDrop.SILENCE);
  }

  /**
   * Cuts a connection as soon as a request has been passed to the server, before the answer.
   *
   * @param matcher which one
   * @return the armed trap
   */
  public FaultTrap cutAfter(MessageMatcher matcher) {
    return arm(FaultTrap.Action.CUT_AFTER_REQUEST, matcher, AfterDrop.CUT);
  }

  /**
   * Holds a request back until told otherwise.
   *
   * @param matcher which one
   * @return the handle to release it with
   */
  public HeldRequest hold(MessageMatcher matcher) {
    requireFramed();
    return state.traps().armHold(matcher);
  }

  private FaultTrap arm(FaultTrap.Action action, MessageMatcher matcher, AfterDrop after) {
    requireFramed();
    return state.traps().arm(new FaultTrap(action, matcher, after));
  }

  private void requireFramed() {
    if (!state.framed()) {
      throw new IllegalStateException("This proxy knows bytes, not messages");
    }
  }

  // What has been seen.

  /**
   * Requests that came, dropped and held ones included.
   *
   * @return upper-case name to number
   */
  public Map<String, Long> requests() {
    return state.traffic().requests();
  }

  /**
   * Requests of one name that came.
   *
   * @param name in upper case
   * @return how many
   */
  public long requests(String name) {
    return requests().getOrDefault(name, 0L);
  }

  /**
   * Replies that came, dropped ones included.
   *
   * @return how many
   */
  public long replies() {
    return state.traffic().replies();
  }

  /**
   * Pushes that came, dropped ones included; confirmations of subscriptions are replies.
   *
   * @return how many
   */
  public long pushes() {
    return state.traffic().pushes();
  }

  /**
   * Bytes received from both sides, including those not delivered.
   *
   * @return how many
   */
  public long bytes() {
    return state.traffic().bytes();
  }

  /**
   * Connections that clients have made so far.
   *
   * @return how many
   */
  public long connectionsAccepted() {
    return state.traffic().connections();
  }

  /**
   * Connections of which a side is still open.
   *
   * @return how many
   */
  public long connectionsOpen() {
    return connections.stream().filter(ProxyConnection::isOpen).count();
  }

  /**
   * Closes all connections and ends all threads.
   *
   * @throws IllegalStateException if bytes came that are no Redis protocol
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
      throw new IllegalStateException("The proxy met bytes that are no Redis protocol", error);
    }
  }
}
