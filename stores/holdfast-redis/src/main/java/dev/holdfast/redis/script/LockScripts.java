package dev.holdfast.redis.script;

import static dev.holdfast.redis.script.ScriptReply.enumParser;
import static dev.holdfast.redis.script.ScriptResult.run;

import dev.holdfast.redis.layout.ClientDescriptionCodec;
import dev.holdfast.redis.layout.LeaseMillis;
import dev.holdfast.redis.layout.LockKeys;
import dev.holdfast.redis.layout.RevocationCodec;
import dev.holdfast.redis.layout.ShardKeys;
import dev.holdfast.spi.Grant;
import dev.holdfast.spi.HoldAnswer;
import dev.holdfast.spi.PermitsAnswer;
import dev.holdfast.spi.PermitsChange;
import dev.holdfast.spi.ReleaseAnswer;
import dev.holdfast.spi.Request;
import dev.holdfast.spi.RequestAnswer;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.spi.SettleAnswer;
import dev.holdfast.spi.ShrinkAnswer;
import dev.holdfast.store.support.ReclaimingListener.HeldGrant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.OptionalLong;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;

/**
 * Calls the scripts that acquire, change and release a lock or a semaphore's permits. Amounts are
 * in units: an exclusive holder has all units of a lock, a reader has one, and a semaphore has one
 * per permit.
 */
public final class LockScripts {

  /** The {@code ageMillis} value for a permit change that is known to have been applied. */
  public static final long ALREADY_APPLIED = -1;

  private static final String ALL_UNITS = "all";
  private static final String WAIT = "wait";

  private LockScripts() {}

  /**
   * The reply to a request for several locks.
   *
   * @param sequences the sequence number (the basis of the fencing token) of each granted lock, in
   *     order
   * @param failedIndex the index of the first lock that could not be granted; -1 if all are granted
   * @param heldByOther whether the lock at {@code failedIndex} has another live holder; if not,
   *     that lock must be requested separately
   */
  public record MultiGrant(List<Long> sequences, int failedIndex, boolean heldByOther) {}

  /**
   * The state of a request after it was moved to another session.
   *
   * @param found whether the store has the request
   * @param heldUnits the units that it holds; 0 if it waits or was not found
   */
  public record MovedRequest(boolean found, int heldUnits) {}

  /**
   * Sends a request. Resending the same request polls its state.
   *
   * @param leaseMillis the lease time to apply if the request is granted immediately; 0 for none
   */
  public static CompletionStage<ScriptResult<RequestAnswer>> request(
      ScriptRunner runner,
      LockKeys keys,
      SessionIdentity caller,
      Request request,
      long leaseMillis) {
    boolean mayWait = request.mayWait() && !drainsPermits(request);
    String waitMode = !mayWait ? "once" : request.fair() ? "fair" : WAIT;
    String units = drainsPermits(request) ? "free" : formatUnits(request, request.units());
    Object[] arguments = {
      request.id().value(), encodeThreadAndNote(request), units, waitMode, leaseMillis
    };
    // Omit trailing arguments that have the script's default values.
    int argumentCount =
        leaseMillis != 0 ? 5 : !waitMode.equals(WAIT) ? 4 : !units.equals(ALL_UNITS) ? 3 : 2;
    return run(
        runner,
        caller,
        Script.REQUEST_LOCK,
        LockScripts::parseRequest,
        keys.forRequests(),
        Arrays.copyOf(arguments, argumentCount));
  }

  /** Whether a request is for all the permits that are available now. */
  private static boolean drainsPermits(Request request) {
    return request.units() == Request.WHAT_IS_FREE;
  }

  private static String formatUnits(Request request, int units) {
    boolean exclusive = units == Request.ALL && request.resource().kind() == ResourceKind.LOCK;
    return exclusive ? ALL_UNITS : Integer.toString(units);
  }

  private static String encodeThreadAndNote(Request request) {
    return ClientDescriptionCodec.ofRequest(request.thread(), request.note());
  }

