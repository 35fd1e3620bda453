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
 * One connection through the proxy: a socket on each side and a lane in each direction.
 *
 * <p>The client's end travels to the server in order, behind the packets that were read before it;
 * so a request that is held or delayed still arrives after its client has gone.
 */
final class ProxyConnection {

  private static final int CHUNK_BYTES = 1 << 16;
  private static final int JOIN_TIMEOUT_MILLIS = 5_000;

  private final long number;
  private final Socket client;
  private final Socket server;
  private final ProxyState state;
  private final ReplyCorrelator replies = new ReplyCorrelator();

  // Taken before any thread starts: a closed socket gives no streams, and a connection may be cut
  // while some of its threads have not begun.
  private final PacketRelay.Source fromClient;
  private final PacketRelay.Source fromServer;
  private final PacketRelay.Sink serverSink;
  private final PacketRelay.Sink clientSink;

  private final PacketRelay toServer;
  private final PacketRelay toClient;
  private final List<Thread> threads;
  private final CountDownLatch activeWriters = new CountDownLatch(2);

  /** The connection is being torn down: nothing holds its packets back any more. */
  private volatile boolean cut;

  /** The client's side is closed and the server is not told, until the latch is down. */
  private volatile boolean orphaned;

  private final CountDownLatch orphanEnded = new CountDownLatch(1);

  /** Nothing gets through any more in either direction, and nobody is told. */
  private volatile boolean discarding;

  /** The thread that writes to the server waits for a decision about a request. */
  private volatile boolean holdingRequest;

  ProxyConnection(long number, Socket client, Socket server, ProxyState state) throws IOException {
    this.number = number;
    this.client = client;
    this.server = server;
    this.state = state;
    this.fromClient = requestSource(client.getInputStream());
    this.fromServer = replySource(server.getInputStream());
    this.serverSink = new RequestSink(this, state, replies, new SocketWriter(server));
    this.clientSink = new ReplySink(this, state, replies, new SocketWriter(client));
    this.toServer = new PacketRelay(Direction.TO_SERVER, state, () -> cut);
    this.toClient = new PacketRelay(Direction.TO_CLIENT, state, () -> cut);
    this.threads =
        Stream.of(
                thread("requests-in", this::readClient),
                thread("requests-out", this::writeServer),
                thread("replies-in", this::readServer),
                thread("replies-out", this::writeClient))
            .toList();
  }

  /** The work of a thread. Nobody interrupts it; the waits declare it. */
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
    if (orphaned) {
      orphanEnded.await();
    }
    toServer.enqueueEndOfStream();
  }

  /** A read that was blocked when the socket closed can still return bytes sent after that. */
  private @Nullable Packet nextRequest() throws IOException {
    Packet packet = fromClient.next();
    return client.isClosed() ? null : packet;
  }

  private void readServer() throws InterruptedException {
    reportIfCorrupt(toClient.readAll(fromServer));
    toClient.enqueueEndOfStream();
  }

  /** A connection that breaks is a daily event; only bytes that we can't read are a problem. */
  private void reportIfCorrupt(@Nullable IOException failure) {
    if (failure instanceof StreamCorruptedException) {
      state.firstError(failure);
    }
  }

  private PacketRelay.Source requestSource(InputStream in) {
    if (!state.framed()) {
      return chunkSource(in);
    }
    RespFramer framer = new RespFramer(in);
    return () -> {
      RespFrame frame = framer.next();
      return frame == null ? null : Packet.of(Packet.Kind.REQUEST, frame);
    };
  }

  private PacketRelay.Source replySource(InputStream in) {
    if (!state.framed()) {
      return chunkSource(in);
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

  private PacketRelay.Source chunkSource(InputStream in) {
    byte[] chunk = new byte[CHUNK_BYTES];
    return () -> {
      int length = in.read(chunk);
      return length < 0 ? null : Packet.of(state.rewriteChunk(Arrays.copyOf(chunk, length)));
    };
  }

  private void writeServer() throws InterruptedException {
    toServer.writeAll(serverSink);
    writerEnded();
  }

  private void writeClient() throws InterruptedException {
    toClient.writeAll(clientSink);
    // The server has closed, so nothing can come of what the client still sends.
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
   * Closes the client's side now, and lets the server see the end behind what it has been sent.
   * What is on its way is lost, unless a request of this connection is held.
   */
  void cut(boolean reset) {
    cut = true;
    orphanEnded.countDown();
    if (!holdingRequest) {
      toServer.clear();
    }
    closeClient(reset);
    toClient.clear();
    wake();
  }

  /** Closes the client's side and lets the server believe that it is still there. */
  void cutClientSide() {
    orphaned = true;
    closeClient(false);
  }

  private void closeClient(boolean reset) {
    try {
      if (reset) {
        client.setSoLinger(true, 0);
      }
    } catch (IOException e) {
      // It is closed already.
    }
    closeQuietly(client);
  }

  /** Lets nothing more through, and stays open. */
  void discardTraffic() {
    discarding = true;
  }

  boolean isDiscarding() {
    return discarding;
  }

  /** Whether its client has subscribed to a channel over it. */
  boolean hasSubscribed() {
    return replies.hasSubscribed();
  }

  void wake() {
    toServer.wake();
    toClient.wake();
  }

  /** Ends everything at once. */
  void close() {
    orphanEnded.countDown();
    closeQuietly(client);
    closeQuietly(server);
    toServer.close();
    toClient.close();
  }

  /** Whether a side is still open. */
  boolean isOpen() {
    return activeWriters.getCount() > 0;
  }

  /** Whether its threads have ended too. */
  boolean isTerminated() {
    return threads.stream().noneMatch(Thread::isAlive);
  }

  /** Waits until all threads have ended; after {@link #close}. */
  void join() throws InterruptedException {
    for (Thread thread : threads) {
      thread.join(JOIN_TIMEOUT_MILLIS);
      if (thread.isAlive()) {
        throw new IllegalStateException("Thread " + thread.getName() + " does not end");
      }
    }
  }

  private static void closeQuietly(Socket socket) {
    try {
      socket.close();
    } catch (IOException e) {
      // Nothing is lost with a socket that we do not want any more.
    }
  }
}
