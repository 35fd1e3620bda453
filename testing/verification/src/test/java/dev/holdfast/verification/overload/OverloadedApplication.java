package dev.holdfast.verification.overload;

import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockNotAcquiredException;
import dev.holdfast.ReleaseUnknownException;
import dev.holdfast.StoreUnavailableException;
import dev.holdfast.verification.load.Counts;
import dev.holdfast.verification.load.EventCounters;
import dev.holdfast.verification.load.MeasuredJvm;
import dev.holdfast.verification.load.RetryingConnector;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The child process of the overload tests: one client with default settings, which issues lock
 * requests on the test's commands. It also holds a "bystander" lease on an unrelated lock, which
 * the load must not cause it to lose. No command waits for the store.
 *
 * <p>The main thread executes the commands. Callback and worker threads access only {@code
 * counters} and {@code held}.
 */
final class OverloadedApplication {

  static final String BYSTANDER = "bystander";

  // The names of the reported counts. A request counts as PENDING until it has failed, or its lease
  // has been released or added to the held queue.
  static final String PENDING = "pending";
  static final String REQUESTS = "requests";
  static final String SERVED = "served";
  static final String REFUSED = "refused";
  static final String TIMED_OUT = "timed-out";
  static final String CANCELLED = "cancelled";
  static final String UNEXPECTED = "unexpected";
  static final String LOST = "lost";
  static final String PROBES_PENDING = "probes-pending";
  static final String PROBES_SERVED = "probes-served";
  static final String BYSTANDER_MILLIS = "bystander-millis";

  /**
   * Longer than any test, so that an expiring timeout or timer cannot hide a leak in the client.
   */
  private static final Duration LONG = Duration.ofHours(1);

  private static final int WORKERS = 16;
  private static final int HOLD_REQUESTS_IN_FLIGHT_MAX = 50;

  enum Command {
    STATUS,
    /** Requests many new locks at once. Each callback closes its lease asynchronously. */
    BURST,
    /** Requests many new locks at once. Each callback blocks while it closes its lease. */
    BLOCKING_BURST,
    /** Requests many new locks at once. Worker threads close the leases. */
    REQUEST,
    /** Acquires new locks, a few at a time, and holds them until {@link #RELEASE}. */
    HOLD,
    RELEASE,
    /**
     * Requests new locks without waiting, while all worker threads call {@code tryLock()} on the
     * same lock name.
     */
    TRY,
    /** Waits for a {@link ContendedPrimitive} until it is granted or {@link #CANCEL} arrives. */
    WAIT,
    /** Waits for a {@link ContendedPrimitive} for two seconds. */
    WAIT_BRIEFLY,
    /** Cancels the waiters, newest first. */
    CANCEL,
    /** Requests one new lock. The request is sent after all earlier requests. */
    PROBE
  }

  private final LockClient client;
  private final Lease bystander;
  private final EventCounters counters = new EventCounters();
  private final Queue<Lease> held = new ConcurrentLinkedQueue<>();
  private final Deque<CompletableFuture<?>> waiters = new ArrayDeque<>();
  private final ThreadPoolExecutor workers =
      new ThreadPoolExecutor(WORKERS, WORKERS, 0, TimeUnit.SECONDS, new LinkedBlockingQueue<>());
  private long nameCounter;

  private OverloadedApplication(LockClient client) throws InterruptedException {
    this.client = client;
    bystander = client.lock(BYSTANDER).acquire();
    bystander.onLost(() -> counters.add(LOST));
    workers.prestartAllCoreThreads();
  }

  public static void main(String[] arguments) throws Exception {
    Thread.currentThread().setUncaughtExceptionHandler(OverloadedApplication::crash);
    LockClient client = RetryingConnector.connect(arguments[0]);
    MeasuredJvm.serve(new OverloadedApplication(client)::execute);
    Runtime.getRuntime().halt(0);
  }

  private static void crash(Thread thread, Throwable failure) {
    log(failure);
    Runtime.getRuntime().halt(1);
  }

  private Counts execute(List<String> args) {
    int count = args.size() > 1 ? Integer.parseInt(args.get(1)) : 0;
    switch (Command.valueOf(args.get(0))) {
      case STATUS -> waiters.removeIf(CompletableFuture::isDone);
      case BURST ->
          repeat(
              count, () -> track(newLock().leaseTime(LONG).acquireAsync(LONG), this::closeAsync));
      case BLOCKING_BURST -> repeat(count, () -> track(newLock().acquireAsync(LONG), this::close));
      case REQUEST -> repeat(count, () -> track(newLock().acquireAsync(LONG), this::closeLater));
      case HOLD -> hold(count);
      case RELEASE -> release();
      case TRY -> tryLocks(count);
      case WAIT -> repeat(count, () -> waiters.push(requestContended(args.get(2), LONG)));
      case WAIT_BRIEFLY ->
          repeat(count, () -> waiters.push(requestContended(args.get(2), Duration.ofSeconds(2))));
      case CANCEL -> waiters.forEach(waiter -> waiter.cancel(false));
      case PROBE -> probe();
    }
    Map<String, Long> status = new HashMap<>(counters.counts().values());
    status.put(BYSTANDER_MILLIS, bystander.isHeld() ? bystander.remaining().toMillis() : 0);
    return new Counts(status);
  }

