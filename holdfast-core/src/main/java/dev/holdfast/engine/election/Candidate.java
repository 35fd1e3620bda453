package dev.holdfast.engine.election;

import dev.holdfast.HoldfastException;
import dev.holdfast.Leader;
import dev.holdfast.LeaderElection;
import dev.holdfast.LeaderListener;
import dev.holdfast.Lease;
import dev.holdfast.ReentrantWaitException;
import dev.holdfast.engine.lease.LeaseHandle;
import dev.holdfast.engine.lease.LeaseServices;
import dev.holdfast.engine.lease.PendingAcquisition;
import dev.holdfast.engine.lease.Rollback;
import dev.holdfast.engine.lock.ThreadOwnership;
import dev.holdfast.engine.queue.AcquireSpec;
import dev.holdfast.engine.queue.LockMode;
import dev.holdfast.engine.queue.LockOptions;
import dev.holdfast.engine.request.StoreQueries;
import dev.holdfast.engine.session.CallbackFutures;
import dev.holdfast.engine.session.Failures;
import dev.holdfast.engine.time.Waits;
import dev.holdfast.spi.DurationText;
import dev.holdfast.spi.Request;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.store.support.Futures;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * A leader election candidate: a fair lock handle with at most one campaign and one term.
 *
 * <p>Winning and cancelling both take the mutex, so one always sees the other and an unwanted term
 * is released. The mutex is never held while calling out.
 */
public final class Candidate implements LeaderElection {

  private static final Duration INTERVAL_MIN = Duration.ofMillis(10);
  private static final Duration INTERVAL_MAX = Duration.ofSeconds(5);

  private final LeaseServices client;
  private final ResourceId resource;
  private final LockOptions options;
  private final ThreadOwnership ownership;

  private final ReentrantLock mutex = new ReentrantLock();
  // Guarded by mutex; null while none is under way.
  private @Nullable Campaign campaign;
  // Written under mutex, read without it. The last term, until the next or its resignation.
  private volatile @Nullable LeaseHandle term;
  // Guarded by mutex.
  private boolean closed;
  private final Set<LeaderPoller> watches = ConcurrentHashMap.newKeySet();

  public Candidate(LeaseServices client, ResourceId resource, LockOptions options) {
    this.client = client;
    this.resource = resource;
    this.options = options.withFair(client.context().store().keepsOrder());
    this.ownership = new ThreadOwnership(client, resource, LockMode.WRITE);
  }

  @Override
  public String name() {
    return resource.name();
  }

  // ---- campaigns ---------------------------------------------------------------------------

  @Override
  public Lease campaign() throws InterruptedException {
    return await(Waits.MAX.toNanos())
        .orElseThrow(() -> new IllegalStateException("A wait without limit has ended"));
  }

  @Override
  public Optional<Lease> tryCampaign(Duration wait) throws InterruptedException {
    return await(Waits.checkedNanos(wait));
  }

  private Optional<Lease> await(long waitNanos) throws InterruptedException {
    if (Thread.interrupted()) {
      throw new InterruptedException("Interrupted before campaigning for '" + name() + "'");
    }
    AcquireSpec spec = spec(waitNanos);
    if (spec.mayWait()) {
      ownership.refuseWaitForSelf();
    }
    Campaign begun = begin(spec);
    try {
      return begun.elected().get();
    } catch (InterruptedException interrupt) {
      begun.giveUp();
      Rollback.awaitLocal(begun.elected());
      throw interrupt;
    } catch (ExecutionException failed) {
      if (failed.getCause() instanceof HoldfastException known) {
        throw Failures.forCaller(known, resource);
      }
      throw new IllegalStateException("A campaign for '" + name() + "' failed", failed.getCause());
    }
  }

  @Override
  public CompletableFuture<Lease> campaignAsync() {
    ReentrantWaitException refusal = ownership.waitForSelf();
    if (refusal != null) {
      return CompletableFuture.failedFuture(refusal);
    }
    Campaign begun = begin(spec(Waits.MAX.toNanos()));
    CompletableFuture<Lease> elected =
        Futures.mapFailure(begun.elected(), this::named)
            .thenApply(Optional::orElseThrow)
            .toCompletableFuture();
    return CallbackFutures.of(elected, client, begun::giveUp);
  }

