package dev.holdfast.engine.session;

import dev.holdfast.LossReason;
import dev.holdfast.spi.Grant;
import dev.holdfast.spi.LatchEnd;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.spi.Revocation;
import dev.holdfast.spi.SessionListener.Known;
import java.util.Optional;

/**
 * A stub {@link SessionMember} (the receiver of a session's events for one request) that fails on
 * every event that a test does not override.
 */
class StubMember implements SessionMember {

  private final String name;

  StubMember(String name) {
    this.name = name;
  }

  @Override
  public RequestId id() {
    return new RequestId(name);
  }

  @Override
  public ResourceId resource() {
    return new ResourceId(ResourceKind.LOCK, name);
  }

  @Override
  public void poll() {
    throw new AssertionError();
  }

  @Override
  public void onGrant(Grant grant) {
    throw new AssertionError();
  }

  @Override
  public void onContended() {
    throw new AssertionError();
  }

  @Override
  public void onRevoked(Revocation revocation, Runnable acknowledge) {
    throw new AssertionError();
  }

  @Override
  public void onStillDisconnected() {
    throw new AssertionError();
  }

  @Override
  public void onLatchEnded(long round, LatchEnd end) {
    throw new AssertionError();
  }

  @Override
  public void onDisconnected() {
    throw new AssertionError();
  }

  @Override
  public void onReconnected(Phase phase, boolean processChanged) {
    throw new AssertionError();
  }

  @Override
  public void onConfirmed() {
    throw new AssertionError();
  }

  @Override
  public void onMissing(DetectedBy source) {
    throw new AssertionError();
  }

  @Override
  public boolean holdsExclusively() {
    throw new AssertionError();
  }

  @Override
  public void onSessionLost(LossReason reason) {
    throw new AssertionError();
  }

  @Override
  public Optional<Known> trackedRequest() {
    throw new AssertionError();
  }
}
