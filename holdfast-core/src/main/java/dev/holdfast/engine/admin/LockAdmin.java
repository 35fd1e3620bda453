package dev.holdfast.engine.admin;

import dev.holdfast.HoldfastException;
import dev.holdfast.LockSummary;
import dev.holdfast.LockView;
import dev.holdfast.RevokeMode;
import dev.holdfast.RevokeOutcome;
import dev.holdfast.StoreUnavailableException;
import dev.holdfast.engine.activity.ActivityViews;
import dev.holdfast.engine.queue.GrantCache;
import dev.holdfast.engine.request.RetryingQuery;
import dev.holdfast.engine.request.StoreQueries;
import dev.holdfast.engine.session.Failures;
import dev.holdfast.engine.session.RetryPolicy.Limit;
import dev.holdfast.engine.session.SessionServices;
import dev.holdfast.spi.NamePattern;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.spi.Token;
import dev.holdfast.store.support.Blocking;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Spliterator;
import java.util.Spliterators;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;

/** Administrative operations on any client's locks. Blocks the caller. */
public final class LockAdmin {

  private static final Logger LOGGER = System.getLogger(LockAdmin.class.getName());

  private final SessionServices client;

  public LockAdmin(SessionServices client) {
    this.client = client;
  }

  private boolean supportsSemaphoresAndLatches() {
    return client.context().store().sharesUnits();
  }

  private List<ResourceKind> kinds() {
    return supportsSemaphoresAndLatches()
        ? List.of(ResourceKind.values())
        : List.of(ResourceKind.LOCK);
  }

  private List<ResourceKind> kindsWithHolders() {
    return supportsSemaphoresAndLatches()
        ? List.of(ResourceKind.LOCK, ResourceKind.SEMAPHORE)
        : List.of(ResourceKind.LOCK);
  }

  public List<LockView> inspect(String name) {
    List<LockView> views = new ArrayList<>();
    for (ResourceKind kind : kinds()) {
      LockView view = StoreQueries.inspect(client, new ResourceId(kind, name));
      if (view.inUse()) {
        views.add(new ActivityViews(client).correct(view));
      }
    }
    return views;
  }

  public Stream<LockSummary> list(String pattern) {
    client.checkOpen();
    Iterator<LockSummary> listing = new LockIterator(client, NamePattern.of(pattern));
    int characteristics = Spliterator.NONNULL | Spliterator.IMMUTABLE;
    return StreamSupport.stream(
            Spliterators.spliteratorUnknownSize(listing, characteristics), false)
        .map(new ActivityViews(client)::correct);
  }

  public long highestToken() {
    client.checkOpen();
    long sequence = await(client.context().store()::highestSequence);
    return Token.of(Math.max(1, sequence), Token.HANDOFFS_MAX);
  }

  public void raiseTokens(long above, GrantCache ownGrants) {
    long highest = Token.of(Token.FLOOR_MAX, Token.HANDOFFS_MAX);
    if (above <= 0 || above > highest) {
      throw new IllegalArgumentException(
          "Tokens can be raised above a number from 1 to %d, not %d".formatted(highest, above));
    }
    client.checkOpen();
    var _ =
        await(() ->
            client.context().store().raiseSequences(Token.sequence(above)).thenApply(done -> 0));
    ownGrants.onRaised(Token.sequence(above));
    client
        .tokenClock()
        .warning(above)
        .ifPresent(text -> LOGGER.log(Level.WARNING, "The tokens were raised: {0}", text));
    new CacheRecall(client, above).run();
  }

  private <T> T await(Supplier<CompletionStage<T>> call) {
    return StoreQueries.await(
        client,
        RetryingQuery.run(client, Limit.ONLY_ON_NEW_CONNECTION, call),
        Duration.ofNanos(client.retryPolicy().responseWindowNanos()));
  }

  /**
   * Revokes the lease with the fencing token. Tries the lock and then the semaphore of that name.
   * At most one matches, because a token contains its grant's sequence number, which is unique
   * within a shard.
   */
  public RevokeOutcome revoke(String name, long token, RevokeMode mode, long waitNanos)
      throws InterruptedException {
    if (token <= 0) {
      throw new IllegalArgumentException("A fencing token is positive, not " + token);
    }
    client.checkOpen(new ResourceId(ResourceKind.LOCK, name));
    if (Thread.interrupted()) {
      throw new InterruptedException("Interrupted before revoking '" + name + "'");
    }
    RevokeOutcome outcome = RevokeOutcome.NOT_HELD;
    for (ResourceKind kind : kindsWithHolders()) {
      if (outcome == RevokeOutcome.NOT_HELD) {
        outcome = revoke(new ResourceId(kind, name), token, mode, waitNanos);
      }
    }
    return outcome;
  }

  private RevokeOutcome revoke(ResourceId resource, long token, RevokeMode mode, long waitNanos)
      throws InterruptedException {
    CompletableFuture<RevokeOutcome> revocation =
        new RevokeOperation(client, resource, token, mode, waitNanos).start();
    // A safety limit, in case the store never responds.
    long limitNanos = waitNanos + client.retryPolicy().responseWindowNanos();
    try {
      return Blocking.get(revocation, limitNanos, TimeUnit.NANOSECONDS);
    } catch (TimeoutException timeout) {
      throw new StoreUnavailableException(
          "The store "
              + client.store()
              + " did not confirm the revocation of '"
              + resource.name()
              + "'",
          resource.name(),
          client.store(),
          null);
    } catch (ExecutionException failed) {
      HoldfastException failure = Failures.of(failed, client.store());
      throw Failures.forCaller(failure, resource);
    } finally {
      revocation.cancel(false);
    }
  }
}