  private static RequestAnswer parseRequest(ScriptReply reply) {
    return switch (reply.prefix()) {
      case "granted " -> new RequestAnswer.Granted(parseGrant(reply, reply.textFrom(2)));
      case "shared " ->
          new RequestAnswer.Granted(
              parseGrant(reply, reply.word(2)), reply.toInt(reply.textFrom(3)));
      case "queued " ->
          new RequestAnswer.Queued(
              (int) Math.min(reply.toLong(reply.word(1)), Integer.MAX_VALUE),
              reply.toDuration(reply.textFrom(2)));
      case "too-large " -> new RequestAnswer.TooLarge(reply.toInt(reply.textFrom(1)));
      case "refused" -> new RequestAnswer.Refused();
      case "not-set" -> new RequestAnswer.NotSet();
      default -> throw reply.unexpected();
    };
  }

  private static Grant parseGrant(ScriptReply reply, String contentionWord) {
    return new Grant(
        reply.toSequence(reply.word(1)), reply.toBoolean(contentionWord, "others", "alone"));
  }

  /**
   * Requests several locks in order, without waiting.
   *
   * @param allOrNone if false, the locks before the first unavailable one are granted
   */
  public static CompletionStage<ScriptResult<MultiGrant>> requestMany(
      ScriptRunner runner,
      ShardKeys shard,
      SessionIdentity caller,
      List<Request> requests,
      boolean allOrNone) {
    List<String> keys = new ArrayList<>(List.of(shard.sessions()));
    List<Object> arguments = new ArrayList<>(List.of(allOrNone ? "all" : "some"));
    for (Request request : requests) {
      keys.add(shard.lock(request.resource()).record());
      long leaseMillis = request.leaseTime().map(LeaseMillis::of).orElse(0L);
      Collections.addAll(
          arguments, request.id().value(), leaseMillis, encodeThreadAndNote(request));
    }
    return run(
        runner,
        caller,
        Script.REQUEST_LOCKS,
        LockScripts::parseMultiGrant,
        keys.toArray(String[]::new),
        arguments.toArray());
  }

  private static MultiGrant parseMultiGrant(ScriptReply reply) {
    if (reply.prefix().equals("all ")) {
      return new MultiGrant(parseSequences(reply, reply.textFrom(1)), -1, false);
    }
    // "used" means that the lock has a dead holder, shared holders or waiters, or that this request
    // already holds it.
    boolean heldByOther = reply.toBoolean(reply.word(0), "held", "used");
    return new MultiGrant(
        parseSequences(reply, reply.textFrom(2)), reply.toInt(reply.word(1)) - 1, heldByOther);
  }

  private static List<Long> parseSequences(ScriptReply reply, String list) {
    return list.equals("-")
        ? List.of()
        : Stream.of(list.split(",", -1)).map(reply::toSequence).toList();
  }

  /**
   * Releases or cancels a request. The result has a value even if the script reached its work limit
   * and must be repeated (status {@code MORE}).
   */
  public static CompletionStage<ScriptResult<ReleaseAnswer>> release(
      ScriptRunner runner, LockKeys keys, SessionIdentity caller, RequestId id) {
    return run(
        runner,
        caller,
        Script.RELEASE_LOCK,
        LockScripts::parseRelease,
        keys.forRequests(),
        id.value());
  }

  private static ReleaseAnswer parseRelease(ScriptReply reply) {
    boolean found = reply.toBoolean(reply.word(0), "released", "not-holding");
    String lockState = reply.textFrom(1);
    return new ReleaseAnswer(
        found ? ReleaseAnswer.Outcome.RELEASED : ReleaseAnswer.Outcome.NOT_HOLDING,
        !lockState.equals("more") && reply.toBoolean(lockState, "held", "free"));
  }

  /** Releases all but {@code kept} of a request's units. */
  public static CompletionStage<ScriptResult<ShrinkAnswer>> shrink(
      ScriptRunner runner, LockKeys keys, SessionIdentity caller, RequestId id, int kept) {
    var parser = enumParser(ShrinkAnswer.class);
    return run(
        runner, caller, Script.RELEASE_SOME_UNITS, parser, keys.forRequests(), id.value(), kept);
  }

  /** Starts the lease time of a request that was granted from the queue. */
  public static CompletionStage<ScriptResult<SettleAnswer>> startLeaseTime(
      ScriptRunner runner, LockKeys keys, SessionIdentity caller, RequestId id, long millis) {
    var parser = enumParser(SettleAnswer.class);
    return run(
        runner, caller, Script.START_LEASE_TIME, parser, keys.forHolders(), id.value(), millis);
  }

