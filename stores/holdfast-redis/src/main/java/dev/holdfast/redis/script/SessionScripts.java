package dev.holdfast.redis.script;

import static dev.holdfast.redis.script.ScriptResult.run;

import dev.holdfast.redis.layout.ShardKeys;
import dev.holdfast.redis.script.ScriptResult.Status;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.SessionListener.Known;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Calls the scripts that open, renew and close a session, and that write to the session table (the
 * Redis hash that lists a shard's sessions).
 */
public final class SessionScripts {

  private SessionScripts() {}

  /** The reply to opening a session. */
  public sealed interface OpenReply {}

  /**
   * The session is open.
   *
   * @param serverMillis the server time, in Unix milliseconds
   * @param sweepDue whether any locks, semaphores or latches are due for a sweep, which removes
   *     what dead sessions left behind
   */
  public record Opened(long serverMillis, boolean sweepDue) implements OpenReply {}

  /** The session id was used before. */
  public record IdInUse() implements OpenReply {}

  /** The key prefix holds data of another layout version. */
  public record OtherLayout(String version) implements OpenReply {}

  /**
   * The session is renewed for its full TTL.
   *
   * @param serverMillis the server time, in Unix milliseconds
   * @param missing the indexes, among the held requests passed to {@link #renew}, of those that no
   *     longer hold their locks
   * @param revocations the encoded revocations that the client has not acknowledged
   */
  public record Renewed(long serverMillis, List<Integer> missing, List<String> revocations) {}

  /**
   * Opens a session under a fresh id.
   *
   * @param highestSequence the highest grant sequence number that the client has seen, so that
   *     fencing tokens keep increasing after data loss; 0 for none
   * @param description the human-readable description of the client
   */
  public static CompletionStage<OpenReply> open(
      ScriptRunner runner,
      ShardKeys keys,
      SessionIdentity caller,
      long highestSequence,
      long ttlMillis,
      String description) {
    Object[] arguments = {
      caller.session(),
      caller.epoch(),
      highestSequence,
      ttlMillis,
      description,
      ShardKeys.LAYOUT_VERSION
    };
    return ScriptReply.run(
        runner, Script.OPEN_SESSION, SessionScripts::parseOpen, keys.forOpening(), arguments);
  }

  private static OpenReply parseOpen(ScriptReply reply) {
    return switch (reply.prefix()) {
      case "opened " -> new Opened(reply.toLong(reply.textFrom(1)), false);
      case "sweep " -> new Opened(reply.toLong(reply.textFrom(1)), true);
      case "layout " -> new OtherLayout(reply.textFrom(1));
      case "exists" -> new IdInUse();
      default -> throw reply.unexpected();
    };
  }

  /**
   * Renews a session and attaches it to the caller's connection.
   *
   * @param heldRequests the requests that the client believes to be granted; the script verifies
   *     that they still hold their locks
   */
  public static CompletionStage<ScriptResult<Renewed>> renew(
      ScriptRunner runner, ShardKeys shard, SessionIdentity caller, List<Known> heldRequests) {
    String[] keys = shard.forRenewal(heldRequests.stream().map(Known::resource).toList());
    Object[] ids = heldRequests.stream().map(request -> request.id().value()).toArray();
    return run(runner, caller, Script.EXTEND_SESSION, SessionScripts::parseRenewal, keys, ids);
  }

  private static Renewed parseRenewal(ScriptReply reply) {
    if (!reply.prefix().equals("extended ")) {
      throw reply.unexpected();
    }
    List<String> lines = List.of(reply.textFrom(1).split("\n", -1));
    String[] numbers = lines.get(0).split(" ", -1);
    List<Integer> missing = Stream.of(numbers).skip(1).map(word -> reply.toInt(word) - 1).toList();
    return new Renewed(reply.toLong(numbers[0]), missing, lines.subList(1, lines.size()));
  }

  /**
   * Closes a session.
   *
   * @param successor the session that inherits the pending revocations; empty for none
   */
  public static CompletionStage<ScriptResult<Boolean>> close(
      ScriptRunner runner, ShardKeys keys, SessionIdentity caller, String successor) {
    return run(
        runner,
        caller,
        Script.CLOSE_SESSION,
        expect("closed"),
        keys.sessionsAndDescriptions(),
        successor);
  }

  /** Removes the pending revocation of a request. The value is false if the session has ended. */
  public static CompletionStage<ScriptResult<Boolean>> acknowledgeRevocation(
      ScriptRunner runner, ShardKeys keys, SessionIdentity caller, RequestId id) {
    return run(
            runner,
            caller,
            Script.ACKNOWLEDGE_REVOCATION,
            expect("acknowledged"),
            keys.forSession(),
            id.value())
        .thenApply(
            result ->
                result.status() == Status.GONE ? new ScriptResult<>(Status.DONE, false) : result);
  }

  /** Replaces the session's report of long holds and waits; an empty one removes it. */
  public static CompletionStage<ScriptResult<Boolean>> publishActivity(
      ScriptRunner runner, ShardKeys keys, SessionIdentity caller, String report) {
    return run(
        runner, caller, Script.PUBLISH_ACTIVITY, expect("published"), keys.forActivity(), report);
  }

  /**
   * Performs a write with no lasting effect, so that a following {@code WAIT} has a write to
   * confirm.
   */
  public static CompletionStage<Boolean> writeReplicationMarker(ScriptRunner runner, String key) {
    return ScriptReply.run(
        runner, Script.WRITE_REPLICATION_MARKER, expect("marked"), new String[] {key});
  }

  private static Function<ScriptReply, Boolean> expect(String text) {
    return reply -> {
      if (!reply.text().equals(text)) {
        throw reply.unexpected();
      }
      return true;
    };
  }
}
