package dev.holdfast.redis.session;

import dev.holdfast.spi.RequestId;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** The lease times that the server confirmed in a session's last recovery. Thread-safe. */
public final class RestoredLeaseTimes {

  private final Map<RequestId, Long> endNanos = new ConcurrentHashMap<>();

  public void add(RequestId id, long sentNanos, Duration leaseTime) {
    endNanos.put(id, sentNanos + leaseTime.toNanos());
  }

  public void clear() {
    endNanos.clear();
  }

  /** Allows for the call's delay in the client, with half of the lease time's 1% clock margin. */
  boolean covers(RequestId id, long nowNanos, Duration leaseTime) {
    Long end = endNanos.get(id);
    return end != null && end - nowNanos >= leaseTime.toNanos() - leaseTime.toNanos() / 200;
  }
}
