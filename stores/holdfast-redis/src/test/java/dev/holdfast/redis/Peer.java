package dev.holdfast.redis;

import static org.awaitility.Awaitility.await;

import dev.holdfast.engine.time.SystemTime;
import dev.holdfast.engine.time.TimerThread;
import dev.holdfast.spi.LockStore;
import dev.holdfast.spi.ReleaseAnswer;
import dev.holdfast.spi.Request;
import dev.holdfast.spi.RequestAnswer;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.spi.StoreAddress;
import dev.holdfast.spi.StoreContext;
import dev.holdfast.spi.StoreSession;
import dev.holdfast.spi.TimeSource;
import dev.holdfast.tck.fixture.SessionLog;
import dev.holdfast.testing.server.RawRedis;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;

/**
 * A test client that uses the store SPI directly, in place of the lock engine behind {@code
 * LockClient}. It has a store, one session, and a log of the session's events. Unlike the engine,
 * it does not wait for the end of a pause, so it begins none unless its address asks for that.
 */
final class Peer implements AutoCloseable {

  static final Duration TTL = Duration.ofSeconds(30);

  /** A URI query with a timeout that tolerates a loaded machine. */
  static final String LONG_TIMEOUT = "?timeout=20s";

  private static final Duration REPLY_TIMEOUT = Duration.ofSeconds(20);

  final SessionLog log = new SessionLog();
  private final TimerThread timer;
  private final LockStore store;
  private final StoreSession session;

  private Peer(String uri, String name, String host, long pid, Duration ttl, TimeSource time)
      throws Exception {
    timer = new TimerThread("timer-" + name);
    store =
        new RedisStoreProvider()
            .create(withoutPause(uri), new StoreContext(name, host, pid, time, timer));
    try {
      get(store.connect());
      session = get(store.openSession(0, ttl, log));
    } catch (Exception | AssertionError failure) {
      close();
      throw failure;
    }
  }

  private static StoreAddress withoutPause(String uri) {
    StoreAddress address = StoreAddress.parse(uri);
    return uri.contains("longestTtl") ? address : address.with(Map.of("longestTtl", "0s"));
  }

  static Peer connect(String uri, String name) throws Exception {
    return connect(uri, name, TTL);
  }

  static Peer connect(String uri, String name, Duration ttl) throws Exception {
    return connect(uri, name, ttl, new SystemTime());
  }

  static Peer connect(String uri, String name, Duration ttl, TimeSource time) throws Exception {
    return new Peer(uri, name, "host-of-" + name, 42, ttl, time);
  }

  static Peer connect(String uri, String name, String host, long pid) throws Exception {
    return new Peer(uri, name, host, pid, Duration.ofMinutes(30), new SystemTime());
  }

  static ResourceId lock(String name) {
    return new ResourceId(ResourceKind.LOCK, name);
  }

  static Request waitingRequest(String id, String name) {
    return new Request(
        new RequestId(id), lock(name), true, false, Optional.empty(), "thread-" + id, "");
  }

  static Request tryOnceRequest(String id, String name) {
    return new Request(
        new RequestId(id), lock(name), false, false, Optional.empty(), "thread-" + id, "");
  }

  static Request fairRequest(String id, String name) {
    return new Request(
        new RequestId(id), lock(name), true, true, Optional.empty(), "thread-" + id, "");
  }

  static Request leasedRequest(String id, String name, Duration lease) {
    return new Request(
        new RequestId(id), lock(name), true, false, Optional.of(lease), "thread-" + id, "");
  }

  LockStore store() {
    return store;
  }

  StoreSession session() {
    return session;
  }

  RequestAnswer request(Request request) throws Exception {
    return get(session.request(request));
  }

  ReleaseAnswer release(String id, String name) throws Exception {
    return get(session.release(lock(name), new RequestId(id)));
  }

  /** Retries a failed request until it gets a reply, as the engine does. */
  RequestAnswer requestWithRetry(Request request) {
    return await()
        .atMost(REPLY_TIMEOUT)
        .ignoreExceptions()
        .until(() -> request(request), reply -> reply != null);
  }

  /**
   * Makes the calls on the network thread, so that all are pending before the first is sent. They
   * run in the callback of a no-op command, whose reply the paused server withholds until the
   * callback is registered.
   */
  <T> T callOnNetworkThread(RawRedis raw, Supplier<T> calls) throws Exception {
    raw.resetStats();
    raw.command("CLIENT", "PAUSE", "20000", "WRITE");
    CompletionStage<T> result =
        session.acknowledge(new RequestId("none")).thenApply(done -> calls.get());
    raw.command("CLIENT", "UNPAUSE");
    return get(result);
  }

  void awaitEvents(Class<? extends SessionLog.Event> kind, long count) {
    await().atMost(REPLY_TIMEOUT).until(() -> log.count(kind) >= count);
  }

  static <T> T get(CompletionStage<T> stage) throws Exception {
    try {
      return stage.toCompletableFuture().get(REPLY_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
    } catch (ExecutionException failure) {
      if (failure.getCause() instanceof RuntimeException cause) {
        throw cause;
      }
      throw failure;
    } catch (TimeoutException timeout) {
      throw new AssertionError("No reply within " + REPLY_TIMEOUT, timeout);
    }
  }

  /** Disconnects without closing the session, like a killed process. */
  @Override
  public void close() throws Exception {
    if (store != null) {
      get(store.close());
    }
    timer.close();
  }
}
