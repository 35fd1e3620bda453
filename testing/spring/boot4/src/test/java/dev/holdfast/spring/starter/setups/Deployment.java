package dev.holdfast.spring.starter.setups;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.Lease;
import dev.holdfast.RevokeMode;
import dev.holdfast.spring.starter.setups.Setup.Store;
import dev.holdfast.testing.proxy.TcpProxy;
import dev.holdfast.testing.server.RedisServer;
import java.time.Duration;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.awaitility.core.ConditionFactory;
import org.springframework.cloud.context.scope.refresh.RefreshScope;

/**
 * A setup at work: two instances of the application on one new database. The first instance is the
 * one that pauses and loses its locks, so it connects through proxies.
 */
final class Deployment implements AutoCloseable {

  static final Duration TIMEOUT = Duration.ofSeconds(30);
  static final String HOST = "127.0.0.1";

  final Setup setup;
  final SetupDatabase database;
  final Instance first;
  final Instance second;
  private final TcpProxy databaseProxy;
  private final TcpProxy redisProxy;
  private final Resources resources = new Resources();

  Deployment(TopologyServers servers, Setup setup) {
    this.setup = setup;
    try {
      database = resources.add(new SetupDatabase(servers, setup));
      int port = servers.entryPort(setup.topology());
      RedisServer redis = servers.redis();
      databaseProxy = resources.add(TcpProxy.ofBytes(HOST, port));
      redisProxy = resources.add(TcpProxy.to(redis.host(), redis.port()));
      first = start(databaseProxy.port(), redisProxy.port());
      second = start(port, redis.port());
    } catch (RuntimeException | Error e) {
      resources.close();
      throw e;
    }
  }

  private Instance start(int databasePort, int redisPort) {
    // Wait until the replica has the tables that were created so far.
    database.openAccount();
    String store =
        setup.store() == Store.SQL ? database.primaryUrl() : "redis://" + HOST + ":" + redisPort;
    return resources.add(new Instance(setup, database.applicationUrl(databasePort), store));
  }

  static ConditionFactory eventually() {
    return await()
        .atMost(TIMEOUT)
        .pollInSameThread()
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofMillis(5));
  }

  /** Replaces the pools of the refresh-scoped data sources. */
  void refresh() {
    for (Instance instance : List.of(first, second)) {
      instance.context.getBean(RefreshScope.class).refreshAll();
    }
  }

  /** Ends a lease of the first instance in the store, and keeps the news from that instance. */
  void endLease(Lease lease) {
    if (setup.store() == Store.SQL) {
      database.endSession(first.locks.status().sessions().get(0).id());
    } else {
      redisProxy.dropPush(1);
      revoke(lease);
    }
  }

  /** Ends a lease of the first instance, and waits until that instance has noticed. */
  void endLeaseWithNotice(Lease lease) {
    revoke(lease);
    eventually().until(() -> !lease.isHeld());
  }

  private void revoke(Lease lease) {
    try {
      second.locks.revoke(lease.name(), lease.fencingToken(), RevokeMode.FORCE, Duration.ZERO);
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    }
  }

  /** Pauses the first instance when it commits this balance. */
  CommitGate pauseCommit(long id, long balance) {
    return database.isPostgresql()
        ? new CommitGate.InTrigger(database.primary, setup.access().table(), id, balance)
        : new CommitGate.InProxy(databaseProxy);
  }

  /**
   * Waits until a call has made progress, or is blocked by a locked row. The SQL store probes a row
   * that was written more than 100 ms ago instead of waiting for it. The server shows no waiter
   * then, so that store's call counts as blocked after a second.
   */
  void awaitUnlessBlocked(BooleanSupplier progress) {
    long end = System.nanoTime() + SECONDS.toNanos(1);
    eventually()
        .until(() ->
            progress.getAsBoolean()
                || database.hasRowWaiter()
                || (setup.store() == Store.SQL && System.nanoTime() - end > 0));
  }

  /** Ends the faults of a scenario. */
  void restore() {
    database.endLag();
    redisProxy.restore();
  }

  void assertNothingLeaks() {
    // Some pools take a connection back asynchronously.
    eventually()
        .atMost(Duration.ofSeconds(10))
        .untilAsserted(() -> {
          assertThat(first.borrowedConnections() + second.borrowedConnections())
              .as("leaked connections")
              .isZero();
          assertThat(database.openTransactions()).as("open transactions").isEmpty();
        });
  }

  @Override
  public void close() {
    resources.close();
  }
}
