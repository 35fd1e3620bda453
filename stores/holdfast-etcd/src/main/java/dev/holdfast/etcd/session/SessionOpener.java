package dev.holdfast.etcd.session;

import static java.util.concurrent.CompletableFuture.failedFuture;

import dev.holdfast.etcd.connection.CallFailedException;
import dev.holdfast.etcd.connection.Cluster;
import dev.holdfast.etcd.connection.FloorKey;
import dev.holdfast.etcd.connection.RpcClient;
import dev.holdfast.etcd.entry.EtcdEntryStore;
import dev.holdfast.etcd.entry.SessionEpoch;
import dev.holdfast.etcd.latch.Latches;
import dev.holdfast.etcd.wire.Compare;
import dev.holdfast.etcd.wire.Op;
import dev.holdfast.etcd.wire.Rpc;
import dev.holdfast.etcd.wire.Rpcs;
import dev.holdfast.etcd.wire.TxnResult;
import dev.holdfast.spi.SessionListener;
import dev.holdfast.spi.StoreSession;
import dev.holdfast.store.ordered.PendingReleases;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Opens a client's sessions: grants an etcd lease and writes the session's key. If a call fails
 * with an unknown outcome, it retries with a new lease and lets the first lease expire. The lease
 * also expires if a gRPC proxy is refused. Thread-safe.
 */
public final class SessionOpener {

  private final Cluster cluster;
  private final RpcClient rpcClient;
  private final PendingReleases pendingReleases;
  private final Latches latches;

  /**
   * Creates an opener whose sessions track their in-flight lock releases in {@code
   * pendingReleases}.
   */
  public SessionOpener(Cluster cluster, PendingReleases pendingReleases) {
    this.cluster = cluster;
    this.rpcClient = cluster.rpcClient();
    this.pendingReleases = pendingReleases;
    this.latches = new Latches(cluster);
  }

  /** Opens a session. Its TTL is rounded up to whole seconds. */
  public CompletionStage<StoreSession> open(Duration ttl, SessionListener listener) {
    return open(ttl, listener, rpcClient.deadline(), rpcClient.maxAttempts());
  }

  private CompletableFuture<StoreSession> open(
      Duration ttl, SessionListener listener, long deadlineNanos, int attempts) {
    long lease = Rpcs.newLeaseId();
    return rpcClient
        .callOnce(Rpcs.grant(lease, ttl), deadlineNanos)
        .thenCompose(grantedSeconds ->
            createSession(lease, Duration.ofSeconds(grantedSeconds), listener, deadlineNanos))
        .exceptionallyCompose(failure ->
            attempts > 1
                    && CallFailedException.isTransient(failure)
                    && rpcClient.hasTimeForRetry(deadlineNanos)
                ? open(ttl, listener, deadlineNanos, attempts - 1)
                : failedFuture(failure));
  }

  private CompletableFuture<StoreSession> createSession(
      long lease, Duration ttl, SessionListener listener, long deadlineNanos) {
    String key = cluster.keys().session(lease);
    Op put = Op.put(key, SessionEpoch.sessionRecord(cluster.context()), lease);
    // Reading the floor lets the first entry be written with the right offset.
    FloorKey floor = cluster.floor();
    Rpc<TxnResult> txn =
        Rpcs.txn(
            List.of(Compare.absent(key)),
            floor.withRead(List.of(put)),
            floor.withRead(List.of(Op.getMetadata(key))));
    return rpcClient
        .callWithRetry(txn, deadlineNanos)
        .thenCombine(cluster.refuseProxies(deadlineNanos), (response, direct) -> response)
        .thenApply(response -> {
          floor.decode(response);
          long epoch =
              response.succeeded() ? response.revision() : response.results().get(0).modRevision();
          var entries = new EtcdEntryStore(cluster, lease, epoch);
          var session = new EtcdSession(cluster, entries, latches, pendingReleases, ttl, listener);
          session.startWatching();
          return cluster.keys().isConcurrencyLayout()
              ? new ConcurrencyLayoutSession(cluster, session)
              : session;
        });
  }
}
