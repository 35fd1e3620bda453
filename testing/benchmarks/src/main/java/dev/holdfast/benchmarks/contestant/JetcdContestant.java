package dev.holdfast.benchmarks.contestant;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.lease.LeaseKeepAliveResponse;
import io.etcd.jetcd.support.CloseableClient;
import io.grpc.stub.StreamObserver;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;

/**
 * etcd's server-side lock, called through jetcd. etcd identifies the owner by its lease, so each
 * thread needs its own lease for mutual exclusion. The leases are renewed, as in a real
 * application.
 */
final class JetcdContestant implements Contestant {

  private static final long TTL_SECONDS = 30;

  private final Client client;
  private final List<CloseableClient> renewals = new ArrayList<>();

  JetcdContestant(String uri) {
    client = Client.builder().endpoints(uri.replace("etcd://", "http://")).build();
  }

  @Override
  public BenchLock lock(String name) {
    long lease = await(client.getLeaseClient().grant(TTL_SECONDS)).getID();
    renewals.add(client.getLeaseClient().keepAlive(lease, new IgnoringObserver()));
    return new ServerLock(bytes(name), lease);
  }

  private static ByteSequence bytes(String text) {
    return ByteSequence.from(text, StandardCharsets.UTF_8);
  }

  private static <T> T await(CompletableFuture<T> future) {
    try {
      return future.get();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("Interrupted while waiting for etcd", e);
    } catch (ExecutionException e) {
      throw new IllegalStateException("An etcd call failed", e);
    }
  }

  @Override
  public void close() {
    renewals.forEach(CloseableClient::close);
    client.close();
  }

  private final class ServerLock implements TwoCallLock {

    private final ByteSequence name;
    private final long lease;
    private ByteSequence key = ByteSequence.EMPTY;

    ServerLock(ByteSequence name, long lease) {
      this.name = name;
      this.lease = lease;
    }

    @Override
    public void acquire() {
      key = await(client.getLockClient().lock(name, lease)).getKey();
    }

    @Override
    public void release() {
      await(client.getLockClient().unlock(key));
    }
  }

  /** Ignores keep-alive responses; jetcd renews the lease regardless. */
  private static final class IgnoringObserver implements StreamObserver<LeaseKeepAliveResponse> {

    @Override
    public void onNext(LeaseKeepAliveResponse renewed) {}

    @Override
    public void onError(Throwable failure) {}

    @Override
    public void onCompleted() {}
  }
}
