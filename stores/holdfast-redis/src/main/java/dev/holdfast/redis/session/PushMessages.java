package dev.holdfast.redis.session;

import dev.holdfast.redis.layout.RevocationCodec;
import dev.holdfast.redis.layout.ShardKeys;
import dev.holdfast.spi.Grant;
import dev.holdfast.spi.LatchEnd;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.Revocation;
import dev.holdfast.spi.SessionListener;
import dev.holdfast.spi.Token;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/** Parses the messages that scripts publish to a session and passes them to its listener. */
public final class PushMessages {

  private static final Logger LOGGER = System.getLogger(PushMessages.class.getName());

  private final SessionListener listener;
  private final ShardKeys keys;

  PushMessages(SessionListener listener, ShardKeys keys) {
    this.listener = listener;
    this.keys = keys;
  }

  /** Reports pending revocations. A malformed one is logged and left to expire. */
  public void reportRevocations(List<String> storedRevocations) {
    for (String storedRevocation : storedRevocations) {
      Optional<Revocation> revocation = RevocationCodec.parse(keys, storedRevocation);
      if (revocation.isPresent()) {
        listener.onRevoked(revocation.get());
      } else {
        LOGGER.log(
            Level.WARNING, "Ignoring a malformed revocation from Redis: {0}", storedRevocation);
      }
    }
  }

  /**
   * Parses a message and notifies the listener. The messages are:
   *
   * <ul>
   *   <li>{@code grant REQUEST SEQUENCE alone|others RECORD}: a request was granted.
   *   <li>{@code grants COUNT alone|others REQUEST SEQUENCE … RECORD}: several requests were
   *       granted.
   *   <li>{@code wait REQUEST …}: other requests now wait behind these holders.
   *   <li>{@code refused REQUEST …}: these waiting requests were refused.
   *   <li>{@code latch REQUEST ROUND counted|deleted}: an awaited latch has ended.
   *   <li>{@code revoke REQUEST TOKEN RECORD BY}: the client described by BY revoked a grant.
   * </ul>
   *
   * <p>REQUEST is a request id, SEQUENCE the grant's number, TOKEN its fencing token, RECORD the
   * lock's Redis key, and ROUND the number of one use of a latch. {@code others} means that more
   * requests are waiting.
   *
   * @return the highest sequence number of the grants, or the latch's round; empty for other
   *     messages
   */
  public Optional<Long> dispatch(String text) {
    String[] parts = text.split(" ", 2);
    String payload = parts.length == 2 ? parts[1] : "";
    return switch (parts[0]) {
      case "grant" -> dispatchGrant(text, payload);
      case "grants" -> dispatchGrants(text, payload);
      case "wait" -> reportEach(payload, listener::onOthersWait);
      case "refused" -> reportEach(payload, listener::onRefused);
      case "latch" -> dispatchLatchEnd(text, payload);
      case "revoke" -> reportRevocations(payload);
      default -> ignoreUnknown(text);
    };
  }

  private Optional<Long> reportRevocations(String storedRevocation) {
    reportRevocations(List.of(storedRevocation));
    return Optional.empty();
  }

  private Optional<Long> reportEach(String requests, Consumer<RequestId> event) {
    for (String request : requests.split(" ", -1)) {
      event.accept(new RequestId(request));
    }
    return Optional.empty();
  }

  private Optional<Long> dispatchGrant(String text, String payload) {
    String[] parts = payload.split(" ", 4);
    return parts.length == 4
        ? reportGrants(text, List.of(parts[0], parts[1]), parts[2], parts[3])
        : ignoreUnknown(text);
  }

  private Optional<Long> dispatchGrants(String text, String payload) {
    String[] parts = payload.split(" ", 3);
    if (parts.length < 3 || !parts[0].matches("\\d{1,4}")) {
      return ignoreUnknown(text);
    }
    int fields = 2 * Integer.parseInt(parts[0]);
    List<String> found = List.of(parts[2].split(" ", fields + 1));
    return found.size() > fields
        ? reportGrants(text, found.subList(0, fields), parts[1], found.get(fields))
        : ignoreUnknown(text);
  }

  /** Reports grants, given as pairs of request id and sequence. */
  private Optional<Long> reportGrants(
      String text, List<String> grants, String contentionFlag, String recordKey) {
    Optional<ResourceId> resource = keys.resourceOf(recordKey);
    if (resource.isEmpty() || grants.isEmpty()) {
      return ignoreUnknown(text);
    }
    for (int i = 1; i < grants.size(); i += 2) {
      if (!isSequence(grants.get(i))) {
        return ignoreUnknown(text);
      }
    }
    long highest = 0;
    for (int i = 0; i < grants.size(); i += 2) {
      RequestId request = new RequestId(grants.get(i));
      long sequence = Long.parseLong(grants.get(i + 1));
      Grant grant = new Grant(sequence, !contentionFlag.equals("alone"));
      listener.onGrant(request, resource.get(), grant);
      highest = Math.max(highest, sequence);
    }
    return Optional.of(highest);
  }

  private Optional<Long> dispatchLatchEnd(String text, String payload) {
    String[] parts = payload.split(" ", -1);
    Optional<LatchEnd> end = parts.length == 3 ? toLatchEnd(parts[2]) : Optional.empty();
    if (end.isEmpty() || !isSequence(parts[1])) {
      return ignoreUnknown(text);
    }
    long round = Long.parseLong(parts[1]);
    listener.onLatchEnded(new RequestId(parts[0]), round, end.get());
    return Optional.of(round);
  }

  private static boolean isSequence(String field) {
    for (int i = 0; i < field.length(); i++) {
      if (field.charAt(i) < '0' || field.charAt(i) > '9') {
        return false;
      }
    }
    // The scripts write every sequence number with exactly 16 digits.
    long number = field.length() == 16 ? Long.parseLong(field) : 0;
    return number > 0 && number <= Token.SEQUENCE_MAX;
  }

  private static Optional<LatchEnd> toLatchEnd(String field) {
    return switch (field) {
      case "counted" -> Optional.of(LatchEnd.COUNTED_DOWN);
      case "deleted" -> Optional.of(LatchEnd.DELETED);
      default -> Optional.empty();
    };
  }

  private static Optional<Long> ignoreUnknown(String text) {
    LOGGER.log(Level.WARNING, "Ignoring an unrecognized message on a session channel: {0}", text);
    return Optional.empty();
  }
}
