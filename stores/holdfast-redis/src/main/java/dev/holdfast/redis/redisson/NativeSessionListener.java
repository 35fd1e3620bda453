package dev.holdfast.redis.redisson;

import dev.holdfast.spi.Grant;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.store.support.ForwardingSessionListener;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * Forwards the events of the native session, the session in Holdfast's own key layout that a {@link
 * RedissonSession} wraps. The native session does not know that each lock also needs Redisson's
 * lock hash, so grants and reconnects get special handling. Runs on the event dispatcher, a serial
 * executor.
 */
final class NativeSessionListener extends ForwardingSessionListener {

  private final RedissonSessionState state;
  private final long staleTimestampNanos;

  NativeSessionListener(RedissonSessionState state) {
    super(state.events);
    this.state = state;
    this.staleTimestampNanos = state.context.time().nanos() - TimeUnit.DAYS.toNanos(1);
  }

  /**
   * Grants for unknown requests are outdated and ignored, because a request is removed only after
   * its native request has ended.
   */
  @Override
  public void onGrant(RequestId id, ResourceId resource, Grant grant) {
    state.events.execute(() -> {
      RedissonRequest request = state.requests.get(id);
      if (request != null) {
        request.retryOrVerify();
      }
    });
  }

  @Override
  public void onDetached() {
    state.events.forward(listener -> {
      state.disconnectCount++;
      listener.onDetached();
    });
  }

  /**
   * A reconnect does not extend the hashes, so it is reported with an old timestamp that does not
   * count as a renewal. The engine (the store-independent part of the client) then renews the
   * session.
   */
  @Override
  public void onAttached(long sentNanos, boolean processChanged, Set<RequestId> missing) {
    state.events.forward(listener -> {
      listener.onAttached(staleTimestampNanos, processChanged, missing);
      // The engine drops missing requests without releasing them, so release their hashes here.
      missing.stream()
          .map(state.requests::remove)
          .filter(Objects::nonNull)
          .forEach(RedissonRequest::abandon);
    });
  }
}
