package dev.holdfast.benchmarks.contestant;

import dev.holdfast.DistributedLock;
import dev.holdfast.DistributedSemaphore;
import dev.holdfast.LockClient;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The benchmark adapter for Holdfast. */
public final class HoldfastContestant implements Contestant {

  /**
   * Long, because smoke tests may run on a busy machine. It affects only connecting, not the
   * measurements.
   */
  private static final String LONG_CONNECT_TIMEOUT = "connectTimeout=60s";

  private final String uri;
  private final boolean clientPerLock;
  private final Function<DistributedLock, BenchLock> adapter;
  // Needs no synchronization: clientPerLock is used only with fixed lock names, so all clients
  // are added before the worker threads start.
  private final List<LockClient> clients = new ArrayList<>();

  private HoldfastContestant(
      String uri, boolean clientPerLock, Function<DistributedLock, BenchLock> adapter) {
    this.uri = address(uri);
    this.clientPerLock = clientPerLock;
    this.adapter = adapter;
    if (!clientPerLock) {
      clients.add(LockClient.connect(this.uri));
    }
  }

  /** Adds the options that every benchmark client needs to a server's address. */
  public static String address(String uri) {
    // A restarted Redlock node is left out of the quorum until longestTtl has passed. These nodes
    // are new and have lost no locks.
    return withOption(uri, LONG_CONNECT_TIMEOUT)
        + (uri.startsWith("redlock") ? "&longestTtl=0s" : "");
  }

  static String withOption(String uri, String option) {
    return uri + (uri.contains("?") ? "&" : "?") + option;
  }

  static Contestant nonFair(String uri) {
    return new HoldfastContestant(uri, false, JdkLockAdapter::new);
  }

  /** The address must have the option {@code release=async}. */
  static Contestant releasingAsynchronously(String uri) {
    return new HoldfastContestant(uri, false, AsyncReleaseLock::new);
  }

  static Contestant fair(String uri) {
    return new HoldfastContestant(uri, false, lock -> new JdkLockAdapter(lock.fair()));
  }

  /** Creates a separate client for each lock. */
  static Contestant clientPerLock(String uri) {
    return new HoldfastContestant(uri, true, JdkLockAdapter::new);
  }

  static Contestant lease(String uri) {
    return new HoldfastContestant(uri, false, lock -> new HandleLock(lock::acquire));
  }

  @Override
  public BenchLock lock(String name) {
    return adapter.apply(client().lock(name));
  }

  @Override
  public BenchLock readLock(String name) {
    return adapter.apply(client().readWriteLock(name).readLock());
  }

  @Override
  public BenchLock multiLock(List<String> names) {
    LockClient client = client();
    return adapter.apply(client.multiLock(names.stream().map(client::lock).toList()));
  }

  @Override
  public BenchLock semaphore(String name, int permits) {
    DistributedSemaphore semaphore = client().semaphore(name);
    semaphore.trySetPermits(permits);
    return new HandleLock(semaphore::acquire);
  }

  private LockClient client() {
    if (clientPerLock) {
      clients.add(LockClient.connect(uri));
    }
    return clients.get(clients.size() - 1);
  }

  @Override
  public void close() {
    clients.forEach(LockClient::close);
  }

  /** A lock whose {@code unlock()} returns before the store has responded. */
  private record AsyncReleaseLock(DistributedLock lock) implements TwoCallLock {

    @Override
    @SuppressWarnings("LockNotBeforeTry") // release() unlocks.
    public void acquire() {
      lock.lock();
    }

    @Override
    public void release() {
      lock.unlock();
    }

    /** {@code isLocked()} first waits for the client's pending releases of this lock. */
    @Override
    public boolean awaitRelease() {
      return !lock.isLocked();
    }
  }

  /** A lock that is released by closing the handle returned by the acquire call. */
  private static final class HandleLock implements TwoCallLock {

    private final Callable<AutoCloseable> acquisition;
    private @Nullable AutoCloseable handle;

    HandleLock(Callable<AutoCloseable> acquisition) {
      this.acquisition = acquisition;
    }

    @Override
    public void acquire() throws Exception {
      handle = acquisition.call();
    }

    @Override
    public void release() throws Exception {
      Objects.requireNonNull(handle, "not acquired").close();
    }
  }
}
