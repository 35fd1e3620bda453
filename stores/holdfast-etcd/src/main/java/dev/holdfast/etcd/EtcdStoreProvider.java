package dev.holdfast.etcd;

import dev.holdfast.etcd.connection.EtcdOptions;
import dev.holdfast.spi.LockStore;
import dev.holdfast.spi.LockStoreProvider;
import dev.holdfast.spi.StoreAddress;
import dev.holdfast.spi.StoreContext;
import java.util.Set;

/**
 * Provides the lock store for etcd 3.4 or newer.
 *
 * <p>Addresses: {@code etcd://host1:2379,host2:2379,host3:2379}, {@code etcds://…} with TLS, and
 * {@code etcd://user:password@…} with authentication. Options: {@code ttl} (of the session), {@code
 * layout} ({@code concurrency} to share locks with {@code etcdctl lock} and etcd's Go client),
 * {@code timeout} (per call, default 2s), {@code connectTimeout} (for the first connection, default
 * 5s) and {@code prefix} (for all keys, default hf). With TLS: {@code ca} (a PEM file of trusted
 * issuers), and {@code cert} and {@code key} (the client's PEM files).
 */
public final class EtcdStoreProvider implements LockStoreProvider {

  /** Called by {@link java.util.ServiceLoader}. */
  public EtcdStoreProvider() {}

  @Override
  public Set<String> schemes() {
    return Set.of("etcd", "etcds");
  }

  @Override
  public LockStore create(StoreAddress address, StoreContext context) {
    return new EtcdStore(EtcdOptions.of(address, context.credentials().isPresent()), context);
  }
}
