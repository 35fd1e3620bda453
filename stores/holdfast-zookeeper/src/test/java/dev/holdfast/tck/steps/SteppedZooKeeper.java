package dev.holdfast.tck.steps;

import dev.holdfast.spi.LockStore;
import dev.holdfast.spi.StoreContext;
import dev.holdfast.tck.Stores;
import dev.holdfast.zookeeper.InProcessServer;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.apache.zookeeper.KeeperException.Code;
import org.apache.zookeeper.ZooDefs.OpCode;

/**
 * Each request is a step. A relay fails it by changing the error code of its reply, because a real
 * disconnect would make the Apache client pause for a second or more.
 */
final class SteppedZooKeeper implements SteppedServer {

  // A packet starts with its length and its id. A reply continues with a zxid and an error code.
  private static final int ID_OFFSET = 4;
  private static final int ERROR_OFFSET = 16;

  private static final int PACKET_BYTES_MAX = 1 << 20;

  private final InProcessServer server = InProcessServer.start();
  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final ServerSocket relay;
  private final String options;

  SteppedZooKeeper(String layout) throws IOException {
    relay = new ServerSocket(0, 0, InetAddress.getLoopbackAddress());
    options = "?connectTimeout=1m&timeout=30s" + layout;
  }

  @Override
  public LockStore directStore(StoreContext context) {
    return Stores.create("zookeeper://" + server.hostAndPort() + options, context);
  }

  @Override
  public LockStore interceptedStore(StoreContext context, Supplier<StepFault> faults) {
    var _ =
        threads.submit(() -> {
          while (true) {
            connect(relay.accept(), faults);
          }
        });
    return Stores.create("zookeeper://127.0.0.1:" + relay.getLocalPort() + options, context);
  }

  private void connect(Socket client, Supplier<StepFault> faults) throws IOException {
    Socket upstream = new Socket(InetAddress.getLoopbackAddress(), server.getClientPort());
    Map<Integer, Code> errors = new ConcurrentHashMap<>();
    forward(
        client,
        upstream,
        request -> {
          int id = request.getInt(ID_OFFSET);
          // Handshakes and pings have no positive id.
          StepFault fault = id > 0 ? faults.get() : StepFault.NONE;
          errors.put(id, errorOf(fault));
          return fault == StepFault.NONE || fault == StepFault.LOST_RESPONSE
              ? request
              : syncRequest(id);
        });
    forward(
        upstream,
        client,
        reply -> {
          Code error = errors.remove(reply.getInt(ID_OFFSET));
          return error == null || error == Code.OK
              ? reply
              : reply.putInt(ERROR_OFFSET, error.intValue());
        });
  }

  private static Code errorOf(StepFault fault) {
    return switch (fault) {
      case NONE -> Code.OK;
      case TIMEOUT -> Code.OPERATIONTIMEOUT;
      case LOST_REQUEST, LOST_RESPONSE -> Code.CONNECTIONLOSS;
      case REJECTION -> Code.THROTTLEDOP;
    };
  }

  /** Stands in for a dropped request, because the client expects all replies in order. */
  private static ByteBuffer syncRequest(int id) {
    int length = 3 * Integer.BYTES + 1;
    return packetOf(length).putInt(id).putInt(OpCode.sync).putInt(1).put((byte) '/');
  }

  private static ByteBuffer packetOf(int length) {
    return ByteBuffer.allocate(Integer.BYTES + length).putInt(length);
  }

  @SuppressWarnings("ByteBufferBackingArray") // Every buffer is from packetOf.
  private void forward(Socket from, Socket to, UnaryOperator<ByteBuffer> edit) {
    var _ =
        threads.submit(() -> {
          // Ends with an exception when either side disconnects.
          try (from;
              to) {
            to.setTcpNoDelay(true);
            DataInputStream input = new DataInputStream(from.getInputStream());
            while (true) {
              int length = input.readInt();
              if (length > PACKET_BYTES_MAX) {
                // These are the first letters of a text command, or of its reply.
                new DataOutputStream(to.getOutputStream()).writeInt(length);
                return input.transferTo(to.getOutputStream());
              }
              to.getOutputStream()
                  .write(edit.apply(packetOf(length).put(input.readNBytes(length))).array());
            }
          }
        });
  }

  @Override
  public void close() throws IOException {
    relay.close();
    server.close();
    threads.shutdown();
  }
}
