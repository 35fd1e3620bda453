package dev.holdfast.verification.chaos.worker;

import dev.holdfast.ClientClosedException;
import dev.holdfast.DistributedLock;
import dev.holdfast.LockClient;
import dev.holdfast.LockNotAcquiredException;
import dev.holdfast.PermitsNotSetException;
import dev.holdfast.StoreRefusedException;
import dev.holdfast.StoreUnavailableException;
import dev.holdfast.testing.history.HistoryEvent.Outcome;
import dev.holdfast.testing.history.Primitive;
import dev.holdfast.testing.history.RequestSpec;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CancellationException;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * One thread of a chaos worker. It acquires random primitives with random API methods until the run
 * ends or the client shuts down. Some runs have a planted (deliberate) bug, which the run's checks
 * must detect.
 */
final class WorkerThread implements Runnable {

  /** The lease time with a bug that ignores lease loss. It is shorter than the work. */
  private static final Duration IGNORED_EXPIRY_LEASE_TIME = Duration.ofMillis(30);

  private static final long BACKOFF_NANOS = TimeUnit.MILLISECONDS.toNanos(20);
  private static final int MULTI_LOCK_SIZE_MAX = 3;

  private final Worker worker;
  private final WorkerOptions options;
  private final LockClient client;
  private final GuardedCounter counter;
  private final Random random;
  private final List<String> names;
  private boolean shutDown;

  WorkerThread(Worker worker, GuardedCounter counter, long seed) {
    this.worker = worker;
    this.options = worker.options();
    this.client = worker.client();
    this.counter = counter;
    this.random = new Random(seed);
    this.names = WorkerOptions.lockNames(options.lockCount());
  }

  @Override
  public void run() {
    while (!worker.isStopping() && !shutDown) {
      boolean shouldInterrupt = random.nextInt(6) == 0;
      @Nullable ScheduledFuture<?> interrupt =
          shouldInterrupt ? worker.interrupter().interruptAfter(random.nextInt(50_000)) : null;
      try {
        LoggedRequest request = randomRequest();
        while (runCycle(request) && shouldReacquire()) {
          request = new LoggedRequest(worker.log(), request.spec(), request.names());
        }
      } finally {
        if (interrupt != null) {
          Interrupter.cancel(interrupt);
        }
      }
      worker.waitAtIdleBreakpoint();
      LockSupport.parkNanos(random.nextLong(2 * options.meanIdleTime().toNanos()));
    }
  }

  /**
   * Reacquiring immediately exercises asynchronous release and lock caching: the previous release
   * is still in flight, or the grant is still cached.
   */
  private boolean shouldReacquire() {
    return options.reacquiresImmediately() && !worker.isStopping() && random.nextBoolean();
  }

  /** Acquires, works and releases. Returns false if nothing was acquired. */
  private boolean runCycle(LoggedRequest request) {
    List<String> locks =
        request.spec().primitive() == Primitive.SEMAPHORE ? List.of() : request.names();
    Map<String, Long> cacheCandidates = worker.cacheHitDetector().begin(locks);
    try {
      HeldLease held = acquire(request).orElse(null);
      if (held == null) {
        return false;
      }
      if (worker.cacheHitDetector().onGranted(held, cacheCandidates)) {
        worker.stats().count(WorkerStats.CACHE_HITS);
      }
      new CriticalSection(worker, counter, random, request, held).run();
      return true;
    } finally {
      worker.cacheHitDetector().end(locks);
    }
  }

  private LoggedRequest randomRequest() {
    Primitive primitive = options.primitives().get(random.nextInt(options.primitives().size()));
    if (primitive == Primitive.SEMAPHORE) {
      RequestSpec spec = new RequestSpec(primitive, 1 + random.nextInt(2), WorkerOptions.PERMITS);
      return new LoggedRequest(worker.log(), spec, List.of(WorkerOptions.SEMAPHORE));
    }
    int lockCount =
        primitive == Primitive.MULTI_LOCK
            ? random.nextInt(2, Math.min(MULTI_LOCK_SIZE_MAX, names.size()) + 1)
            : 1;
    List<String> chosen =
        random.ints(0, names.size()).distinct().limit(lockCount).mapToObj(names::get).toList();
    return new LoggedRequest(worker.log(), RequestSpec.of(primitive), chosen);
  }

