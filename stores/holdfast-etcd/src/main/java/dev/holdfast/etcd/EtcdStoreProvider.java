package dev.holdfast.etcd;

import dev.holdfast.etcd.connection.EtcdOptions;
import dev.holdfast.spi.LockStore;
import dev.holdfast.spi.LockStoreProvider;
import dev.holdfast.spi.StoreAddress;
import dev.holdfast.spi.StoreContext;
import java.util.Set;

/**
 * Keeps locks in etcd, of version 3.4 or newer.
 *
 * <p>Addresses: {@code etcd://host1:2379,host2:2379,host3:2379} and, with TLS, {@code etcds://…};
 * with a user {@code etcd://user:password@…}. Options: {@code timeout} (of a call, 2s), {@code
 * connectTimeout} (of the first connection, 5s), {@code prefix} (of all keys, hf); with TLS {@code
 * ca} (a PEM file with the issuers to trust), {@code cert} and {@code key} (PEM files of the
 * client).
 */
public final class EtcdStoreProvider implements LockStoreProvider {

  /** For {@link java.util.ServiceLoader}. */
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
