package dev.holdfast.verification.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.DistributedLock;
import dev.holdfast.LockClient;
import dev.holdfast.LockView;
import dev.holdfast.testing.proxy.TcpProxy;
import dev.holdfast.testing.server.RawRedis;
import dev.holdfast.testing.server.RedisServer;
import dev.holdfast.testing.server.RedisVersion;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import java.util.concurrent.locks.LockSupport;
import org.awaitility.Awaitility;

/**
 * A Redis server with clients in this JVM and in child processes, each optionally behind its own
 * fault-injecting proxy. Closing the fixture closes everything in reverse order.
 *
 * <p>Not thread-safe, except for {@link #start}.
 */
public final class RedisFixture implements AutoCloseable {

  /** JVMs that start concurrently on few cores are slow to connect. */
  private static final String CONNECT_TIMEOUT_OPTION = "connectTimeout=1m";

  private final RedisServer server;
  private final Deque<AutoCloseable> resources = new ArrayDeque<>();
  private final List<Thread> threads = new ArrayList<>();
  private int clientCount;

  private RedisFixture(RedisServer server) {
    this.server = add(server);
  }

  /**
   * Starts a Redis 6.2 server.
   *
   * @return the fixture
   */
  public static RedisFixture create() {
    return new RedisFixture(RedisServer.start(RedisVersion.EMBEDDED_6_2));
  }

  /**
   * Uses the given server.
   *
   * @param server a running server, which is closed with the fixture
   * @return the fixture
   */
  public static RedisFixture with(RedisServer server) {
    return new RedisFixture(server);
  }

  /**
   * Registers a resource to be closed with the fixture.
   *
   * @param resource the resource
   * @param <T> its type
   * @return the same resource
   */
  public <T extends AutoCloseable> T add(T resource) {
    resources.push(resource);
    return resource;
  }

  /**
   * Returns the server, for example to pause, kill or restart it.
   *
   * @return the server
   */
  public RedisServer server() {
    return server;
  }

  /**
   * Opens a direct connection for inspecting the server.
   *
   * @return the connection
   */
  public RawRedis raw() {
    return add(server.raw());
  }

  /**
   * Starts a fault-injecting proxy to the server.
   *
   * @return the proxy
   */
  public TcpProxy network() {
    return add(TcpProxy.to(server.host(), server.port()));
  }

  /**
   * Connects a client directly.
   *
   * @param ttl the session TTL
   * @return the client
   */
  public LockClient client(Duration ttl) {
    return client(server.uri(), ttl);
  }

  /**
   * Connects a client that never polls during a test, because the polling interval is derived from
   * its very long TTL. Its waiters wake only on a notification or when a holder expires.
   */
  public LockClient clientThatNeverPolls() {
    return client(Duration.ofHours(1));
  }

  /**
   * Asserts that every holder in an inspection result expires within the TTL unless it is renewed.
   */
  public static void assertExpiresWithin(Duration ttl, LockView view) {
    assertThat(view.holders()).allMatch(holder -> holder.remaining().compareTo(ttl) <= 0);
  }

  /**
   * Connects a client through a proxy.
   *
   * @param network the proxy
   * @param ttl the session TTL
   * @return the client, whose command timeout is at most half the TTL
   */
  public LockClient client(TcpProxy network, Duration ttl) {
    return client(uri(network, ttl), ttl);
  }

  private LockClient client(String uri, Duration ttl) {
    clientCount++;
    return add(
        LockClient.builder(uri).sessionTtl(ttl).clientName("client-" + clientCount).connect());
  }

  private static String uri(TcpProxy network, Duration ttl) {
    long millis = Math.max(100, Math.min(2_000, ttl.toMillis() / 2));
    return "redis://%s:%d?timeout=%dms".formatted(network.host(), network.port(), millis);
  }

  /**
   * Starts a client in a child process.
   *
   * @param ttl the session TTL
   * @return the connected client
   */
  public RemoteClient process(Duration ttl) {
    return processes(1, ttl).get(0);
  }

