package dev.holdfast.zookeeper;

import dev.holdfast.spi.LockStore;
import dev.holdfast.spi.LockStoreProvider;
import dev.holdfast.spi.StoreAddress;
import dev.holdfast.spi.StoreContext;
import dev.holdfast.zookeeper.connection.ZooKeeperOptions;
import java.util.Set;

/**
 * Keeps locks in ZooKeeper 3.6 or newer.
 *
 * <p>Addresses: {@code zookeeper://host1:2181,host2:2181/chroot} and, with TLS, {@code
 * zookeepers://…}. With {@code layout=curator}, locks are shared with Curator's {@code
 * InterProcessMutex}.
 */
public final class ZooKeeperStoreProvider implements LockStoreProvider {
  /** Creates the provider. Called by {@link java.util.ServiceLoader}. */
  public ZooKeeperStoreProvider() {}

  @Override
  public Set<String> schemes() {
    return Set.of("zookeeper", "zookeepers");
  }

  @Override
  public LockStore create(StoreAddress address, StoreContext context) {
    return new ZooKeeperStore(
        ZooKeeperOptions.of(address, context.credentials().isPresent()), context);
  }
}