  private Throwable named(Throwable cause) {
    return cause instanceof HoldfastException known ? Failures.forCaller(known, resource) : cause;
  }

  private Campaign begin(AcquireSpec spec) {
    Campaign begun = new Campaign(this, new PendingAcquisition(client, resource, spec));
    mutex.lock();
    try {
      refuseIfClosed();
      LeaseHandle last = term;
      if (campaign != null || (last != null && !last.over())) {
        throw new IllegalStateException(
            "This candidate of '"
                + name()
                + (campaign != null ? "' is already campaigning" : "' has a term: resign first")
                + ". For a second candidate, call election() again.");
      }
      campaign = begun;
    } finally {
      mutex.unlock();
    }
    begun.start();
    return begun;
  }

  private void refuseIfClosed() {
    if (closed) {
      throw new IllegalStateException("This candidate of '" + name() + "' is closed");
    }
  }

  private AcquireSpec spec(long waitNanos) {
    return AcquireSpec.of(Request.ALL, waitNanos, client.nanos(), options, false);
  }

  /** Ends a campaign; false if it was won after being cancelled. */
  boolean ended(Campaign over, @Nullable LeaseHandle won) {
    mutex.lock();
    try {
      if (campaign == over) {
        campaign = null;
      }
      if (won == null) {
        return true;
      }
      if (over.givenUp() || closed) {
        return false;
      }
      over.won(won);
      term = won;
      return true;
    } finally {
      mutex.unlock();
    }
  }

  /** Marks a campaign cancelled; returns its term if it had already won. */
  @Nullable LeaseHandle givenUp(Campaign unwanted) {
    mutex.lock();
    try {
      LeaseHandle won = unwanted.markGivenUp();
      if (won != null && term == won) {
        term = null;
      }
      return won;
    } finally {
      mutex.unlock();
    }
  }

  boolean hasGivenUp(Campaign asked) {
    mutex.lock();
    try {
      return asked.givenUp();
    } finally {
      mutex.unlock();
    }
  }

  LeaseServices client() {
    return client;
  }

  // ---- the term ----------------------------------------------------------------------------

  @Override
  public boolean isLeader() {
    return term().isPresent();
  }

  @Override
  public Optional<Lease> term() {
    LeaseHandle present = term;
    return present != null && present.isHeld() ? Optional.of(present) : Optional.empty();
  }

  @Override
  public void resign() {
    LeaseHandle ended;
    mutex.lock();
    try {
      ended = term;
      term = null;
    } finally {
      mutex.unlock();
    }
    if (ended != null) {
      ended.close();
    }
  }

  // ---- who leads ---------------------------------------------------------------------------

  @Override
  public Optional<Leader> leader() {
    return LeaderPoller.leader(StoreQueries.anyHolder(client, resource));
  }

  @Override
  public Observation observe(LeaderListener listener) {
    Duration third = client.sessionTtl().dividedBy(3);
    return observe(third.compareTo(INTERVAL_MAX) < 0 ? third : INTERVAL_MAX, listener);
  }

  @Override
  public Observation observe(Duration interval, LeaderListener listener) {
    Objects.requireNonNull(listener, "listener");
    if (Objects.requireNonNull(interval, "interval").compareTo(INTERVAL_MIN) < 0) {
      throw new IllegalArgumentException(
          "The polling interval must be at least 10 milliseconds: " + DurationText.of(interval));
    }
    Duration bounded = interval.compareTo(Waits.MAX) > 0 ? Waits.MAX : interval;
    LeaderPoller watch = new LeaderPoller(client, resource, bounded, listener, watches::remove);
    mutex.lock();
    try {
      refuseIfClosed();
      watches.add(watch);
    } finally {
      mutex.unlock();
    }
    watch.start();
    return watch;
  }

  // ---- the end -----------------------------------------------------------------------------

  @Override
  public void close() {
    Campaign running;
    mutex.lock();
    try {
      closed = true;
      running = campaign;
    } finally {
      mutex.unlock();
    }
    List.copyOf(watches).forEach(LeaderPoller::close);
    if (running != null) {
      running.giveUp();
    }
    resign();
  }

  @Override
  public String toString() {
    return "LeaderElection[" + name() + " in " + client.store() + "]";
  }
}
