package dev.holdfast.benchmarks.network;

import dev.holdfast.benchmarks.measure.ProxyUsage;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.Channel;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A TCP proxy for servers on the loopback address that adds a delay to each round trip, half in
 * each direction. Each chunk of data is delayed independently, so pipelined requests stay
 * pipelined.
 *
 * <p>The test fixtures' {@code TcpProxy} has four threads per connection, which would take CPU time
 * from clients with many connections. Here one thread reads all sockets, and a {@link DelayLine}
 * writes them. Only one controlling thread may call the methods.
 */
public final class DelayProxy implements AutoCloseable {

  static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();

  private static final String HOST = "127.0.0.1";
  private static final Pattern ENDPOINT = Pattern.compile(Pattern.quote(HOST) + ":([0-9]+)");
  private static final int CHUNK_BYTES_MAX = 16 * 1024;
  private static final int BACKLOG = 512;
  private static final Duration EXIT_WAIT_MAX = Duration.ofSeconds(10);

  /** A client's connection, as the proxy sees it. Confined to the reader thread. */
  private static final class Link {
    final SocketChannel client;
    final SocketChannel server;
    boolean awaitsReply;

    Link(SocketChannel client, SocketChannel server) {
      this.client = client;
      this.server = server;
    }
  }

  private final AtomicLong roundTrips = new AtomicLong();
  private final Selector selector;
  private final DelayLine line = new DelayLine();
  private final List<Thread> threads;
  // Confined to the controlling thread.
  private final Map<Integer, Integer> proxyPortByServerPort = new HashMap<>();
  // Confined to the reader thread.
  private final ByteBuffer buffer = ByteBuffer.allocateDirect(CHUNK_BYTES_MAX);

  /** Starts a proxy without routes or delay. */
  public DelayProxy() throws IOException {
    selector = Selector.open();
    threads =
        List.of(
            new Thread(this::readLoop, "proxy-reader"),
            new Thread(line::deliverLoop, "proxy-writer"));
    for (Thread thread : threads) {
      thread.setDaemon(true);
      thread.start();
    }
  }

  /** Rewrites the URI so that each loopback server is reached through this proxy. */
  public String route(String uri) {
    if (!ENDPOINT.matcher(uri).find()) {
      throw new IllegalArgumentException("Only servers on " + HOST + " can be delayed");
    }
    return ENDPOINT
        .matcher(uri)
        .replaceAll(endpoint -> HOST + ":" + route(Integer.parseInt(endpoint.group(1))));
  }

  /** Returns the proxy port that forwards to the given server port. */
  int route(int serverPort) {
    return proxyPortByServerPort.computeIfAbsent(serverPort, this::listen);
  }

  /** Sets the time added to a round trip, also on open connections. */
  public void setDelay(Duration roundTrip) {
    line.setDelayNanos(roundTrip.toNanos() / 2);
  }

  /** The proxy's work since it started. */
  public ProxyUsage usage() {
    ThreadMXBean bean = ManagementFactory.getThreadMXBean();
    return line.usage(threads.stream().mapToLong(t -> bean.getThreadCpuTime(t.threadId())).sum());
  }

  /**
   * The round trips since the proxy started. Everything that a client sends on one connection
   * before the server next sends data counts as one.
   */
  public long roundTrips() {
    return roundTrips.get();
  }

  private int listen(int serverPort) {
    try {
      ServerSocketChannel listener = ServerSocketChannel.open();
      listener.bind(new InetSocketAddress(LOOPBACK, 0), BACKLOG).configureBlocking(false);
      listener.register(
          selector, SelectionKey.OP_ACCEPT, new InetSocketAddress(LOOPBACK, serverPort));
      selector.wakeup();
      return listener.socket().getLocalPort();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void readLoop() {
    try (selector) {
      try {
        while (!Thread.currentThread().isInterrupted()) {
          selector.select(this::serve);
        }
      } finally {
        selector.keys().forEach(key -> closeQuietly(key.channel()));
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void serve(SelectionKey key) {
    if (key.attachment() instanceof InetSocketAddress server) {
      accept((ServerSocketChannel) key.channel(), server);
    } else {
      read((SocketChannel) key.channel(), (Link) key.attachment());
    }
  }

  private void accept(ServerSocketChannel listener, InetSocketAddress address) {
    SocketChannel client = null;
    SocketChannel server = null;
    try {
      client = listener.accept();
      if (client != null) {
        // Blocks only briefly, because the server is local.
        server = SocketChannel.open(address);
        Link link = new Link(client, server);
        register(client, link);
        register(server, link);
      }
    } catch (IOException serverUnreachable) {
      closeQuietly(client);
      closeQuietly(server);
    }
  }

  private void register(SocketChannel source, Link link) throws IOException {
    source.setOption(StandardSocketOptions.TCP_NODELAY, true).configureBlocking(false);
    source.register(selector, SelectionKey.OP_READ, link);
  }

  private void read(SocketChannel source, Link link) {
    boolean request = source.equals(link.client);
    SocketChannel target = request ? link.server : link.client;
    int length;
    try {
      length = source.read(buffer.clear());
    } catch (IOException reset) {
      length = -1;
    }
    if (length > 0) {
      if (request && !link.awaitsReply) {
        roundTrips.incrementAndGet();
      }
      link.awaitsReply = request;
      byte[] bytes = new byte[length];
      buffer.get(0, bytes);
      line.add(target, bytes);
    } else if (length < 0) {
      closeQuietly(source);
      line.add(target, null);
    }
  }

  private static void closeQuietly(@Nullable Channel channel) {
    try {
      if (channel != null) {
        channel.close();
      }
    } catch (IOException e) {
      // Nothing more can be sent either way.
    }
  }

  /** Closes all connections, and drops the data in flight. */
  @Override
  public void close() {
    threads.forEach(Thread::interrupt);
    try {
      for (Thread thread : threads) {
        thread.join(EXIT_WAIT_MAX.toMillis());
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
