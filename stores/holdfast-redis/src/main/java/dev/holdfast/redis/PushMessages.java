package dev.holdfast.redis;

import dev.holdfast.redis.layout.RevocationText;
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
final class PushMessages {

  private static final Logger LOGGER = System.getLogger(PushMessages.class.getName());

  private final SessionListener listener;
  private final ShardKeys keys;

  PushMessages(SessionListener listener, ShardKeys keys) {
    this.listener = listener;
    this.keys = keys;
  }

  /** Reports pending revocations. A malformed one is logged and left to expire. */
  void revoked(List<String> notes) {
    for (String note : notes) {
      Optional<Revocation> revocation = RevocationText.parse(keys, note);
      if (revocation.isPresent()) {
        listener.onRevoked(revocation.get());
      } else {
        LOGGER.log(Level.WARNING, "Ignoring a malformed revocation from Redis: {0}", note);
      }
    }
  }

  /**
   * Parses a message: {@code grant REQUEST SEQUENCE alone|others RECORD}, {@code grants COUNT
   * alone|others REQUEST SEQUENCE … RECORD}, {@code wait REQUEST …}, {@code refused REQUEST …},
   * {@code latch REQUEST ROUND counted|deleted} or {@code revoke REQUEST TOKEN RECORD BY}.
   *
   * @return the highest sequence of the grants, or the number of the round
   */
  Optional<Long> deliver(String text) {
    String[] words = text.split(" ", 2);
    String rest = words.length == 2 ? words[1] : "";
    return switch (words[0]) {
      case "grant" -> grant(text, rest);
      case "grants" -> grants(text, rest);
      case "wait" -> each(rest, listener::onOthersWait);
      case "refused" -> each(rest, listener::onRefused);
      case "latch" -> latch(text, rest);
      case "revoke" -> revoked(rest);
      default -> unknown(text);
    };
  }

  private Optional<Long> revoked(String note) {
    revoked(List.of(note));
    return Optional.empty();
  }

  private Optional<Long> each(String requests, Consumer<RequestId> event) {
    for (String request : requests.split(" ", -1)) {
      event.accept(new RequestId(request));
    }
    return Optional.empty();
  }

  private Optional<Long> grant(String text, String rest) {
    String[] words = rest.split(" ", 4);
    return words.length == 4
        ? granted(text, List.of(words[0], words[1]), words[2], words[3])
        : unknown(text);
  }

  private Optional<Long> grants(String text, String rest) {
    String[] words = rest.split(" ", 3);
    if (words.length < 3 || !words[0].matches("\\d{1,4}")) {
      return unknown(text);
    }
    int fields = 2 * Integer.parseInt(words[0]);
    List<String> found = List.of(words[2].split(" ", fields + 1));
    return found.size() > fields
        ? granted(text, found.subList(0, fields), words[1], found.get(fields))
        : unknown(text);
  }

  /** Reports grants, given as pairs of request id and sequence. */
  private Optional<Long> granted(String text, List<String> grants, String others, String record) {
    Optional<ResourceId> resource = keys.resourceOf(record);
    if (resource.isEmpty() || grants.isEmpty()) {
      return unknown(text);
    }
    for (int i = 1; i < grants.size(); i += 2) {
      if (!isSequence(grants.get(i))) {
        return unknown(text);
      }
    }
    long highest = 0;
    for (int i = 0; i < grants.size(); i += 2) {
      RequestId request = new RequestId(grants.get(i));
      long sequence = Long.parseLong(grants.get(i + 1));
      Grant grant = new Grant(sequence, !others.equals("alone"));
      listener.onGrant(request, resource.get(), grant);
      highest = Math.max(highest, sequence);
    }
    return Optional.of(highest);
  }

  private Optional<Long> latch(String text, String rest) {
    String[] words = rest.split(" ", -1);
    Optional<LatchEnd> end = words.length == 3 ? latchEnd(words[2]) : Optional.empty();
    if (end.isEmpty() || !isSequence(words[1])) {
      return unknown(text);
    }
    long round = Long.parseLong(words[1]);
    listener.onLatchEnded(new RequestId(words[0]), round, end.get());
    return Optional.of(round);
  }

  private static boolean isSequence(String word) {
    for (int i = 0; i < word.length(); i++) {
      if (word.charAt(i) < '0' || word.charAt(i) > '9') {
        return false;
      }
    }
    long number = word.length() == 16 ? Long.parseLong(word) : 0;
    return number > 0 && number <= Token.SEQUENCE_MAX;
  }

  private static Optional<LatchEnd> latchEnd(String word) {
    return switch (word) {
      case "counted" -> Optional.of(LatchEnd.COUNTED_DOWN);
      case "deleted" -> Optional.of(LatchEnd.DELETED);
      default -> Optional.empty();
    };
  }

  private static Optional<Long> unknown(String text) {
    LOGGER.log(Level.WARNING, "Ignoring an unrecognized message on a session channel: {0}", text);
    return Optional.empty();
  }
}
