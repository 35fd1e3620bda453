package dev.holdfast.verification.maintenance;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.ReleaseUnknownException;
import dev.holdfast.StoreUnavailableException;
import dev.holdfast.testing.process.Polling;
import dev.holdfast.verification.scenario.RedisFixture;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;

/**
 * Two clients that contend for locks, and keep acquiring new ones, while the test's thread performs
 * maintenance. Each worker has a thread, and shares only thread-safe objects.
 */
final class Workload implements AutoCloseable {

  /** Something that an administrator or a worker does. */
  interface Step {
    void run() throws Exception;
  }

  private static final Duration WAIT = Duration.ofSeconds(60);
  private static final Duration RELEASE_TIMEOUT = Duration.ofSeconds(3);
  private static final int KEPT_MAX = 1_000;

  private final Sections sections = new Sections();
  private final LockClient first;
  private final LockClient second;
  private final BlockingQueue<Lease> kept = new ArrayBlockingQueue<>(KEPT_MAX);
  private final AtomicLong names = new AtomicLong();
  private final List<AtomicLong> cycles = new ArrayList<>();
  private final ExecutorService threads = Executors.newCachedThreadPool();
  private volatile boolean outage;
  private volatile boolean stopped;
  private volatile boolean redisRestart;
  private volatile boolean redisHasExited;

  Workload(String url) {
    first = LockClient.builder(url).clientName("first").connect();
    second = LockClient.builder(url).clientName("second").connect();
    for (LockClient client : List.of(first, second)) {
      repeat(() -> hold(client.lock("short"), true, 10));
      repeat(() -> hold(client.fairLock("fair"), true, 50));
      repeat(() -> hold(client.fairLock("long"), true, 300));
      repeat(() -> hold(client.readWriteLock("shared").readLock(), false, 30));
      repeat(() -> hold(client.readWriteLock("shared").writeLock(), true, 30));
    }
    repeat(this::keepNewLock);
    repeat(this::tryFreeLock);
  }

  /** Runs a step during which no call may fail, and no lease may be lost. */
  void unnoticed(Step step) throws Exception {
    awaitProgress();
    step.run();
    verify();
  }

  /**
   * Runs a step that stops the whole store for a while, but loses nothing. A call that does not
   * wait may report the outage, and so may a release that has used up its timeout.
   */
  void withOutage(Step step) throws Exception {
    awaitProgress();
    outage = true;
    step.run();
    verify();
    outage = false;
  }

  /**
   * Like {@link #withOutage}. Redis can also save a release and exit without replying, which its
   * client cannot tell from a lost grant. Only a release begun before the exit may report that.
   */
  void withRedisRestart(Step shutDown, Step start) throws Exception {
    withOutage(() -> {
      redisRestart = true;
      shutDown.run();
      redisHasExited = true;
      start.run();
    });
    redisRestart = false;
    redisHasExited = false;
  }

  /**
   * Runs a step that loses grants. One TTL later, everything must hold again, and tokens must
   * exceed all earlier ones.
   */
  void losingData(Step step) throws Exception {
    verify();
    sections.setChecking(false);
    step.run();
    RedisFixture.sleep(first.sessionTtl());
    awaitProgress();
    releaseKeptLocks();
    sections.setChecking(true);
    verify();
  }

  private void verify() throws InterruptedException {
    int before = sections.checked();
    awaitProgress();
    releaseKeptLocks();
    assertThat(sections.violations()).isEmpty();
    assertThat(sections.checked()).isGreaterThan(before);
  }

  /** Waits until every worker has completed a cycle that began after this call. */
  private void awaitProgress() {
    long[] before = cycles.stream().mapToLong(AtomicLong::get).toArray();
    Polling.until(
        WAIT,
        () -> IntStream.range(0, before.length).allMatch(i -> cycles.get(i).get() > before[i] + 1),
        () ->
            "progress from %s to %s; %s"
                .formatted(Arrays.toString(before), cycles, sections.violations()));
  }

  /** The store decides whether a kept lock has survived: the other client must find it taken. */
  private void releaseKeptLocks() throws InterruptedException {
    List<Lease> leases = new ArrayList<>();
    kept.drainTo(leases);
    for (Lease lease : leases) {
      try (lease) {
        Optional<Lease> duplicate = second.lock(lease.name()).tryAcquire(Duration.ZERO);
        if (duplicate.isPresent()) {
          sections.report(lease.name() + " was granted twice");
          duplicate.get().close();
        }
        sections.leave(lease);
      } catch (RuntimeException e) {
        sections.report(e.toString());
      }
    }
  }

  private void repeat(Step cycle) {
    AtomicLong count = new AtomicLong();
    cycles.add(count);
    threads.execute(() -> {
      while (!stopped) {
        try {
          cycle.run();
          count.incrementAndGet();
        } catch (Exception e) {
          sections.report(e.toString());
        }
        RedisFixture.sleep(Duration.ofMillis(20));
      }
    });
  }

  private void hold(DistributedLock lock, boolean exclusive, int millis)
      throws InterruptedException {
    Lease lease = lock.acquire(WAIT);
    sections.enter(lease, exclusive);
    RedisFixture.sleep(Duration.ofMillis(millis));
    sections.leave(lease);
    release(lease);
  }

  private void keepNewLock() throws InterruptedException {
    if (kept.remainingCapacity() > 0) {
      Lease lease = first.lock("kept-" + names.incrementAndGet()).acquire(WAIT);
      sections.enter(lease, true);
      kept.add(lease);
    }
  }

  private void tryFreeLock() throws InterruptedException {
    String name = "free-" + names.incrementAndGet();
    Optional<Lease> lease;
    try {
      lease = second.lock(name).tryAcquire(Duration.ZERO);
    } catch (StoreUnavailableException e) {
      if (outage) {
        return;
      }
      throw e;
    }
    lease.ifPresentOrElse(this::release, () -> sections.report(name + " was reported as busy"));
  }

  private void release(Lease lease) {
    long start = System.nanoTime();
    boolean begunAfterExit = redisHasExited;
    try {
      lease.close();
    } catch (ReleaseUnknownException e) {
      boolean timedOut = outage && System.nanoTime() - start >= RELEASE_TIMEOUT.toNanos();
      boolean replyLost =
          redisRestart && !begunAfterExit && e.toString().contains("the server changed");
      if (!timedOut && !replyLost) {
        throw e;
      }
    }
  }

  @Override
  public void close() {
    System.out.println(sections.checked() + " grants were checked");
    stopped = true;
    threads.shutdown();
    first.close();
    second.close();
    Polling.until(WAIT, threads::isTerminated, () -> "the workers to stop");
  }
}
