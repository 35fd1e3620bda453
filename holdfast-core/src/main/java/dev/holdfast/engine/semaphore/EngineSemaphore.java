package dev.holdfast.engine.semaphore;

import dev.holdfast.DistributedSemaphore;
import dev.holdfast.LockClient;
import dev.holdfast.LockView;
import dev.holdfast.Permits;
import dev.holdfast.engine.lease.AcquireFailures;
import dev.holdfast.engine.lease.AsyncAcquisition;
import dev.holdfast.engine.lease.BlockingAcquisition;
import dev.holdfast.engine.lease.LeaseServices;
import dev.holdfast.engine.queue.AcquireSpec;
import dev.holdfast.engine.queue.LockOptions;
import dev.holdfast.engine.queue.Waiter;
import dev.holdfast.engine.request.StoreQueries;
import dev.holdfast.engine.time.Waits;
import dev.holdfast.spi.ClientHandle;
import dev.holdfast.spi.PermitsChange.Action;
import dev.holdfast.spi.Request;
import dev.holdfast.spi.ResourceId;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** The engine's {@link DistributedSemaphore}. Immutable: setting an option returns a copy. */
public final class EngineSemaphore implements DistributedSemaphore, ClientHandle {

  private static final long NO_WAIT = 0;

  private final LeaseServices client;
  private final ResourceId resource;
  private final LockOptions options;
  private final PermitsUpdater updater;

  public EngineSemaphore(LeaseServices client, ResourceId resource, LockOptions options) {
    this.client = client;
    this.resource = resource;
    this.options = options;
    this.updater = new PermitsUpdater(client, resource);
  }

  @Override
  public String name() {
    return resource.name();
  }

  @Override
  public LockClient owner() {
    return client.asLockClient();
  }

  @Override
  public Duration defaultWait() {
    return client.defaultWait();
  }

  @Override
  public DistributedSemaphore leaseTime(Duration leaseTime) {
    Optional<Duration> fixedLeaseTime = Optional.of(Objects.requireNonNull(leaseTime, "leaseTime"));
    return with(options.withLeaseTime(fixedLeaseTime));
  }

  @Override
  public DistributedSemaphore note(String note) {
    return with(options.withNote(note));
  }

  private DistributedSemaphore with(LockOptions changed) {
    return new EngineSemaphore(client, resource, changed);
  }

  // ---- total permits --------------------------------------------------------------------------

  @Override
  public boolean trySetPermits(int permits) {
    if (permits < 0) {
      throw new IllegalArgumentException("A semaphore can't have " + permits + " permits");
    }
    return updater.change(Action.SET, permits);
  }

  @Override
  public int addPermits(int permits) {
    return updater.add(permits);
  }

  @Override
  public boolean delete() {
    return updater.change(Action.DELETE, 0);
  }

  @Override
  public int availablePermits() {
    return StoreQueries.permits(client, resource).orElseThrow(updater::notSetFailure).available();
  }

  @Override
  public LockView inspect() {
    return StoreQueries.inspect(client, resource);
  }

  // ---- acquiring ---------------------------------------------------------------------------

  @Override
  public Permits acquire() throws InterruptedException {
    return acquire(1);
  }

  @Override
  public Permits acquire(int permits) throws InterruptedException {
    return acquire(permits, client.defaultWait());
  }

  @Override
  public Permits acquire(int permits, Duration wait) throws InterruptedException {
    AcquireSpec spec = spec(checkPermits(permits), Waits.checkedNanos(wait));
    Optional<Permits> acquired =
        toPermits(new BlockingAcquisition(client, resource, spec).await(true));
    if (acquired.isEmpty()) {
      throw AcquireFailures.failure(client, resource, spec);
    }
    return acquired.get();
  }

  @Override
  public Optional<Permits> tryAcquire() {
    return tryAcquire(1);
  }

  @Override
  public Optional<Permits> tryAcquire(int permits) {
    return tryAcquireNow(checkPermits(permits));
  }

  @Override
  public Optional<Permits> drainPermits() {
    return tryAcquireNow(Request.WHAT_IS_FREE);
  }

  private Optional<Permits> tryAcquireNow(int units) {
    try {
      return toPermits(
          new BlockingAcquisition(client, resource, spec(units, NO_WAIT)).await(false));
    } catch (InterruptedException impossible) {
      throw new IllegalStateException("An uninterruptible attempt was interrupted", impossible);
    }
  }

  @Override
  public Optional<Permits> tryAcquire(int permits, Duration wait) throws InterruptedException {
    AcquireSpec spec = spec(checkPermits(permits), Waits.checkedNanos(wait));
    return toPermits(new BlockingAcquisition(client, resource, spec).await(true));
  }

  private Optional<Permits> toPermits(Waiter waiter) {
    return waiter.state() == Waiter.State.GRANTED
        ? Optional.of(new PermitsHandle(client, waiter.lease()))
        : Optional.empty();
  }

  @Override
  public CompletableFuture<Permits> acquireAsync() {
    return acquireAsync(1);
  }

  @Override
  public CompletableFuture<Permits> acquireAsync(int permits) {
    return acquireAsync(permits, client.defaultWait());
  }

  @Override
  public CompletableFuture<Permits> acquireAsync(int permits, Duration wait) {
    AcquireSpec spec = spec(checkPermits(permits), Waits.checkedNanos(wait));
    return new AsyncAcquisition<Permits>(
            client, resource, spec, lease -> new PermitsHandle(client, lease))
        .start();
  }

  private static int checkPermits(int permits) {
    if (permits < 1) {
      throw new IllegalArgumentException("At least one permit must be requested, not " + permits);
    }
    return permits;
  }

  private AcquireSpec spec(int units, long waitNanos) {
    return AcquireSpec.of(units, waitNanos, client.nanos(), options, false);
  }

  @Override
  public String toString() {
    return "DistributedSemaphore[" + name() + " in " + client.store() + "]";
  }
}
