package dev.holdfast.memory.model;

import dev.holdfast.LockView;
import dev.holdfast.spi.Grant;
import dev.holdfast.spi.LatchEnd;
import dev.holdfast.spi.PermitsAnswer;
import dev.holdfast.spi.PermitsChange;
import dev.holdfast.spi.PermitsChange.Action;
import dev.holdfast.spi.ReleaseAnswer;
import dev.holdfast.spi.RenewAnswer;
import dev.holdfast.spi.Request;
import dev.holdfast.spi.RequestAnswer;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.spi.Revocation;
import dev.holdfast.spi.RevokeAnswer;
import dev.holdfast.spi.SettleAnswer;
import dev.holdfast.spi.ShrinkAnswer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * A {@link LockSpace} (the in-memory store's model) with a manual clock, recorded events and
 * shorthands for its commands. The session TTL is 30 seconds.
 */
final class LockSpaceFixture implements SessionNotifier {

  static final Duration TTL = Duration.ofSeconds(30);
  static final ResourceId LOCK = new ResourceId(ResourceKind.LOCK, "k");
  static final ResourceId SEMAPHORE = new ResourceId(ResourceKind.SEMAPHORE, "k");

  final LockSpace space = new LockSpace(this);

  /** The events pushed to sessions, as "SESSION: EVENT REQUEST_ID", for example "b: grant b1". */
  final List<String> events = new ArrayList<>();

  final List<Grant> pushedGrants = new ArrayList<>();

  long nanos = -5;
  long wallMillis = 1_000_000;
  long highestSeenSequence;
  private int permitChangeCount;

  @Override
  public void grant(String session, RequestId id, ResourceId resource, Grant grant) {
    events.add(session + ": grant " + id);
    pushedGrants.add(grant);
  }

  @Override
  public void contended(String session, RequestId id) {
    events.add(session + ": others wait " + id);
  }

  @Override
  public void retryNeeded(String session, RequestId id) {
    events.add(session + ": refused " + id);
  }

  @Override
  public void latchEnded(String session, RequestId id, long round, LatchEnd end) {
    events.add(session + ": " + end + " " + id);
  }

  @Override
  public void revoked(String session, Revocation revocation) {
    events.add(session + ": revoked " + revocation.id());
  }

  Moment now() {
    return new Moment(nanos, wallMillis);
  }

  void advance(Duration time) {
    nanos += time.toNanos();
    wallMillis += time.toMillis();
  }

  void open(String... sessions) {
    for (String session : sessions) {
      space.open(now(), session, TTL, new ClientInfo(session, "host", 7));
    }
  }

  RenewAnswer renew(String session) {
    return space.renew(now(), session);
  }

  RequestAnswer send(String session, String id) {
    return send(session, request(id));
  }

  RequestAnswer send(String session, Request request) {
    return space.request(now(), session, highestSeenSequence, request);
  }

  ReleaseAnswer release(String session, String id) {
    return space.release(now(), session, highestSeenSequence, LOCK, new RequestId(id));
  }

  SettleAnswer startLeaseTime(String session, String id, Duration leaseTime) {
    return space.startLeaseTime(now(), session, LOCK, new RequestId(id), leaseTime);
  }

  ShrinkAnswer shrink(String session, String id, int units) {
    return space.shrink(now(), session, highestSeenSequence, LOCK, new RequestId(id), units);
  }

  ReleaseAnswer releasePermits(String session, String id) {
    return space.release(now(), session, highestSeenSequence, SEMAPHORE, new RequestId(id));
  }

  PermitsAnswer changePermits(String session, Action action, int permits) {
    RequestId id = new RequestId("change-" + permitChangeCount++);
    return space.changePermits(
        now(), session, highestSeenSequence, new PermitsChange(id, SEMAPHORE, action, permits));
  }

  RevokeAnswer revoke(long sequence) {
    LockView.Party by = new LockView.Party("operator", "host", 8, "", "");
    return space.revoke(now(), LOCK, sequence, OptionalLong.empty(), false, by);
  }

  LockView inspect() {
    return space.inspect(now(), LOCK);
  }

  static Request request(String id) {
    return new Request(new RequestId(id), LOCK, true, false, Optional.empty(), "main", "");
  }

  static Request reader(String id) {
    return requestForUnits(LOCK, id, 1, true);
  }

  static Request permits(String id, int units) {
    return requestForUnits(SEMAPHORE, id, units, true);
  }

  static Request requestForUnits(ResourceId resource, String id, int units, boolean mayWait) {
    return new Request(
        new RequestId(id), resource, units, mayWait, false, Optional.empty(), "main", "");
  }

  static Request fair(String id) {
    return new Request(new RequestId(id), LOCK, true, true, Optional.empty(), "main", "");
  }

  static Request nonWaiting(String id) {
    return new Request(new RequestId(id), LOCK, false, false, Optional.empty(), "main", "");
  }

  static Request withLeaseTime(String id, Duration leaseTime) {
    return new Request(new RequestId(id), LOCK, true, false, Optional.of(leaseTime), "main", "");
  }

  static long sequence(RequestAnswer answer) {
    return ((RequestAnswer.Granted) answer).grant().sequence();
  }
}
