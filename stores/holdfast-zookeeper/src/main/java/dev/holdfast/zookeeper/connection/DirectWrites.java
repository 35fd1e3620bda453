package dev.holdfast.zookeeper.connection;

import java.io.IOException;
import java.util.List;
import java.util.function.IntConsumer;
import org.apache.jute.InputArchive;
import org.apache.jute.OutputArchive;
import org.apache.zookeeper.AsyncCallback.Create2Callback;
import org.apache.zookeeper.AsyncCallback.VoidCallback;
import org.apache.zookeeper.ClientCnxn;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException.Code;
import org.apache.zookeeper.ZooDefs.OpCode;
import org.apache.zookeeper.data.ACL;
import org.apache.zookeeper.proto.Create2Response;
import org.apache.zookeeper.proto.CreateRequest;
import org.apache.zookeeper.proto.DeleteRequest;
import org.apache.zookeeper.proto.ReplyHeader;
import org.apache.zookeeper.proto.RequestHeader;
import org.jspecify.annotations.Nullable;

/**
 * Creates and deletes nodes like the client's asynchronous methods, but bypasses its event thread,
 * which costs a context switch per request.
 *
 * <p>Thread-safe. Callbacks must not block, and are not ordered with other replies and events. They
 * run on the I/O thread, or on a new thread for errors other than a missing node.
 */
public final class DirectWrites {
  private final ClientCnxn connection;
  private final String chroot;

  DirectWrites(ClientCnxn connection, String chroot) {
    this.connection = connection;
    this.chroot = chroot;
  }

  /** Creates an ephemeral sequential node. */
  public void append(String prefix, byte[] data, List<ACL> acl, Create2Callback callback) {
    Create2Response body = new Create2Response();
    send(
        OpCode.create2,
        new CreateRequest(chroot + prefix, data, acl, CreateMode.EPHEMERAL_SEQUENTIAL.toFlag()),
        body,
        rc -> {
          String path = rc == 0 ? body.getPath().substring(chroot.length()) : null;
          callback.processResult(rc, prefix, null, path, body.getStat());
        });
  }

  /** Deletes a node. */
  public void delete(String path, int version, VoidCallback callback) {
    send(
        OpCode.delete,
        new DeleteRequest(chroot + path, version),
        null,
        rc -> callback.processResult(rc, path, null));
  }

  private void send(
      int type,
      org.apache.jute.Record request,
      @Nullable Create2Response body,
      IntConsumer onResult) {
    ReplyHeader header =
        new ReplyHeader() {
          @Override
          public void setErr(int rc) {
            super.setErr(rc);
            if (rc == Code.NONODE.intValue()) {
              onResult.accept(rc);
            } else if (rc != 0) {
              // The client holds its queue locks while it reports a lost connection.
              Connector.BLOCKING.execute(() -> onResult.accept(rc));
            }
          }
        };
    Decoder decoder = new Decoder(body, onResult);
    connection.queuePacket(
        new RequestHeader(0, type), header, request, decoder, null, null, null, null, null);
  }

  /** The client decodes a reply's body only if its header reports success. */
  private record Decoder(@Nullable Create2Response body, IntConsumer onResult)
      implements org.apache.jute.Record {
    @Override
    public void deserialize(InputArchive archive, String tag) throws IOException {
      if (body != null) {
        body.deserialize(archive, tag);
      }
      onResult.accept(0);
    }

    @Override
    public void serialize(OutputArchive archive, String tag) {
      throw new UnsupportedOperationException("A client does not send replies");
    }
  }
}
