package dev.holdfast.engine.queue;

import dev.holdfast.LossReason;
import dev.holdfast.engine.session.SessionMember;
import dev.holdfast.spi.Grant;
import dev.holdfast.spi.Request;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.Revocation;
import dev.holdfast.spi.SessionListener.Known;
import dev.holdfast.store.support.ReclaimingListener.HeldGrant;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Registers a {@link StoreRequest} with its session as a {@link SessionMember}, and handles the
 * session's events under the queue's mutex. Some events are broadcast to all of the session's
 * requests. Their handlers first check the request's state without the mutex, so that they cost
 * only one volatile read per held lock.
 */
record RequestMember(StoreRequest request) implements SessionMember {

  private LocalQueue queue() {
    return request.queue();
  }

  @Override
  public RequestId id() {
    return request.id();
  }

  @Override
  public ResourceId resource() {
    return request.resource();
  }

  @Override
  public void onGrant(Grant grant) {
    queue().transition(effects -> request.onGrantPushed(grant, effects));
  }

  @Override
  public void onContended() {
    queue().transition(request::onContended);
  }

  @Override
  public void onSuspect() {
    if (request.spec().options().isCacheable()) {
      queue().transition(request::releaseIfCached);
    }
  }

  @Override
  public void onRevoked(Revocation revocation, Runnable acknowledge) {
    queue()
        .transition(effects ->
            request.releaseState().revocations().revoke(revocation, acknowledge, effects));
  }

  @Override
  public void onDisconnected() {
    if (request.state() != RequestState.DONE) {
      queue()
          .transition(effects -> {
            // A notification about other waiters may be lost from now on.
            request.budget().onPossibleContention(queue().client().nanos());
            request.releaseIfCached(effects);
            queue().outage().begin(queue().client().nanos());
          });
    }
  }

  @Override
  public void onReconnected(Phase phase, boolean processChanged) {
    RequestState state = request.state();
    boolean resend = state.isWaiting() || state == RequestState.SHRINKING;
    boolean retryInThisPhase = phase == Phase.RELEASES ? state == RequestState.RELEASING : resend;
    if (retryInThisPhase) {
      queue()
          .transition(effects -> {
            if (processChanged && !request.firstResponsePending()) {
              request.releaseState().onServerProcessChanged();
            }
            request.advance(effects);
          });
    } else if (phase == Phase.RELEASES && state.isGranted()) {
      queue()
          .transition(effects -> {
            queue().outage().reset();
            if (processChanged) {
              LeaseExtension.repeat(request, effects);
            }
          });
    }
  }

  @Override
  public void onStillDisconnected() {
    if (request.state().isWaiting()) {
      queue().transition(effects -> request.modeState().onStillDisconnected(request, effects));
    }
  }

  @Override
  public void onConnectionRefused() {
    if (request.state().isWaiting()) {
      queue()
          .transition(effects -> {
            if (request.failing() && !request.firstResponsePending()) {
              request.modeState().failUnlessRepeated(request, effects);
            }
          });
    }
  }

  @Override
  public void onConfirmed() {
    if (request.state() == RequestState.AWAITING_RENEWAL) {
      queue().transition(request::onSessionConfirmed);
    }
  }

  @Override
  public void onMissing(DetectedBy source) {
    switch (source) {
      case RECONNECT -> queue().transition(request::onMissingInStore);
      case CHECK -> queue().transition(request::loseAndRelease);
    }
  }

  @Override
  public boolean holdsExclusively() {
    // Read the state first, because the units are written before the state.
    return request.state() == RequestState.GRANTED && request.units() == Request.ALL;
  }

  @Override
  public void onSessionLost(LossReason reason) {
    queue().transition(effects -> request.onLost(reason, effects));
  }

  @Override
  public void poll() {
    queue().transition(request::advance);
  }

  @Override
  public Optional<Known> trackedRequest() {
    return queue().read(this::snapshot);
  }

  @Override
  public @Nullable HeldGrant heldGrant() {
    return queue().read(this::validGrant).orElse(null);
  }

  private Optional<HeldGrant> validGrant() {
    long nowNanos = queue().client().nanos();
    if (!request.state().isGranted() || request.remainingNanos(nowNanos) <= 0) {
      return Optional.empty();
    }
    Optional<Duration> leaseTime = Optional.empty();
    // A lease with a lease time never shares its grant.
    for (EngineLease lease : request.modeState().leasesOf(request)) {
      leaseTime = lease.remainingLeaseTime(nowNanos);
      if (lease.hasLeaseTime() && leaseTime.isEmpty()) {
        return Optional.empty();
      }
    }
    Request asked = request.spec().toRequest(id(), resource(), leaseTime);
    return Optional.of(new HeldGrant(asked, request.grantSequence(), request.units()));
  }

  @Override
  public void onReclaimed() {
    queue()
        .transition(effects -> {
          for (EngineLease lease : request.modeState().leasesOf(request)) {
            effects.add(() -> LeaseWarnings.reclaimed(lease));
          }
          request.releaseState().repeatMinimumHold(effects);
        });
  }

  @Override
  public boolean isReleasing() {
    return request.state() == RequestState.RELEASING && request.sent();
  }

  /** Describes the request for the store to verify; empty if it is unsent or has ended. */
  private Optional<Known> snapshot() {
    RequestState state = request.state();
    return state.isActive() && request.sent()
        ? Optional.of(new Known(id(), resource(), state.isGranted(), request.unitsKept()))
        : Optional.empty();
  }
}
