package dev.holdfast.verification.network;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.DistributedLock;
import dev.holdfast.HoldfastException;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.testing.process.Polling;
import dev.holdfast.testing.proxy.Direction;
import dev.holdfast.testing.proxy.TcpProxy;
import dev.holdfast.verification.lifecycle.Store;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/**
 * A client behind its own proxies, and the steps of a {@link NetworkProgram}. A call that fails is
 * recorded in the outcome. A failure to set up the client or a fault is thrown.
 */
final class ProxiedClient implements AutoCloseable {

  /**
   * What happened to one client. Less is better.
   *
   * @param failures the calls that threw or were denied a free lock
   * @param timeouts how long a call took to report a refused port, in whole command timeouts
   * @param abandoned the live connections that it closed, up to the end of a stall
   * @param opened its new connections, except those that replace one after a stall
   */
  record Outcome(List<String> failures, boolean lost, long timeouts, long abandoned, long opened) {

    boolean isSuccess() {
      return failures.isEmpty() && !lost && timeouts == 0;
    }
  }

  private static final Duration WAIT = Duration.ofSeconds(60);
  private static final Duration RECOVERY = Duration.ofSeconds(20);
  private static final AtomicInteger NAMES = new AtomicInteger();

  private final String prefix = "client" + NAMES.incrementAndGet();
  private final NetworkProgram program;
  private final Store.Servers servers;
  private final List<TcpProxy> proxies;
  private final LockClient client;
  private final List<String> failures = new ArrayList<>();
  private Lease lease;
  private List<LongSupplier> closings = List.of();
  private LongSupplier abandoned = this::closed;
  private long timeouts;

  ProxiedClient(NetworkProgram program, Store store, Store.Servers servers) {
    this.program = program;
    this.servers = servers;
    Store.Servers link = servers.withOwnProxies();
    proxies = link.proxies();
    try {
      client = LockClient.connect(link.uri(program.options(store) + "&prefix=" + prefix));
    } catch (RuntimeException failure) {
      link.close();
      throw failure;
    }
  }

  /** Loads classes and opens connections, which would otherwise count against the program. */
  void warmUp() throws Exception {
    freeLock().acquire(WAIT).closeAsync().exceptionally(late -> null).get(60, SECONDS);
  }

  Outcome runAfter(long millis) throws Exception {
    pause(millis);
    lease = freeLock().acquire(WAIT);
    long acceptedBefore = accepted();
    closings = proxies.stream().map(TcpProxy::countClosings).toList();

    program.run(this);

    long replaced = closed() - abandoned.getAsLong();
    return new Outcome(
        List.copyOf(failures),
        lease.lossReason().isPresent(),
        timeouts,
        abandoned.getAsLong(),
        Math.max(0, accepted() - acceptedBefore - replaced));
  }

  // Calls.

  ProxiedClient tryLock() throws Exception {
    return call("tryLock", () -> freeLock().tryLock());
  }

  ProxiedClient acquire() throws Exception {
    return call("acquire", () -> freeLock().tryAcquire(RECOVERY).isPresent());
  }

  ProxiedClient release() throws Exception {
    return call(
        "release",
        () -> {
          lease.close();
          return true;
        });
  }

  /** A call whose correct result is to report the outage. */
  ProxiedClient tryLockInOutage() throws Exception {
    long start = System.nanoTime();
    tryLock();
    // A timeout can end a little early.
    timeouts = (System.nanoTime() - start) / (program.timeout.toNanos() * 9 / 10);
    if (!failures.remove("tryLock: StoreUnavailableException")) {
      failures.add("tryLock: no outage reported");
    }
    return this;
  }

  private ProxiedClient call(String name, Callable<Boolean> call) throws Exception {
    try {
      if (!call.call()) {
        failures.add(name + ": false");
      }
    } catch (HoldfastException | IllegalMonitorStateException failure) {
      failures.add(name + ": " + failure.getClass().getSimpleName());
    }
    return this;
  }

  private DistributedLock freeLock() {
    return client.lock("lock" + NAMES.incrementAndGet());
  }

  /** Waits until the lease is extended or lost. */
  ProxiedClient awaitRenewal() {
    long later = expiryNanos() + program.ttl.toNanos() / 6;
    await("a renewal", () -> lease.lossReason().isPresent() || expiryNanos() - later > 0);
    return this;
  }

