package dev.holdfast.jdbc;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.LockClient;
import dev.holdfast.jdbc.connection.Worker;
import dev.holdfast.jdbc.store.JdbcStoreProvider;
import dev.holdfast.spi.LockStore;
import dev.holdfast.spi.LockStoreProvider;
import dev.holdfast.spi.Scheduler;
import dev.holdfast.spi.StoreAddress;
import dev.holdfast.spi.StoreContext;
import dev.holdfast.spi.TimeSource;
import dev.holdfast.store.support.ClientThreads;
import dev.holdfast.tck.fixture.Waits;
import dev.holdfast.tck.time.VirtualTime;
import java.lang.reflect.Field;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * Provides one SQL store whose workers run in virtual time. Each keeps its thread, but runs only
 * while a task of the {@link VirtualTime} waits for it, so no two of them run at once.
 */
final class SteppedStore implements LockStoreProvider, TimeSource {

  /** Workers run only at its multiples, which hides the unseeded jitter of their backoff. */
  private static final long TICK_NANOS = MILLISECONDS.toNanos(20);

  private static final ThreadLocal<@Nullable Tasks> CURRENT = new ThreadLocal<>();

  private final VirtualTime time;
  private final JdbcStoreProvider provider;
  private final List<Tasks> workers = new ArrayList<>();
  private final List<Thread> threads = new ArrayList<>();
  private volatile ClientThreads helpers = new ClientThreads();
  private volatile boolean stepping = true;

  SteppedStore(VirtualTime time, DataSource dataSource) {
    this.time = time;
    provider = new JdbcStoreProvider(dataSource);
  }

  @Override
  public Set<String> schemes() {
    return provider.schemes();
  }

  @Override
  public LockStore create(StoreAddress address, StoreContext given) {
    StoreContext context = new StoreContext(given.clientName(), "host", 1, this, time);
    LockStore store = provider.create(address, context);
    // Without the workers, only the short-lived threads remain.
    ((Set<?>) get(context.threads(), "threads")).clear();
    helpers = context.threads();
    for (String name : List.of("changeWorker", "renewalWorker")) {
      Worker worker = (Worker) get(get(store, "sessionManager"), name);
      Tasks tasks = new Tasks();
      workers.add(tasks);
      worker.execute(() -> {
        CURRENT.set(tasks);
        threads.add(Thread.currentThread());
        set(worker, "tasks", tasks);
      });
      tasks.awaitSuspension();
    }
    return store;
  }

  /** The threads that open and close connections take no virtual time: a worker awaits them. */
  @Override
  public long nanos() {
    if (isWorker()) {
      helpers.awaitEnd(time.nanos() + Waits.TIMEOUT.toNanos(), time);
    }
    return time.nanos();
  }

  @Override
  public long wallMillis() {
    return time.wallMillis();
  }

  boolean isWorker() {
    return stepping && CURRENT.get() != null;
  }

  /** Lets other tasks run while this much virtual time passes, if called by a worker. */
  void delay(long nanos) {
    Tasks tasks = CURRENT.get();
    if (stepping && tasks != null) {
      var _ = tasks.resumeAfter(nanos);
      tasks.suspend();
    }
  }

  /** Lets the workers run freely, closes their client, and advances time until they have ended. */
  void close(LockClient client) {
    stepping = false;
    workers.forEach(tasks -> tasks.resumed.release());
    threads.add(Thread.ofPlatform().daemon().start(() -> client.shutdown(Duration.ZERO)));
    Waits.await("the client's end")
        .pollInterval(Duration.ofMillis(1))
        .until(() -> {
          time.advance(Duration.ofMillis(100));
          return threads.stream().noneMatch(Thread::isAlive);
        });
  }

  /** Replaces a worker's queue. */
  @SuppressWarnings("serial") // Never serialized.
  private final class Tasks extends LinkedBlockingQueue<Runnable> {
    private final Semaphore resumed = new Semaphore(0);
    private final Semaphore suspended = new Semaphore(0);

    /** Ends the wait for a task; null while the worker does not wait for one. */
    private Scheduler.@Nullable Timer idle;

    @Override
    public boolean add(Runnable task) {
      if (stepping && idle != null) {
        idle.cancel();
        idle = resumeAfter(0);
      }
      return super.add(task);
    }

    @Override
    public @Nullable Runnable poll(long timeout, TimeUnit unit) throws InterruptedException {
      if (!stepping) {
        return super.poll(timeout, unit);
      }
      idle = resumeAfter(isEmpty() ? Math.clamp(unit.toNanos(timeout), 0, SECONDS.toNanos(60)) : 0);
      suspend();
      idle = null;
      return poll();
    }

    Scheduler.Timer resumeAfter(long nanos) {
      Runnable resume =
          () -> {
            if (stepping) {
              resumed.release();
              awaitSuspension();
            }
          };
      return time.schedule(resume, nanos + Math.floorMod(-time.elapsedNanos() - nanos, TICK_NANOS));
    }

    void suspend() {
      suspended.release();
      resumed.acquireUninterruptibly();
    }

    void awaitSuspension() {
      try {
        assertThat(suspended.tryAcquire(Waits.TIMEOUT.toSeconds(), SECONDS)).isTrue();
      } catch (InterruptedException interrupt) {
        throw new AssertionError(interrupt);
      }
    }
  }

  static Object get(Object owner, String name) {
    try {
      return field(owner, name).get(owner);
    } catch (ReflectiveOperationException failure) {
      throw new LinkageError(name, failure);
    }
  }

  static void set(Object owner, String name, Object value) {
    try {
      field(owner, name).set(owner, value);
    } catch (ReflectiveOperationException failure) {
      throw new LinkageError(name, failure);
    }
  }

  private static Field field(Object owner, String name) throws NoSuchFieldException {
    Field field = owner.getClass().getDeclaredField(name);
    field.setAccessible(true);
    return field;
  }
}
