package dev.holdfast.tck.session;

import dev.holdfast.LockView;
import dev.holdfast.memory.model.ClientInfo;
import dev.holdfast.memory.model.LockSpace;
import dev.holdfast.memory.model.Moment;
import dev.holdfast.memory.model.SessionNotifier;
import dev.holdfast.spi.Grant;
import dev.holdfast.spi.LatchAnswer;
import dev.holdfast.spi.LatchEnd;
import dev.holdfast.spi.LatchRequest;
import dev.holdfast.spi.Permits;
import dev.holdfast.spi.PermitsAnswer;
import dev.holdfast.spi.PermitsChange;
import dev.holdfast.spi.ReleaseAnswer;
import dev.holdfast.spi.RenewAnswer;
import dev.holdfast.spi.Request;
import dev.holdfast.spi.RequestAnswer;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.Revocation;
import dev.holdfast.spi.SettleAnswer;
import dev.holdfast.spi.ShrinkAnswer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The reference implementation that tests compare a real store with. It runs the in-memory store's
 * {@link LockSpace} with a stopped clock, so that nothing expires, and records the notifications
 * for each session.
 */
final class ReferenceModel implements SessionNotifier {

  private static final Moment NOW = new Moment(0, 1_700_000_000_000L);

  private final LockSpace lockSpace = new LockSpace(this);
  private final Map<String, List<String>> grants = new HashMap<>();
  private final Map<String, List<String>> refusals = new HashMap<>();
  private final Map<String, List<String>> latchEnds = new HashMap<>();
  private final ResourceId resource;

  ReferenceModel(ResourceId resource) {
    this.resource = resource;
  }

  @Override
  public void grant(String session, RequestId id, ResourceId granted, Grant grant) {
    grants(session).add(id.value());
  }

  @Override
  public void contended(String session, RequestId id) {
    // Not compared: a store may repeat this notification any number of times.
  }

  @Override
  public void retryNeeded(String session, RequestId id) {
    refusals(session).add(id.value());
  }

  @Override
  public void latchEnded(String session, RequestId id, long round, LatchEnd end) {
    latchEnds(session).add(id + " " + end);
  }

  /** The latch notifications sent to a session, in order. */
  List<String> latchEnds(String session) {
    return latchEnds.computeIfAbsent(session, id -> new ArrayList<>());
  }

  @Override
  public void revoked(String session, Revocation revocation) {
    // Not compared: a store may repeat this notification any number of times.
  }

  /** The request ids in the grant notifications sent to a session, in order. */
  List<String> grants(String session) {
    return grants.computeIfAbsent(session, id -> new ArrayList<>());
  }

  /** The request ids in the refusal notifications sent to a session. */
  List<String> refusals(String session) {
    return refusals.computeIfAbsent(session, id -> new ArrayList<>());
  }

  void open(String session, Duration ttl) {
    lockSpace.open(NOW, session, ttl, new ClientInfo(session, "", 0));
  }

  RequestAnswer request(String session, Request request) {
    return lockSpace.request(NOW, session, 0, request);
  }

  ReleaseAnswer release(String session, RequestId id) {
    return lockSpace.release(NOW, session, 0, resource, id);
  }

  LatchAnswer latch(String session, LatchRequest request) {
    return lockSpace.latch(NOW, session, 0, request);
  }

  SettleAnswer startLeaseTime(String session, RequestId id, Duration leaseTime) {
    return lockSpace.startLeaseTime(NOW, session, resource, id, leaseTime);
  }

  ShrinkAnswer shrink(String session, RequestId id, int units) {
    return lockSpace.shrink(NOW, session, 0, resource, id, units);
  }

  PermitsAnswer changePermits(String session, PermitsChange change) {
    return lockSpace.changePermits(NOW, session, 0, change);
  }

  Optional<Permits> permits() {
    return lockSpace.permits(NOW, resource);
  }

  RenewAnswer renew(String session) {
    return lockSpace.renew(NOW, session);
  }

  void end(String session) {
    lockSpace.close(NOW, session);
  }

  LockView inspect() {
    return lockSpace.inspect(NOW, resource);
  }
}