  private static void repeat(int count, Runnable action) {
    for (int i = 0; i < count; i++) {
      action.run();
    }
  }

  private DistributedLock newLock() {
    return client.lock("name-" + nameCounter++);
  }

  private CompletableFuture<?> requestContended(String primitive, Duration wait) {
    CompletableFuture<? extends AutoCloseable> request =
        ContendedPrimitive.valueOf(primitive).request(client, wait);
    track(request, this::closeLater);
    return request;
  }

  private void hold(int count) {
    String prefix = "held-" + nameCounter++ + "-";
    counters.add(PENDING);
    workers.execute(() -> {
      Semaphore slots = new Semaphore(HOLD_REQUESTS_IN_FLIGHT_MAX);
      for (int i = 0; i < count; i++) {
        slots.acquireUninterruptibly();
        CompletableFuture<Lease> request = client.lock(prefix + i).acquireAsync(LONG);
        track(request, this::keep);
        var _ = request.whenComplete((lease, failure) -> slots.release());
      }
      counters.add(PENDING, -1);
    });
  }

  private void keep(Lease lease) {
    lease.onLost(() -> counters.add(LOST));
    held.add(lease);
    counters.add(PENDING, -1);
  }

  private void release() {
    for (Lease lease = held.poll(); lease != null; lease = held.poll()) {
      counters.add(PENDING);
      closeLater(lease);
    }
  }

  private void tryLocks(int count) {
    repeat(
        WORKERS, () -> track(CompletableFuture.supplyAsync(this::tryLock, workers), this::close));
    repeat(count, () -> track(newLock().acquireAsync(Duration.ZERO), this::closeLater));
  }

  private AutoCloseable tryLock() {
    DistributedLock lock = client.lock("retried");
    if (lock.tryLock()) {
      lock.unlock();
      return () -> {};
    }
    // Another worker thread is using the same lock. The exception makes the request count as
    // cancelled.
    throw new CancellationException();
  }

  private void probe() {
    counters.add(PROBES_PENDING);
    CompletableFuture<Lease> request = newLock().acquireAsync(LONG);
    track(request, this::closeLater);
    var _ =
        request.whenComplete((lease, failure) -> {
          counters.add(PROBES_SERVED, failure == null ? 1 : 0);
          counters.add(PROBES_PENDING, -1);
        });
  }

  /**
   * Counts a request's outcome. After a grant, {@code onGrant} must decrement the {@code PENDING}
   * count.
   */
  private <T> void track(CompletableFuture<T> request, Consumer<? super T> onGrant) {
    counters.add(REQUESTS);
    counters.add(PENDING);
    var _ =
        request.whenComplete((grant, failure) -> {
          if (failure == null) {
            counters.add(SERVED);
            onGrant.accept(grant);
          } else {
            counters.add(outcome(failure));
            counters.add(PENDING, -1);
          }
        });
  }

  private static String outcome(Throwable failure) {
    Throwable cause = unwrap(failure);
    if (cause instanceof CancellationException) {
      return CANCELLED;
    }
    if (cause instanceof LockNotAcquiredException) {
      return TIMED_OUT;
    }
    if (cause instanceof StoreUnavailableException) {
      return REFUSED;
    }
    log(failure);
    return UNEXPECTED;
  }

  private void closeLater(AutoCloseable grant) {
    workers.execute(() -> close(grant));
  }

  private void closeAsync(Lease lease) {
    var _ = lease.closeAsync().whenComplete((nothing, failure) -> onClosed(failure));
  }

  private void close(AutoCloseable grant) {
    try {
      grant.close();
      onClosed(null);
    } catch (Exception e) {
      onClosed(e);
    }
  }

  private void onClosed(@Nullable Throwable failure) {
    if (failure != null && unwrap(failure) instanceof ReleaseUnknownException) {
      // The client keeps retrying, and the test checks the store afterwards.
      counters.add("release-unknown");
    } else if (failure != null) {
      log(failure);
      counters.add(UNEXPECTED);
    }
    counters.add(PENDING, -1);
  }

  private static Throwable unwrap(Throwable failure) {
    return failure instanceof CompletionException ? failure.getCause() : failure;
  }

  private static void log(Throwable failure) {
    System.getLogger(OverloadedApplication.class.getName())
        .log(System.Logger.Level.ERROR, "Unexpected failure", failure);
  }
}
