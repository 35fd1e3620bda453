package dev.holdfast.testing.proxy;

import dev.holdfast.testing.resp.RespFrame;
import dev.holdfast.testing.resp.RespFramer;
import java.io.IOException;
import java.io.InputStream;
import java.io.StreamCorruptedException;
import java.net.Socket;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One connection through the proxy: a socket on each side and a {@link PacketRelay} in each
 * direction.
 *
 * <p>The client's end of stream is forwarded in order, after the packets that preceded it. A held
 * or delayed request therefore still reaches the server after its client has disconnected.
 */
final class ProxyConnection {

  private static final int CHUNK_BYTES = 1 << 16;
  private static final int JOIN_TIMEOUT_MILLIS = 5_000;

  private final long number;
  private final Socket client;
  private final Socket server;
  private final ProxyState state;
  private final ReplyCorrelator replies = new ReplyCorrelator();
  private final ClientOpening opening = new ClientOpening();

  // These wrap the socket streams, and are created before any thread starts. The connection may be
  // cut while its threads are starting, and a closed socket no longer provides streams.
  private final PacketRelay.Source fromClient;
  private final PacketRelay.Source fromServer;
  private final PacketRelay.Sink serverSink;
  private final PacketRelay.Sink clientSink;

  private final PacketRelay toServer;
  private final PacketRelay toClient;
  private final List<Thread> threads;
  private final CountDownLatch activeWriters = new CountDownLatch(2);

  /**
   * Set when the connection is cut. Its remaining packets, such as the end of stream, are then
   * forwarded even if the test has blocked their direction.
   */
  private volatile boolean cut;

  /**
   * The client socket is closed, but the server socket stays open until {@code serverSideMayClose}
   * is counted down.
   */
  private volatile boolean serverSideKeptOpen;

  private final CountDownLatch serverSideMayClose = new CountDownLatch(1);

  /** All further traffic is silently discarded, in both directions. */
  private volatile boolean discarding;

  /** The thread that writes to the server is blocked on a {@link HeldRequest}. */
  private volatile boolean holdingRequest;

  /** The client has sent its end of stream, or its socket is closed. */
  private volatile boolean clientEnded;

  ProxyConnection(long number, Socket client, Socket server, ProxyState state) throws IOException {
    this.number = number;
    this.client = client;
    this.server = server;
    this.state = state;
    this.fromClient = requestSource(client.getInputStream());
    this.fromServer = replySource(server.getInputStream());
    this.serverSink = new RequestSink(this, state, replies, new SocketWriter(server));
    this.clientSink = new ReplySink(this, state, replies, new SocketWriter(client));
    this.toServer = new PacketRelay(Direction.TO_SERVER, state, opening, () -> cut);
    this.toClient = new PacketRelay(Direction.TO_CLIENT, state, opening, () -> cut);
    this.threads =
        Stream.of(
                thread("requests-in", this::readClient),
                thread("requests-out", this::writeServer),
                thread("replies-in", this::readServer),
                thread("replies-out", this::writeClient))
            .toList();
  }

  /** A thread body. It is never interrupted, but its blocking calls declare the exception. */
  @FunctionalInterface
  private interface Task {
    void run() throws InterruptedException;
  }

