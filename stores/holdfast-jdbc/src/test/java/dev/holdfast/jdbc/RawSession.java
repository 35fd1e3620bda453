package dev.holdfast.jdbc;

import static dev.holdfast.jdbc.RawSession.tryOnce;
import static dev.holdfast.tck.fixture.TestSession.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.engine.time.SystemTime;
import dev.holdfast.engine.time.TimerThread;
import dev.holdfast.spi.LockStore;
import dev.holdfast.spi.LockStoreProvider;
import dev.holdfast.spi.ReleaseAnswer;
import dev.holdfast.spi.RenewAnswer;
import dev.holdfast.spi.Request;
import dev.holdfast.spi.RequestAnswer;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.spi.SessionListener.Known;
import dev.holdfast.spi.StoreAddress;
import dev.holdfast.spi.StoreContext;
import dev.holdfast.spi.StoreSession;
import dev.holdfast.spi.TimeSource;
import dev.holdfast.tck.fixture.SessionLog;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/**
 * A store with one session, used without a lock client, so nothing is renewed, retried or released
 * by itself. Its TTL outlasts the test. Thread-safe.
 */
final class RawSession implements AutoCloseable {

  static final Duration TTL = Duration.ofMinutes(5);

  /** A sweep of one page reads its cursor, scans and stores the cursor. */
  private static final int SWEEP_STEPS = 3;

  private final TimerThread timer = new TimerThread("holdfast-test-timer");
  private final SessionLog log = new SessionLog();
  private final AtomicLong skippedNanos = new AtomicLong();
  private volatile LongSupplier clock = System::nanoTime;
  private final LockStore store;
  private final StoreSession session;

  RawSession(LockStoreProvider provider, StoreAddress address) {
    store = provider.create(address, new StoreContext("raw", "host", 1, skippableTime(), timer));
    await(store.connect());
    session = await(store.openSession(0, TTL, log));
    // Opening a session starts a sweep, which would reap a session that a test expires. Calls run
    // in order, so the last of these reads follows its steps. They also read the server's clock.
    for (int i = 0; i <= SWEEP_STEPS; i++) {
      await(store.inspect(lock("unused")));
    }
  }

  private TimeSource skippableTime() {
    TimeSource system = new SystemTime();
    return new TimeSource() {
      @Override
      public long nanos() {
        return clock.getAsLong() + skippedNanos.get();
      }

      @Override
      public long wallMillis() {
        return system.wallMillis();
      }
    };
  }

  /** Advances the client's clock beyond the timeout of the calls in progress. */
  void skipPastTheTimeout() {
    skippedNanos.addAndGet(Duration.ofMinutes(1).toNanos());
  }

  /** From now on, only skips advance the client's clock, so no backoff or poll ends. */
  void stopClock() {
    long now = System.nanoTime();
    clock = () -> now;
  }

  static ResourceId lock(String name) {
    return new ResourceId(ResourceKind.LOCK, name);
  }

  /** A new request that waits in the queue if the lock is held. */
  static Request waitFor(String name) {
    return newRequest(name, true);
  }

  /** A new request that is refused if the lock is held. */
  static Request tryOnce(String name) {
    return newRequest(name, false);
  }

  private static Request newRequest(String name, boolean mayWait) {
    RequestId id = new RequestId(UUID.randomUUID().toString());
    return new Request(id, lock(name), mayWait, true, Optional.empty(), "main", "");
  }

  String id() {
    return session.id();
  }

  SessionLog log() {
    return log;
  }

  LockStore store() {
    return store;
  }

  StoreSession spi() {
    return session;
  }

  RequestAnswer send(Request request) {
    return await(session.request(request));
  }

  /** Acquires a lock that must be free. */
  Request acquire(String name) {
    Request request = tryOnce(name);
    assertThat(send(request)).isInstanceOf(RequestAnswer.Granted.class);
    return request;
  }

  ReleaseAnswer.Outcome release(Request request) {
    return await(session.release(request.resource(), request.id())).outcome();
  }

  RenewAnswer renew() {
    return await(session.renew());
  }

  /** Renews the session, and checks that it holds a lock. */
  RenewAnswer renewHolding(Request held) {
    return await(session.renew(List.of(new Known(held.id(), held.resource(), true))));
  }

  /** Disconnects and leaves the session's row, as a killed process does. */
  @Override
  public void close() {
    await(store.close());
    timer.close();
  }
}