  private long expiryNanos() {
    return System.nanoTime() + lease.remaining().toNanos();
  }

  ProxiedClient pause(long millis) throws InterruptedException {
    Thread.sleep(Math.max(0, millis));
    return this;
  }

  // Faults.

  ProxiedClient roundTrip(long millis) {
    for (Direction direction : Direction.values()) {
      proxies.forEach(proxy -> proxy.delay(direction, Duration.ofMillis(millis / 2)));
    }
    return this;
  }

  /** Holds all data back from just before a renewal until it is overdue by the given time. */
  ProxiedClient stallRenewal(long millis) throws InterruptedException {
    await("the next renewal", () -> millisUntilRenewal() > 300 || !lease.isHeld());
    pause(millisUntilRenewal() - 300);
    assertThat(lease.isHeld()).as("the lease is held before the stall").isTrue();
    awaitRequest(holdBack());
    return pause(Math.max(0, millisUntilRenewal()) + millis).endStall();
  }

  /** By the formulas in the manual's page on the session TTL. */
  private long millisUntilRenewal() {
    long ttl = program.ttl.toMillis();
    long safetyMargin = ttl / 100 + Math.min(ttl / 20, 500);
    return lease.remaining().toMillis() + safetyMargin - ttl * 2 / 3;
  }

  /** Holds all data back for the given time from the call's first request. */
  ProxiedClient stall(long millis, Callable<ProxiedClient> call) throws Exception {
    Future<ProxiedClient> result = startStalled(call);
    pause(millis).endStall();
    return result.get(WAIT.toSeconds(), SECONDS);
  }

  private ProxiedClient endStall() {
    long closedInStall = closed();
    abandoned = () -> closedInStall;
    proxies.forEach(TcpProxy::heal);
    return this;
  }

  /** Drops the connections without notice. New ones work. */
  ProxiedClient drop() {
    closings = List.of();
    proxies.forEach(TcpProxy::forgetConnections);
    return this;
  }

  /** Closes the connections and refuses new ones, as when the server is killed. */
  ProxiedClient refuse() {
    // A cut alone could let a stalled request through.
    drop();
    proxies.forEach(TcpProxy::refuse);
    proxies.forEach(TcpProxy::cut);
    return this;
  }

  ProxiedClient refuseDuring(Callable<ProxiedClient> call) throws Exception {
    Future<ProxiedClient> result = startStalled(call);
    refuse();
    return result.get(WAIT.toSeconds(), SECONDS);
  }

  ProxiedClient restore() {
    proxies.forEach(TcpProxy::restore);
    return this;
  }

  ProxiedClient renameIndex() throws SQLException {
    try (Connection connection = DriverManager.getConnection(servers.uri("connectTimeout=30"));
        Statement statement = connection.createStatement()) {
      statement.execute("ALTER INDEX %1$s_resource_pkey RENAME TO %1$s_key".formatted(prefix));
    }
    return this;
  }

  private Future<ProxiedClient> startStalled(Callable<ProxiedClient> call)
      throws InterruptedException {
    CountDownLatch requests = holdBack();
    FutureTask<ProxiedClient> result = new FutureTask<>(call);
    new Thread(result, prefix + "-call").start();
    awaitRequest(requests);
    return result;
  }

  /**
   * Starts a stall, and returns a latch that opens at the first data. A reply counts too, because a
   * call may be queued behind the poll that awaits it.
   */
  private CountDownLatch holdBack() {
    CountDownLatch requests = new CountDownLatch(1);
    for (TcpProxy proxy : proxies) {
      proxy.observeChunks((direction, bytes) -> requests.countDown());
      proxy.blackHole();
    }
    return requests;
  }

  private static void awaitRequest(CountDownLatch requests) throws InterruptedException {
    assertThat(requests.await(WAIT.toSeconds(), SECONDS)).as("a request is stalled").isTrue();
  }

  private static void await(String event, BooleanSupplier condition) {
    Polling.until(WAIT, condition, () -> event);
  }

  private long accepted() {
    return proxies.stream().mapToLong(TcpProxy::connectionsAccepted).sum();
  }

  private long closed() {
    return closings.stream().mapToLong(LongSupplier::getAsLong).sum();
  }

  @Override
  public void close() {
    try {
      restore();
      client.close();
    } finally {
      proxies.forEach(TcpProxy::close);
    }
  }
}
