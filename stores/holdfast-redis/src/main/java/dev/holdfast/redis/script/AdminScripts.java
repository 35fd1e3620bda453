package dev.holdfast.redis.script;

import static dev.holdfast.redis.script.ScriptReply.enumParser;
import static dev.holdfast.redis.script.ScriptReply.run;

import dev.holdfast.redis.layout.LockKeys;
import dev.holdfast.redis.layout.LockRecordParser;
import dev.holdfast.redis.layout.ShardKeys;
import dev.holdfast.spi.Permits;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/** Calls the scripts that inspect and revoke locks, and raise tokens. They need no session. */
public final class AdminScripts {

  private static final int FIELDS_PER_ROW = 4;

  private AdminScripts() {}

  /**
   * A live holder or waiter.
   *
   * @param remaining the time until the holder or waiter expires unless it is renewed
   * @param text the holder or waiter as it is encoded in Redis
   * @param request the request id; empty for the exclusive holder
   * @param description the description of the owning client; may be empty
   */
  public record Row(Duration remaining, String text, String request, String description) {}

  /**
   * One page of a lock's holders and waiters.
   *
   * @param hasMore whether another page follows
   * @param capacity the total number of units (a semaphore's permits, or a lock's shares)
   * @param rows the exclusive holder (first page only), then the shared holders, then the waiters
   *     in order
   */
  public record Page(boolean hasMore, int capacity, List<Row> rows) {}

  /** The first holders and waiters of a lock, with counts of the omitted ones. */
  public record TruncatedListing(
      int omittedHolders, long omittedUnits, int omittedWaiters, int capacity, List<Row> rows) {}

  /** The reply to a revocation. */
  public enum RevokeReply {
    /** The revocation is recorded, and is resent to the holder until the holder acknowledges it. */
    NOTED,
    /** The revocation was already recorded; the holder is notified again. */
    PENDING,
    /** The holder's session has too many pending revocations. */
    FULL,
    /** The holder's session has ended. */
    GONE
  }

  /** Reads one page, after skipping the given number of shared holders and waiters. */
  public static CompletionStage<Page> inspect(ScriptRunner runner, LockKeys keys, int skipped) {
    return runner
        .runForList(Script.INSPECT_LOCK, keys.forInspection(), Integer.toString(skipped))
        .thenApply(AdminScripts::parsePage);
  }

  private static Page parsePage(List<String> fields) {
    ScriptReply reply = new ScriptReply(Script.INSPECT_LOCK, fields.toString());
    List<Row> rows = parseRows(reply, fields, 2);
    return new Page(
        reply.toBoolean(fields.get(0), "more", "end"), reply.toInt(fields.get(1)), rows);
  }

  /** Reads the live sessions' reports of long holds and waits. */
  public static CompletionStage<List<String>> readActivity(
      ScriptRunner runner, ShardKeys keys, int limit) {
    return runner.runForList(Script.READ_ACTIVITY, keys.forActivity(), Integer.toString(limit));
  }

  /** Reads at most {@code limit} shared holders and at most {@code limit} waiters. */
  public static CompletionStage<TruncatedListing> inspectHead(
      ScriptRunner runner, LockKeys keys, int limit) {
    return runner
        .runForList(Script.INSPECT_HEAD, keys.forInspection(), Integer.toString(limit))
        .thenApply(AdminScripts::parseTruncatedListing);
  }

  static TruncatedListing parseTruncatedListing(List<String> fields) {
    ScriptReply reply = new ScriptReply(Script.INSPECT_HEAD, fields.toString());
    List<Row> rows = parseRows(reply, fields, 4);
    return new TruncatedListing(
        reply.toInt(fields.get(0)),
        reply.toLong(fields.get(1)),
        reply.toInt(fields.get(2)),
        reply.toInt(fields.get(3)),
        rows);
  }

  /** Parses the rows that follow the first {@code start} fields. */
  private static List<Row> parseRows(ScriptReply reply, List<String> fields, int start) {
    if (fields.size() < start || (fields.size() - start) % FIELDS_PER_ROW != 0) {
      throw reply.unexpected();
    }
    List<Row> rows = new ArrayList<>();
    for (int i = start; i < fields.size(); i += FIELDS_PER_ROW) {
      Duration remaining = reply.toDuration(fields.get(i));
      rows.add(new Row(remaining, fields.get(i + 1), fields.get(i + 2), fields.get(i + 3)));
    }
    return rows;
  }

  /** Reads the permits of a semaphore; empty if they are not set. */
  public static CompletionStage<Optional<Permits>> readPermits(ScriptRunner runner, LockKeys keys) {
    return run(runner, Script.READ_PERMITS, AdminScripts::parsePermits, keys.forHolders());
  }

  private static Optional<Permits> parsePermits(ScriptReply reply) {
    return reply.toBoolean(reply.prefix(), "permits ", "not-set")
        ? Optional.of(new Permits(reply.toInt(reply.word(1)), reply.toInt(reply.textFrom(2))))
        : Optional.empty();
  }

  /**
   * Ends the minimum hold (the time for which a lock stays unavailable even after its release) of
   * the grant with the given sequence number. The result is false if the grant has none.
   */
  public static CompletionStage<Boolean> endMinimumHold(
      ScriptRunner runner, LockKeys keys, long sequence) {
    Function<ScriptReply, Boolean> parser = reply -> reply.toBoolean(reply.text(), "ended", "none");
    return run(
        runner,
        Script.END_MINIMUM_HOLD,
        parser,
        keys.forInspection(),
        LockRecordParser.minimumHoldId(sequence));
  }

  /** Raises a shard's counter to a floor, and returns its highest sequence. 0 only reads. */
  public static CompletionStage<Long> raiseSequence(
      ScriptRunner runner, ShardKeys keys, long floor) {
    return run(runner, Script.RAISE_SEQUENCE, AdminScripts::parseHighest, keys.forSession(), floor);
  }

  private static long parseHighest(ScriptReply reply) {
    if (!reply.prefix().equals("highest ")) {
      throw reply.unexpected();
    }
    return reply.toSequence(reply.textFrom(1));
  }

  /** Records an encoded revocation in the holder's session. */
  public static CompletionStage<RevokeReply> revoke(
      ScriptRunner runner, ShardKeys keys, String session, String revocation) {
    var parser = enumParser(RevokeReply.class);
    return run(runner, Script.REVOKE_LEASE, parser, keys.forSession(), session, revocation);
  }
}