  /**
   * Starts several clients in child processes, concurrently.
   *
   * @param count the number of processes
   * @param ttl the session TTL
   * @return the connected clients
   */
  public List<RemoteClient> processes(int count, Duration ttl) {
    List<RemoteClient> all = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      all.add(launch(processUri(), ttl));
    }
    all.forEach(RemoteClient::awaitReady);
    return all;
  }

  /**
   * Starts a client in a child process, behind a proxy.
   *
   * @param network the proxy
   * @param ttl the session TTL
   * @return the connected client
   */
  public RemoteClient process(TcpProxy network, Duration ttl) {
    return launch(uri(network, ttl) + "&" + CONNECT_TIMEOUT_OPTION, ttl).awaitReady();
  }

  private RemoteClient launch(String uri, Duration ttl) {
    clientCount++;
    return add(RemoteClient.start(uri, ttl, "process-" + clientCount));
  }

  /**
   * Starts a named client in a child process.
   *
   * @param name the client name, which need not be unique
   * @param ttl the session TTL
   * @return the connected client
   */
  public RemoteClient process(String name, Duration ttl) {
    return add(RemoteClient.start(processUri(), ttl, name)).awaitReady();
  }

  private String processUri() {
    return server.uri() + "?" + CONNECT_TIMEOUT_OPTION;
  }

  /**
   * Runs a task on a new thread.
   *
   * @param task the task
   * @param <T> the result type
   * @return a handle for awaiting or interrupting the task
   */
  public <T> BackgroundTask<T> start(Callable<T> task) {
    FutureTask<T> future = new FutureTask<>(task);
    Thread thread = new Thread(future, "task-" + threads.size());
    thread.setDaemon(true);
    threads.add(thread);
    thread.start();
    return new BackgroundTask<>(thread, future);
  }

  /**
   * Waits until the given number of requests wait for a lock in the store.
   *
   * @param lock the lock, from any client
   * @param count the queue length
   */
  public static void awaitQueue(DistributedLock lock, int count) {
    Awaitility.await("a queue of " + count)
        .atMost(TestTimeouts.LONG)
        .until(() -> lock.inspect().queue().size() == count);
  }

  /**
   * Sleeps. Use this only where the passage of time is itself under test.
   *
   * @param time the duration
   */
  public static void sleep(Duration time) {
    long endNanos = System.nanoTime() + time.toNanos();
    for (long remaining = time.toNanos(); remaining > 0; remaining = endNanos - System.nanoTime()) {
      LockSupport.parkNanos(remaining);
    }
  }

  /**
   * Lists the keys of locks and semaphores, except for semaphore capacities.
   *
   * @return the keys; empty if there are no holders or waiters
   */
  public List<String> lockKeys() {
    List<String> keys = new ArrayList<>();
    try (RawRedis raw = server.raw()) {
      for (String pattern : List.of("*}:[lqwh]:*", "*}:m[qwh]:*")) {
        if (raw.command("KEYS", pattern) instanceof List<?> found) {
          found.forEach(key -> keys.add(String.valueOf(key)));
        }
      }
    }
    return keys;
  }

  /**
   * Counts the script calls since the server's statistics were reset, excluding the commands that
   * the scripts run.
   *
   * @param raw a connection to the server
   * @return the number of calls
   */
  public static long scriptCalls(RawRedis raw) {
    return raw.commandStats().getOrDefault("evalsha", 0L)
        + raw.commandStats().getOrDefault("eval", 0L);
  }

  @Override
  public void close() {
    List<Exception> failures = new ArrayList<>();
    while (!resources.isEmpty()) {
      try {
        AutoCloseable resource = resources.pop();
        if (resource instanceof LockClient client) {
          // Tests leave locks held, for which close() would wait.
          client.shutdown(Duration.ZERO);
        }
        resource.close();
      } catch (Exception e) {
        failures.add(e);
      }
    }
    if (!failures.isEmpty()) {
      IllegalStateException failure = new IllegalStateException("Closing the fixture failed");
      failures.forEach(failure::addSuppressed);
      throw failure;
    }
  }
}
