package dev.holdfast.redis.redisson;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import dev.holdfast.HoldfastException;
import dev.holdfast.redis.flow.KeyRenewals;
import dev.holdfast.spi.HoldAnswer;
import dev.holdfast.spi.LatchAnswer;
import dev.holdfast.spi.LatchRequest;
import dev.holdfast.spi.PermitsAnswer;
import dev.holdfast.spi.PermitsChange;
import dev.holdfast.spi.ReleaseAnswer;
import dev.holdfast.spi.RenewAnswer;
import dev.holdfast.spi.Request;
import dev.holdfast.spi.RequestAnswer;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.spi.SessionListener;
import dev.holdfast.spi.SessionListener.Known;
import dev.holdfast.spi.SettleAnswer;
import dev.holdfast.spi.ShrinkAnswer;
import dev.holdfast.spi.StoreContext;
import dev.holdfast.spi.StoreSession;
import dev.holdfast.store.support.Futures;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * A native session whose grants also hold Redisson's hash.
 *
 * <p>A renewal succeeds only if it has extended the session and every hash, so no lease outlives
 * its hash. All state, including that of the claims, is confined to the event dispatcher; answers
 * and events pass through it in the order of their arrival.
 */
public final class RedissonSession implements StoreSession {

  private final StoreSession inner;
  private final SessionParts parts;
  private final KeyRenewals<Claim> renewals;

  private RedissonSession(StoreSession inner, SessionParts parts) {
    this.inner = inner;
    this.parts = parts;
    this.renewals =
        new KeyRenewals<>(
            parts.claims.values(), Claim::renew, parts.events, parts.context.time(), inner.ttl());
  }

  /** Opens a native session and wraps it. */
  public static CompletionStage<StoreSession> open(
      Hashes hashes,
      StoreContext context,
      SessionListener listener,
      Function<SessionListener, CompletionStage<StoreSession>> openNative) {
    SessionParts parts = new SessionParts(hashes, context, listener);
    return openNative
        .apply(new NativeEvents(parts))
        .thenApply(inner -> new RedissonSession(inner, parts));
  }

  @Override
  public String id() {
    return inner.id();
  }

  @Override
  public Duration ttl() {
    return inner.ttl();
  }

  @Override
  public CompletionStage<RenewAnswer> renew(List<Known> held) {
    return parts.call(
        () -> {
          parts.renewals++;
          // Hashes come second: an ended session extends none, and a revocation is reported as
          // such.
          return parts
              .resume(inner.renew(held))
              .thenCompose(
                  answer ->
                      answer == RenewAnswer.GONE
                          ? completedFuture(answer)
                          : renewals.renew().thenApply(renewed -> answer));
        });
  }

  @Override
  public Optional<HoldfastException> unavailable(String name) {
    return inner.unavailable(name);
  }

  @Override
  public CompletionStage<RequestAnswer> request(Request request) {
    if (request.resource().kind() != ResourceKind.LOCK || request.units() != Request.ALL) {
      return unsupported();
    }
    return parts.call(
        () ->
            parts
                .claims
                .computeIfAbsent(request.id(), id -> new Claim(parts, inner, request, renewals))
                .request(request.leaseTime()));
  }

  @Override
  public CompletionStage<ReleaseAnswer> release(ResourceId resource, RequestId id) {
    return parts.call(
        () -> {
          Claim claim = parts.claims.get(id);
          // A forced revocation releases the request of another client.
          return claim != null
              ? claim.release()
              : parts
                  .hashes
                  .release(resource.name(), id, 0)
                  .thenCompose(released -> inner.release(resource, id));
        });
  }

  @Override
  public CompletionStage<SettleAnswer> settle(
      ResourceId resource, RequestId id, Duration leaseTime) {
    return parts.call(
        () -> {
          Claim claim = parts.claims.get(id);
          return claim == null
              ? completedFuture(SettleAnswer.NOT_HOLDING)
              : claim.settle(leaseTime);
        });
  }

  @Override
  public CompletionStage<HoldAnswer> holdAtLeast(
      ResourceId resource, RequestId id, Duration minimum) {
    return inner
        .holdAtLeast(resource, id, minimum)
        .thenCompose(
            answer ->
                answer != HoldAnswer.STORED
                    ? completedFuture(answer)
                    : holdHashAtLeast(id, minimum)
                        .thenApply(held -> held ? answer : HoldAnswer.NOT_HOLDING));
  }

  private CompletionStage<Boolean> holdHashAtLeast(RequestId id, Duration minimum) {
    return parts.call(
        () -> {
          Claim claim = parts.claims.get(id);
          return claim == null ? completedFuture(false) : claim.holdHashAtLeast(minimum);
        });
  }

  @Override
  public CompletionStage<LatchAnswer> latch(LatchRequest request) {
    return unsupported();
  }

  @Override
  public CompletionStage<ShrinkAnswer> shrink(ResourceId resource, RequestId id, int units) {
    return unsupported();
  }

  @Override
  public CompletionStage<PermitsAnswer> changePermits(PermitsChange change) {
    return unsupported();
  }

  @Override
  public CompletionStage<Void> acknowledge(RequestId id) {
    return inner.acknowledge(id);
  }

  @Override
  public CompletionStage<Void> close() {
    return parts.call(
        () -> {
          parts.events.close();
          CompletionStage<Void> hashes = Futures.forEach(parts.claims.values(), Claim::close);
          parts.claims.clear();
          // Releases under way still need the session. A hash that cannot be released expires.
          return hashes.handle((released, failure) -> true).thenCompose(done -> inner.close());
        });
  }

  private <T> CompletionStage<T> unsupported() {
    return failedFuture(
        parts.hashes.errors().refused("layout=redisson supports only exclusive locks", "", null));
  }
}
