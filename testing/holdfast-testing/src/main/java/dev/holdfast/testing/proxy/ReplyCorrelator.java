package dev.holdfast.testing.proxy;

import dev.holdfast.testing.resp.RespFrame;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * Correlates the replies on a connection with their requests, and distinguishes replies from
 * pushes.
 *
 * <p>A server sends one reply per request, in order. The exception is a subscription, which gets
 * one confirmation per pub/sub channel. RESP3 sends these confirmations with the push type, but
 * they count as replies here. RESP2 has no push type: a published message is an array, and is
 * recognized by its first element.
 *
 * <p>Shared by both directions of a connection.
 */
final class ReplyCorrelator {

  private static final char PUSH_TYPE = '>';
  private static final char ARRAY_TYPE = '*';
  private static final Set<String> MESSAGE_TYPES = Set.of("message", "pmessage", "smessage");

  private static final Set<String> CONFIRMATION_TYPES =
      Set.of(
          "subscribe", "psubscribe", "ssubscribe", "unsubscribe", "punsubscribe", "sunsubscribe");

  /**
   * A request that awaits its reply. For an unsubscribe from all channels, the number of
   * confirmations is unknown.
   */
  private static final class PendingRequest {
    final ProxiedRequest request;
    final boolean subscription;
    int confirmationsLeft;
    boolean confirmed;

    PendingRequest(ProxiedRequest request) {
      this.request = request;
      this.subscription = request.name().endsWith("SUBSCRIBE");
      int channels = request.args().size() - 1;
      this.confirmationsLeft = channels == 0 ? Integer.MAX_VALUE : channels;
    }
  }

  private final ReentrantLock lock = new ReentrantLock();

  // Guarded by the lock.
  private final Queue<PendingRequest> pending = new ArrayDeque<>();
  private boolean subscribed;

  /** Records a request that is about to be sent to the server. */
  void expect(ProxiedRequest request) {
    lock.lock();
    try {
      PendingRequest added = new PendingRequest(request);
      subscribed |= added.subscription;
      pending.add(added);
    } finally {
      lock.unlock();
    }
  }

  /** Whether a subscription was sent to the server. */
  boolean hasSubscribed() {
    lock.lock();
    try {
      return subscribed;
    } finally {
      lock.unlock();
    }
  }

  /** Whether a server message is a push rather than a reply. */
  boolean isPush(RespFrame frame) {
    if (frame.type() == PUSH_TYPE) {
      return !CONFIRMATION_TYPES.contains(firstElement(frame));
    }
    lock.lock();
    try {
      return subscribed
          && frame.type() == ARRAY_TYPE
          && MESSAGE_TYPES.contains(firstElement(frame));
    } finally {
      lock.unlock();
    }
  }

  /** Records a reply, and returns its request if there is one. */
  Optional<ProxiedRequest> correlate(RespFrame reply) {
    boolean confirmation =
        (reply.type() == PUSH_TYPE || reply.type() == ARRAY_TYPE)
            && CONFIRMATION_TYPES.contains(firstElement(reply));
    lock.lock();
    try {
      @Nullable PendingRequest head = pending.peek();
      if (head != null && head.subscription && confirmation) {
        head.confirmed = true;
        head.confirmationsLeft--;
        if (head.confirmationsLeft == 0) {
          pending.remove();
        }
        return Optional.of(head.request);
      }
      if (reply.type() == PUSH_TYPE) {
        return Optional.empty();
      }
      // An unsubscribe from all channels is complete when the reply to the next request arrives.
      if (head != null && head.subscription && head.confirmed) {
        pending.remove();
      }
      return Optional.ofNullable(pending.poll()).map(completed -> completed.request);
    } finally {
      lock.unlock();
    }
  }

  private static String firstElement(RespFrame frame) {
    return frame.value() instanceof List<?> list && !list.isEmpty()
        ? String.valueOf(list.get(0))
        : "";
  }
}
