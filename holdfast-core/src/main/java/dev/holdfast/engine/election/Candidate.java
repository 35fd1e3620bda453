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
import dev.holdfast.store.support.Blocking;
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
 * A leader election candidate. It leads while it holds the fair lock of the election's name. It has
 * at most one campaign (an attempt to acquire that lock) and one term (the resulting lease).
 *
 * <p>Winning and cancelling both acquire the mutex, so whichever comes second sees the other and
 * releases the unwanted term. No external code is called while the mutex is held.
 */
public final class Candidate implements LeaderElection {

  private static final Duration INTERVAL_MIN = Duration.ofMillis(10);
  private static final Duration INTERVAL_MAX = Duration.ofSeconds(5);

  private final LeaseServices client;
  private final ResourceId resource;
  private final LockOptions options;
  private final ThreadOwnership ownership;

  private final ReentrantLock mutex = new ReentrantLock();
  // Guarded by mutex; null while no campaign is in progress.
  private @Nullable Campaign campaign;
  // Written under mutex, read without it. The latest term, until it is resigned or replaced.
  private volatile @Nullable LeaseHandle term;
  // Guarded by mutex.
  private boolean closed;
  private final Set<LeaderPoller> pollers = ConcurrentHashMap.newKeySet();

  public Candidate(LeaseServices client, ResourceId resource, LockOptions options) {
    this.client = client;
    this.resource = resource;
    boolean supportsFifo = client.context().store().keepsOrder();
    this.options = options.withFair(supportsFifo);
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
        .orElseThrow(() -> new IllegalStateException("An untimed wait timed out"));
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
      ownership.checkSelfDeadlock();
    }
    Campaign started = startCampaign(spec);
    try {
      return Blocking.get(started.elected());
    } catch (InterruptedException interrupt) {
      started.cancel();
      Rollback.awaitAttemptEnd(started.elected());
      throw interrupt;
    } catch (ExecutionException failed) {
      if (failed.getCause() instanceof HoldfastException failure) {
        throw Failures.forCaller(failure, resource);
      }
      throw new IllegalStateException("A campaign for '" + name() + "' failed", failed.getCause());
    }
  }

  @Override
  public CompletableFuture<Lease> campaignAsync() {
    ReentrantWaitException selfDeadlock = ownership.selfDeadlockFailure();
    if (selfDeadlock != null) {
      return CompletableFuture.failedFuture(selfDeadlock);
    }
    Campaign started = startCampaign(spec(Waits.MAX.toNanos()));
    CompletableFuture<Lease> elected =
        Futures.mapFailure(started.elected(), this::forCaller)
            .thenApply(Optional::orElseThrow)
            .toCompletableFuture();
    return CallbackFutures.of(elected, client, started::cancel);
  }

  private Throwable forCaller(Throwable cause) {
    return cause instanceof HoldfastException failure
        ? Failures.forCaller(failure, resource)
        : cause;
  }

  private Campaign startCampaign(AcquireSpec spec) {
    Campaign started = new Campaign(this, new PendingAcquisition(client, resource, spec));
    mutex.lock();
    try {
      checkOpen();
      LeaseHandle lastTerm = term;
      if (campaign != null || (lastTerm != null && !lastTerm.hasEnded())) {
        throw new IllegalStateException(
            "This candidate of '"
                + name()
                + (campaign != null ? "' is already campaigning" : "' has a term: resign first")
                + ". For a second candidate, call election() again.");
      }
      campaign = started;
    } finally {
      mutex.unlock();
    }
    started.start();
    return started;
  }

  private void checkOpen() {
    if (closed) {
      throw new IllegalStateException("This candidate of '" + name() + "' is closed");
    }
  }

  private AcquireSpec spec(long waitNanos) {
    return AcquireSpec.of(Request.ALL, waitNanos, client.nanos(), options, /* owned= */ false);
  }

  /**
   * Ends a campaign. Returns false if it won a term but was cancelled first, or the candidate is
   * closed; the caller must then release that term.
   */
  boolean endCampaign(Campaign endedCampaign, @Nullable LeaseHandle wonTerm) {
    mutex.lock();
    try {
      if (campaign == endedCampaign) {
        campaign = null;
      }
      if (wonTerm == null) {
        return true;
      }
      if (endedCampaign.isCancelled() || closed) {
        return false;
      }
      endedCampaign.setTerm(wonTerm);
      term = wonTerm;
      return true;
    } finally {
      mutex.unlock();
    }
  }

  /** Marks a campaign cancelled; returns its term if it had already won. */
  @Nullable LeaseHandle markCancelled(Campaign target) {
    mutex.lock();
    try {
      LeaseHandle wonTerm = target.markCancelled();
      if (wonTerm != null && term == wonTerm) {
        term = null;
      }
      return wonTerm;
    } finally {
      mutex.unlock();
    }
  }

  boolean isCancelled(Campaign target) {
    mutex.lock();
    try {
      return target.isCancelled();
    } finally {
      mutex.unlock();
    }
  }

  LeaseServices client() {
    return client;
  }

  // ---- term -----------------------------------------------------------------------------------

  @Override
  public boolean isLeader() {
    return term().isPresent();
  }

  @Override
  public Optional<Lease> term() {
    LeaseHandle current = term;
    return current != null && current.isHeld() ? Optional.of(current) : Optional.empty();
  }

  @Override
  public void resign() {
    LeaseHandle endedTerm;
    mutex.lock();
    try {
      endedTerm = term;
      term = null;
    } finally {
      mutex.unlock();
    }
    if (endedTerm != null) {
      endedTerm.close();
    }
  }

  // ---- leader queries -------------------------------------------------------------------------

  @Override
  public Optional<Leader> leader() {
    return LeaderPoller.findLeader(StoreQueries.anyHolder(client, resource));
  }

  @Override
  public Observation observe(LeaderListener listener) {
    Duration thirdOfTtl = client.sessionTtl().dividedBy(3);
    return observe(thirdOfTtl.compareTo(INTERVAL_MAX) < 0 ? thirdOfTtl : INTERVAL_MAX, listener);
  }

  @Override
  public Observation observe(Duration interval, LeaderListener listener) {
    Objects.requireNonNull(listener, "listener");
    if (Objects.requireNonNull(interval, "interval").compareTo(INTERVAL_MIN) < 0) {
      throw new IllegalArgumentException(
          "The polling interval must be at least 10 milliseconds: " + DurationText.of(interval));
    }
    Duration capped = interval.compareTo(Waits.MAX) > 0 ? Waits.MAX : interval;
    LeaderPoller poller = new LeaderPoller(client, resource, capped, listener, pollers::remove);
    mutex.lock();
    try {
      checkOpen();
      pollers.add(poller);
    } finally {
      mutex.unlock();
    }
    poller.start();
    return poller;
  }

  // ---- closing --------------------------------------------------------------------------------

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
    List.copyOf(pollers).forEach(LeaderPoller::close);
    if (running != null) {
      running.cancel();
    }
    resign();
  }

  @Override
  public String toString() {
    return "LeaderElection[" + name() + " in " + client.store() + "]";
  }
}