  /** Makes the lease time of a holder last at least this long from now. */
  public static CompletionStage<ScriptResult<HoldAnswer>> extendLeaseTime(
      ScriptRunner runner, LockKeys keys, SessionIdentity caller, RequestId id, long millis) {
    var parser = enumParser(HoldAnswer.class);
    return run(
        runner, caller, Script.EXTEND_LEASE_TIME, parser, keys.forHolders(), id.value(), millis);
  }

  /**
   * Sets the minimum hold of a request: the time for which the lock stays unavailable even after
   * its release. 0 removes it.
   */
  public static CompletionStage<ScriptResult<HoldAnswer>> holdAtLeast(
      ScriptRunner runner, LockKeys keys, SessionIdentity caller, RequestId id, long millis) {
    var parser = enumParser(HoldAnswer.class);
    return run(
        runner, caller, Script.SET_MINIMUM_HOLD, parser, keys.forInspection(), id.value(), millis);
  }

  /** Moves a request from any of the client's former sessions to the caller's session. */
  public static CompletionStage<ScriptResult<MovedRequest>> move(
      ScriptRunner runner,
      LockKeys keys,
      SessionIdentity caller,
      RequestId id,
      List<String> formerSessions) {
    String former = " " + String.join(" ", formerSessions) + " ";
    return run(
        runner,
        caller,
        Script.MOVE_REQUEST,
        LockScripts::parseMove,
        keys.forSessionMove(),
        id.value(),
        former);
  }

  private static MovedRequest parseMove(ScriptReply reply) {
    return switch (reply.prefix()) {
      case "held" -> new MovedRequest(true, Request.ALL);
      case "shared " -> new MovedRequest(true, reply.toInt(reply.textFrom(1)));
      case "queued" -> new MovedRequest(true, 0);
      case "missing" -> new MovedRequest(false, 0);
      default -> throw reply.unexpected();
    };
  }

  /**
   * Writes a lease again that a crash has lost, or restores the lease time of one that was moved.
   *
   * @param client the caller's description, for the holders of earlier leases that give way
   */
  public static CompletionStage<ScriptResult<HoldAnswer>> reclaim(
      ScriptRunner runner, LockKeys keys, SessionIdentity caller, HeldGrant held, String client) {
    Request request = held.request();
    Object[] arguments = {
      request.id().value(),
      encodeThreadAndNote(request),
      formatUnits(request, held.units()),
      String.format(Locale.ROOT, "%016d", held.sequence()),
      request.leaseTime().map(LeaseMillis::of).orElse(0L),
      RevocationCodec.of("", OptionalLong.empty(), /* force= */ true, keys.record(), client)
    };
    var parser = enumParser(HoldAnswer.class);
    return run(runner, caller, Script.RECLAIM_LOCK, parser, keys.forRequests(), arguments);
  }

  /**
   * Changes the permits of a semaphore. The change has been applied even if the script reached its
   * work limit and must be repeated (status {@code MORE}).
   *
   * @param ageMillis the time since the change was first sent, or {@link #ALREADY_APPLIED}
   */
  public static CompletionStage<ScriptResult<PermitsAnswer>> changePermits(
      ScriptRunner runner,
      LockKeys keys,
      SessionIdentity caller,
      PermitsChange change,
      long ageMillis) {
    String action = change.action().name().toLowerCase(Locale.ROOT);
    Object[] arguments = {change.id().value(), action, change.permits(), ageMillis};
    return run(
        runner,
        caller,
        Script.CHANGE_PERMITS,
        LockScripts::parseChange,
        keys.forRequests(),
        arguments);
  }

  private static PermitsAnswer parseChange(ScriptReply reply) {
    var outcome = reply.toEnum(reply.word(0), PermitsAnswer.Outcome.class);
    return switch (reply.text()) {
      case "not-set", "unknown" -> new PermitsAnswer(outcome, 0);
      default -> new PermitsAnswer(outcome, reply.toInt(reply.textFrom(1)));
    };
  }
}
