package dev.holdfast.spi;

import java.util.Set;

/** Creates stores for URI schemes. Discovered through {@link java.util.ServiceLoader}. */
public interface LockStoreProvider {

  /**
   * The schemes that this provider serves.
   *
   * @return lower-case schemes, for example {@code redis}
   */
  Set<String> schemes();

  /**
   * Creates a store without connecting.
   *
   * @param address the store's address; its scheme is one of {@link #schemes}
   * @param context the client's identity and services
   * @return the store
   * @throws IllegalArgumentException if the address is malformed or has an unknown option; the
   *     message never repeats a password
   */
  LockStore create(StoreAddress address, StoreContext context);
}
