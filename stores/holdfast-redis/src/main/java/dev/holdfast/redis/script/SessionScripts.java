package dev.holdfast.redis.script;

import static dev.holdfast.redis.script.ScriptResult.run;

import dev.holdfast.redis.layout.LeaseMillis;
import dev.holdfast.redis.layout.ShardKeys;
import dev.holdfast.redis.script.ScriptResult.Status;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.SessionListener.Known;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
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
   * @param longerTtl the longest TTL of another session; zero unless it exceeds the caller's
   */
  public record Opened(long serverMillis, ShardState state, Duration longerTtl)
      implements OpenReply {}

  /** What opening a session found. A grace period may be running in all but the first three. */
  public enum ShardState {
    OPENED,
    /** Records are due for a sweep, which removes what dead sessions left behind. */
    SWEEP,
    /** The server has just come into use, and needs no grace period. */
    FIRST,
    /** Nothing was granted since a crash. */
    UNTOUCHED,
    /** Nothing was granted since the grace period began. */
    MARKED,
    /** A lock was granted in spite of the grace period. */
    PAUSED
  }

  /**
   * What lets {@code open-session} detect a crash.
   *
   * @param startMillis a time on the server's clock shortly before its process started, if known
   * @param history the server's run id and replication id; a space if it hides them
   * @param followed the replication id of the primary that this process has followed; empty if none
   * @param predecessor the session that the new one replaces; empty if none
   * @param longestTtl the longest session TTL that the client knows of
   * @param sinceEarlierServer how long ago the client left another server process, if it knew one
   * @param local whether the server is probably used for development or tests
   * @param commonChannel the channel that announces a flush
   */
  public record CrashCheck(
      Optional<Long> startMillis,
      String history,
      boolean promoted,
      String followed,
      String predecessor,
      Duration longestTtl,
      Optional<Duration> sinceEarlierServer,
      boolean local,
      String commonChannel) {

    private List<Object> arguments() {
      return List.of(
          startMillis.map(String::valueOf).orElse(""),
          predecessor,
          LeaseMillis.of(longestTtl),
          history,
          promoted,
          followed,
          sinceEarlierServer.map(since -> Long.toString(since.toMillis())).orElse(""),
          local,
          commonChannel);
    }
  }

  /**
   * A running grace period.
   *
   * @param remaining how long it lasts at most
   * @param awaited the descriptions of up to 10 clients; an empty one stands for forgotten clients
   */
  public record Pause(Duration remaining, List<String> awaited) {

    /** Returns the channel of recovered clients, if the description stands for all others. */
    public static Optional<String> recoveryChannel(String description) {
      return description.startsWith("~") ? Optional.of(description.substring(1)) : Optional.empty();
    }
  }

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
   * @param longerTtl the longest TTL of another session; zero unless it exceeds the caller's
   */
  public record Renewed(
      long serverMillis, List<Integer> missing, List<String> revocations, Duration longerTtl) {}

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
      String description,
      Optional<CrashCheck> check) {
    List<Object> arguments =
        new ArrayList<>(
            List.of(
                caller.session(),
                caller.epoch(),
                highestSequence,
                ttlMillis,
                description,
                ShardKeys.LAYOUT_VERSION));
    check.ifPresent(crash -> arguments.addAll(crash.arguments()));
    String[] names = check.isPresent() ? keys.withRoster(keys.forOpening()) : keys.forOpening();
    return ScriptReply.run(
        runner, Script.OPEN_SESSION, SessionScripts::parseOpen, names, arguments.toArray());
  }

  private static OpenReply parseOpen(ScriptReply reply) {
    return switch (reply.prefix()) {
      case "opened ", "sweep ", "first ", "untouched ", "marked ", "paused " ->
          new Opened(
              serverMillis(reply, reply.word(1)),
              reply.toEnum(reply.word(0), ShardState.class),
              longerTtl(reply, reply.word(1)));
      case "layout " -> new OtherLayout(reply.textFrom(1));
      case "exists" -> new IdInUse();
      default -> throw reply.unexpected();
    };
  }

  /** Parses the first part of {@code MILLISECONDS} or {@code MILLISECONDS:TTL}. */
  private static long serverMillis(ScriptReply reply, String word) {
    return reply.toLong(word.split(":", 2)[0]);
  }

  private static Duration longerTtl(ScriptReply reply, String word) {
    int colon = word.indexOf(':');
    return colon < 0 ? Duration.ZERO : reply.toDuration(word.substring(colon + 1));
  }

  /**
   * Reports the sessions that need not be awaited, and ends the grace period if it is due.
   * Completes with the pause, if one is still running.
   */
  public static CompletionStage<Optional<Pause>> awaitGrace(
      ScriptRunner runner,
      ShardKeys keys,
      List<String> attachedSessions,
      List<String> endedSessions) {
    Object[] arguments =
        Stream.concat(Stream.of(String.join(" ", attachedSessions)), endedSessions.stream())
            .toArray();
    String[] names = keys.withRoster(keys.sessionsAndDescriptions());
    return ScriptReply.run(
        runner, Script.AWAIT_GRACE, SessionScripts::parsePause, names, arguments);
  }

  private static Optional<Pause> parsePause(ScriptReply reply) {
    List<String> lines = List.of(reply.text().split("\n", -1));
    return switch (reply.prefix()) {
      case "over" -> Optional.empty();
      case "paused " ->
          Optional.of(
              new Pause(
                  reply.toDuration(lines.get(0).substring(reply.prefix().length())),
                  lines.subList(1, lines.size())));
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
    return new Renewed(
        serverMillis(reply, numbers[0]),
        missing,
        lines.subList(1, lines.size()),
        longerTtl(reply, numbers[0]));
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
        .thenApply(result ->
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