  private Thread thread(String name, Task task) {
    Thread thread =
        new Thread(
            () -> {
              try {
                task.run();
              } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                close();
              }
            },
            "proxy-%d-%d-%s".formatted(client.getLocalPort(), number, name));
    thread.setDaemon(true);
    return thread;
  }

  void start() {
    threads.forEach(Thread::start);
  }

  private void readClient() throws InterruptedException {
    reportIfCorrupt(toServer.readAll(this::nextRequest));
    clientEnded = true;
    if (serverSideKeptOpen) {
      serverSideMayClose.await();
    }
    toServer.enqueueEndOfStream();
  }

  /**
   * Reads the next packet from the client, or returns null if the client socket is closed. The
   * check follows the read, because a blocked read can still return bytes that were sent after the
   * close.
   */
  private @Nullable Packet nextRequest() throws IOException {
    Packet packet = fromClient.next();
    if (packet != null) {
      opening.append(packet.bytes());
    }
    return client.isClosed() ? null : packet;
  }

  private void readServer() throws InterruptedException {
    reportIfCorrupt(toClient.readAll(fromServer));
    toClient.enqueueEndOfStream();
  }

  /** Broken connections are expected; only unparsable data is an error. */
  private void reportIfCorrupt(@Nullable IOException failure) {
    if (failure instanceof StreamCorruptedException) {
      state.recordError(failure);
    }
  }

  private PacketRelay.Source requestSource(InputStream in) {
    if (!state.parsesRedisProtocol()) {
      return chunkSource(Direction.TO_SERVER, in);
    }
    RespFramer framer = new RespFramer(in);
    return () -> {
      RespFrame frame = framer.next();
      return frame == null ? null : Packet.of(Packet.Kind.REQUEST, frame);
    };
  }

  private PacketRelay.Source replySource(InputStream in) {
    if (!state.parsesRedisProtocol()) {
      return chunkSource(Direction.TO_CLIENT, in);
    }
    RespFramer framer = new RespFramer(in);
    return () -> {
      RespFrame frame = framer.next();
      if (frame == null) {
        return null;
      }
      return Packet.of(replies.isPush(frame) ? Packet.Kind.PUSH : Packet.Kind.REPLY, frame);
    };
  }

  private PacketRelay.Source chunkSource(Direction direction, InputStream in) {
    byte[] chunk = new byte[CHUNK_BYTES];
    return () -> {
      int length = in.read(chunk);
      return length < 0
          ? null
          : Packet.of(state.rewriteChunk(direction, Arrays.copyOf(chunk, length)));
    };
  }

  private void writeServer() throws InterruptedException {
    toServer.writeAll(serverSink);
    writerEnded();
  }

  private void writeClient() throws InterruptedException {
    toClient.writeAll(clientSink);
    // The server has closed the connection, so further client data has no effect.
    closeQuietly(client);
    toServer.clear();
    writerEnded();
  }

  private void writerEnded() {
    activeWriters.countDown();
    if (activeWriters.getCount() == 0) {
      close();
    }
  }

  void setHoldingRequest(boolean holding) {
    holdingRequest = holding;
  }

  /**
   * Closes the client socket now; the server sees the end of stream after the data already sent to
   * it. Data in flight is lost, unless a {@link HeldRequest} is pending on this connection.
   */
  void cut(boolean reset) {
    cut = true;
    serverSideMayClose.countDown();
    if (!holdingRequest) {
      toServer.clear();
    }
    closeClient(reset);
    toClient.clear();
    wake();
  }

  /** Closes the client socket and leaves the server socket open. */
  void cutClientSide() {
    serverSideKeptOpen = true;
    closeClient(false);
  }

  private void closeClient(boolean reset) {
    try {
      if (reset) {
        client.setSoLinger(true, 0);
      }
    } catch (IOException e) {
      // Already closed.
    }
    closeQuietly(client);
  }

  /** Discards all further traffic without closing the connection. */
  void discardTraffic() {
    discarding = true;
  }

  boolean isDiscarding() {
    return discarding;
  }

  /** Whether the client has subscribed to a pub/sub channel on this connection. */
  boolean hasSubscribed() {
    return replies.hasSubscribed();
  }

  void wake() {
    toServer.wake();
    toClient.wake();
  }

  /** Closes both sockets and both relays immediately. */
  void close() {
    serverSideMayClose.countDown();
    closeQuietly(client);
    closeQuietly(server);
    toServer.close();
    toClient.close();
  }

  /** Whether either side is still open. */
  boolean isOpen() {
    return activeWriters.getCount() > 0;
  }

  boolean hasClientEnded() {
    return clientEnded;
  }

  /** Whether all its threads have terminated. */
  boolean isTerminated() {
    return threads.stream().noneMatch(Thread::isAlive);
  }

  /** Waits for all threads to terminate. Call {@link #close} first. */
  void join() throws InterruptedException {
    for (Thread thread : threads) {
      thread.join(JOIN_TIMEOUT_MILLIS);
      if (thread.isAlive()) {
        throw new IllegalStateException("Thread " + thread.getName() + " did not terminate");
      }
    }
  }

  private static void closeQuietly(Socket socket) {
    try {
      socket.close();
    } catch (IOException e) {
      // The socket is no longer needed.
    }
  }
}
