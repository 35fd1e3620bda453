package dev.holdfast.zookeeper.queue;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.holdfast.spi.RequestId;
import dev.holdfast.zookeeper.client.CallException;
import dev.holdfast.zookeeper.connection.ZooKeeperOptions;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Limits the total path length of one session's ephemeral nodes. ZooKeeper deletes all of a
 * session's nodes in one transaction when the session ends. If the paths exceed {@code
 * jute.maxbuffer}, the servers cannot read that transaction. Thread-safe.
 */
public final class NodeBudget {
  // The bytes added to each path by its sequence counter and its length field.
  private static final int OVERHEAD_BYTES = 16;

  private final ZooKeeperOptions options;
  private final Map<RequestId, String> paths = new ConcurrentHashMap<>();
  private final AtomicLong totalBytes = new AtomicLong();

  NodeBudget(ZooKeeperOptions options) {
    this.options = options;
  }

  /**
   * Returns the path that a request last tried to create. For a sequential node, it lacks the
   * counter.
   */
  Optional<String> path(RequestId id) {
    return Optional.ofNullable(paths.get(id));
  }

  /**
   * Reserves room for the node that a request is about to create; false if the session's limit
   * would be exceeded.
   */
  public boolean reserve(RequestId id, String path) {
    unreserve(id);
    int bytes = bytes(path);
    paths.put(id, path);
    // A tenth is left for the session's own nodes and the transaction's header.
    if (totalBytes.addAndGet(bytes) > options.maxBuffer() * 9L / 10) {
      unreserve(id);
      return false;
    }
    return true;
  }

  /** Releases a request's reservation, once its node is deleted or was never created. */
  public void unreserve(RequestId id) {
    String path = paths.remove(id);
    if (path != null) {
      totalBytes.addAndGet(-bytes(path));
    }
  }

  private int bytes(String path) {
    return (options.chroot() + path).getBytes(UTF_8).length + OVERHEAD_BYTES;
  }

  /** Creates the exception for a request that exceeds the limit. */
  public CallException exhaustedFailure() {
    return CallException.refused(
        "this client holds or awaits %s locks and latches, as many as one session can with a jute.maxbuffer of %s bytes; use more clients, or raise the limit on all servers and here"
            .formatted(paths.size(), options.maxBuffer()));
  }
}
