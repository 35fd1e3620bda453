package dev.holdfast.tck;

import dev.holdfast.spi.LockStore;
import dev.holdfast.spi.LockStoreProvider;
import dev.holdfast.spi.StoreAddress;
import dev.holdfast.spi.StoreContext;
import java.util.ServiceLoader;

/** Creates stores for tests that use the SPI without a client. */
public final class Stores {

  private Stores() {}

  /**
   * Creates a store without connecting.
   *
   * @param uri the store's address
   * @param context the client identity, clock and scheduler
   * @return the store
   */
  public static LockStore create(String uri, StoreContext context) {
    StoreAddress address = StoreAddress.parse(uri);
    for (LockStoreProvider provider : ServiceLoader.load(LockStoreProvider.class)) {
      if (provider.schemes().contains(address.scheme())) {
        return provider.create(address, context);
      }
    }
    throw new IllegalArgumentException("No store for '" + address.scheme() + ":'");
  }
}