  private Optional<HeldLease> acquire(LoggedRequest request) {
    Outcome outcome = Outcome.TIMED_OUT;
    try {
      Optional<HeldLease> held = tryAcquire(request);
      if (held.isPresent()) {
        return held;
      }
    } catch (InterruptedException e) {
      outcome = Outcome.INTERRUPTED;
    } catch (RuntimeException | Error e) {
      outcome = outcomeOf(e);
    }
    request.logFailure(outcome);
    shutDown = outcome == Outcome.SHUT_DOWN;
    if (outcome == Outcome.UNREACHABLE || outcome == Outcome.TOO_FEW_REPLICAS) {
      LockSupport.parkNanos(BACKOFF_NANOS);
    }
    if (outcome == Outcome.PERMITS_NOT_SET) {
      restorePermits();
    }
    return Optional.empty();
  }

  private void restorePermits() {
    try {
      client.semaphore(WorkerOptions.SEMAPHORE).trySetPermits(WorkerOptions.PERMITS);
    } catch (RuntimeException e) {
      // The next request that finds no permit count tries again.
      shutDown = outcomeOf(e) == Outcome.SHUT_DOWN;
    }
  }

  private Outcome outcomeOf(Throwable failure) {
    if (failure instanceof CancellationException) {
      return Outcome.CANCELLED;
    }
    if (failure instanceof PermitsNotSetException && options.restoresPermits()) {
      return Outcome.PERMITS_NOT_SET;
    }
    if (failure instanceof LockNotAcquiredException) {
      return Outcome.TIMED_OUT;
    }
    if (failure instanceof StoreUnavailableException) {
      return Outcome.UNREACHABLE;
    }
    // A process that starts while the database is read-only cannot tell it from a replica.
    if (failure instanceof StoreRefusedException
        && String.valueOf(failure.getMessage()).matches(".*cannot hold locks: .*read-only.*")) {
      return Outcome.UNREACHABLE;
    }
    if (failure instanceof StoreRefusedException
        && String.valueOf(failure.getMessage()).contains("of its replicas")) {
      return Outcome.TOO_FEW_REPLICAS;
    }
    if (failure instanceof ClientClosedException && worker.awaitSigterm()) {
      return Outcome.SHUT_DOWN;
    }
    worker.reportProblem("A request failed", failure);
    return Outcome.FAILED;
  }

  private Optional<HeldLease> tryAcquire(LoggedRequest request) throws InterruptedException {
    String name = request.names().get(0);
    PlantedBug plantedBug = options.plantedBug();
    return switch (request.spec().primitive()) {
      case LOCK -> tryAcquire(client.lock(name));
      case WRITE_LOCK -> tryAcquire(client.readWriteLock(name).writeLock());
      case READ_LOCK ->
          tryAcquire(
              client
                  .readWriteLock(plantedBug == PlantedBug.UNLOCKED_READ ? "other" : name)
                  .readLock());
      case MULTI_LOCK ->
          tryAcquire(
              plantedBug == PlantedBug.PARTIAL_MULTI
                  ? client.lock(name)
                  : client.multiLock(request.names().stream().map(client::lock).toList()));
      case SEMAPHORE ->
          AcquireStyle.pick(random)
              .acquire(client.semaphore(name), request.spec().permits(), random);
    };
  }

  private Optional<HeldLease> tryAcquire(DistributedLock lock) throws InterruptedException {
    if (options.plantedBug().ignoresLoss()) {
      return lock.leaseTime(IGNORED_EXPIRY_LEASE_TIME)
          .tryAcquire(Duration.ofSeconds(1))
          .map(HeldLease::ofHandle);
    }
    boolean fair = options.supportsFairLocks() && random.nextInt(4) == 0;
    return AcquireStyle.pick(random).acquire(fair ? lock.fair() : lock, random);
  }
}
