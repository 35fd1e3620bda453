package dev.holdfast.zookeeper;

import dev.holdfast.DistributedLock;
import dev.holdfast.LockClient;
import dev.holdfast.engine.time.TimerThread;
import dev.holdfast.spi.LockStore;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.spi.StoreContext;
import dev.holdfast.spi.TimeSource;
import dev.holdfast.tck.Stores;
import dev.holdfast.tck.fixture.TestSession;
import dev.holdfast.tck.fixture.Waits;
import dev.holdfast.testing.proxy.TcpProxy;
import dev.holdfast.zookeeper.layout.NodePaths;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.junit.jupiter.api.AfterEach;

/** A fresh server for each test, and clients that are closed after it. */
public abstract class ServerFixture {
  protected static final Duration WAIT = Duration.ofSeconds(30);

  /** An address option with such a long TTL that no renewal or ping occurs during a test. */
  protected static final String LONG_TTL = "ttl=10m";

  protected final InProcessServer server = InProcessServer.start();
  private final Deque<AutoCloseable> opened = new ArrayDeque<>();

  @AfterEach
  final void closeAll() throws Exception {
    try (server) {
      for (AutoCloseable each : opened) {
        if (each instanceof LockClient client) {
          // Many tests leave leases open, which close() would keep renewing.
          client.shutdown(Duration.ZERO);
        }
        each.close();
      }
    }
  }

  protected final <T extends AutoCloseable> T closeAfterTest(T resource) {
    opened.push(resource);
    return resource;
  }

  /** A store without a lock client, so nothing is renewed, retried or released by itself. */
  protected final LockStore store(TimeSource time) {
    TimerThread timer = closeAfterTest(new TimerThread("holdfast-test-timer"));
    LockStore store =
        Stores.create(
            address(server.getClientPort()) + "?connectTimeout=1m&timeout=30s",
            new StoreContext("test", "host", 1, time, timer));
    this.<AutoCloseable>closeAfterTest(() -> TestSession.await(store.close()));
    return store;
  }

  protected final LockClient client() {
    return client(LONG_TTL);
  }

  protected final LockClient client(String options) {
    return client(server.getClientPort(), options);
  }

  protected final LockClient client(int port, String options) {
    return closeAfterTest(LockClient.connect(uri(port, options)));
  }

  /**
   * Acquires and releases lock "k" twice with no other transaction in between, and returns it. The
   * client then assumes that the lock is uncontended, and its next acquisition uses a single create
   * instead of a transaction. The client must be the server's only client.
   */
  protected final DistributedLock lockAcquiredTwice(LockClient client) throws InterruptedException {
    client.lock("other").acquire(WAIT).close();
    // Waits until the temporary session with which the client tested its connection has been closed
    // in the background.
    await(() -> server.getZKDatabase().getSessionWithTimeOuts().size() == 1);
    DistributedLock lock = client.lock("k");
    lock.acquire(WAIT).close();
    lock.acquire(WAIT).close();
    return lock;
  }

  protected static String uri(int port, String options) {
    return address(port) + "?connectTimeout=1m&timeout=10s&" + options;
  }

  protected static String address(int port) {
    return "zookeeper://127.0.0.1:" + port;
  }

  /** A client with the default TTL and request timeout. */
  protected final LockClient defaultClient(int port) {
    return closeAfterTest(LockClient.connect(address(port) + "?connectTimeout=1m"));
  }

  /** A proxy that adds up the bytes of both directions. */
  protected final TcpProxy countingProxy(AtomicLong bytes) {
    TcpProxy proxy = proxy();
    proxy.rewriteChunks(chunk -> {
      bytes.addAndGet(chunk.length);
      return chunk;
    });
    return proxy;
  }

  /** The number of ephemeral nodes that belong to requests. */
  protected final int requestNodeCount() {
    return server.tree().getEphemeralsCount() - children("/hf/session").size();
  }

  protected static <T> List<T> generate(int count, IntFunction<T> each) {
    return IntStream.range(0, count).mapToObj(each).toList();
  }

  protected static CompletableFuture<Void> all(List<? extends CompletableFuture<?>> futures) {
    return CompletableFuture.allOf(futures.toArray(CompletableFuture<?>[]::new));
  }

  protected final TcpProxy proxy() {
    return closeAfterTest(TcpProxy.ofBytes("127.0.0.1", server.getClientPort()));
  }

  protected final ZooKeeper rawClient() throws Exception {
    return closeAfterTest(new ZooKeeper(server.hostAndPort(), 60_000, event -> {}));
  }

  protected static String path(String lock) {
    return new NodePaths("/hf", false).of(new ResourceId(ResourceKind.LOCK, lock));
  }

  protected final List<String> children(String path) {
    try {
      return server.tree().getChildren(path, null, null);
    } catch (KeeperException.NoNodeException missing) {
      return List.of();
    }
  }

  protected final void awaitChildren(String path, int count) {
    await(() -> children(path).size() == count);
  }

  protected static void await(Callable<Boolean> condition) {
    Waits.await("a condition").atMost(WAIT).until(condition);
  }

  /**
   * Cuts the connection when the next transaction has arrived, so that only its response is lost.
   */
  protected final AtomicBoolean loseNextResponse(TcpProxy proxy) {
    return loseNextResponse(proxy, ZooDefs.OpCode.multi);
  }

  protected final AtomicBoolean loseNextResponse(TcpProxy proxy, int type) {
    AtomicBoolean lost = new AtomicBoolean();
    server.observe(request -> {
      if (request.type == type && lost.compareAndSet(false, true)) {
        proxy.cutClientSide();
      }
    });
    return lost;
  }

  /** Records the types of all further requests, except pings and session closes. */
  protected final List<Integer> recordRequests() {
    List<Integer> types = new CopyOnWriteArrayList<>();
    server.observe(request -> {
      if (request.type != ZooDefs.OpCode.ping && request.type != ZooDefs.OpCode.closeSession) {
        types.add(request.type);
      }
    });
    return types;
  }
}
