package dev.holdfast.redis.redisson;

import dev.holdfast.spi.Grant;
import dev.holdfast.spi.LatchEnd;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.Revocation;
import dev.holdfast.spi.SessionListener;
import dev.holdfast.spi.SessionListener.Known;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** Brings the native session's events onto the serial, and withholds what ignores the hashes. */
final class NativeEvents implements SessionListener {

  private final SessionParts parts;
  private final Supplier<List<Known>> known;
  private final long beforeOpeningNanos;

  NativeEvents(SessionParts parts, Supplier<List<Known>> known) {
    this.parts = parts;
    this.known = known;
    this.beforeOpeningNanos = parts.context.time().nanos() - TimeUnit.DAYS.toNanos(1);
  }

  /** A claim is removed only once its native request is gone, so other grants are outdated. */
  @Override
  public void onGrant(RequestId id, ResourceId resource, Grant grant) {
    parts.serial.run(
        () -> {
          Claim claim = parts.claims.get(id);
          if (claim != null) {
            claim.wake();
          }
        });
  }

  @Override
  public void onDetached() {
    forward(
        engine -> {
          parts.disconnects++;
          engine.onDetached();
        });
  }

  /** A reconnect extends no hash, so it must not count as a renewal. The engine then sends one. */
  @Override
  public void onAttached(long sentNanos, boolean processChanged, Set<RequestId> missing) {
    forward(
        engine -> {
          engine.onAttached(beforeOpeningNanos, processChanged, missing);
          // The engine forgets these without releasing them.
          missing.stream().map(parts.claims::remove).filter(Objects::nonNull).forEach(Claim::close);
        });
  }

  @Override
  public void onGone() {
    forward(
        engine -> {
          parts.ended = true;
          engine.onGone();
        });
  }

  @Override
  public List<Known> known() {
    return known.get();
  }

  @Override
  public void onOthersWait(RequestId id) {
    forward(engine -> engine.onOthersWait(id));
  }

  @Override
  public void onRefused(RequestId id) {
    forward(engine -> engine.onRefused(id));
  }

  @Override
  public void onMissing(Set<RequestId> missing) {
    forward(engine -> engine.onMissing(missing));
  }

  @Override
  public void onRevoked(Revocation revocation) {
    forward(engine -> engine.onRevoked(revocation));
  }

  @Override
  public void onLatchEnded(RequestId id, long round, LatchEnd end) {
    forward(engine -> engine.onLatchEnded(id, round, end));
  }

  private void forward(Consumer<SessionListener> event) {
    parts.serial.run(() -> parts.emit(event));
  }
}
