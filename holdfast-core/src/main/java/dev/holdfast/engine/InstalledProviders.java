package dev.holdfast.engine;

import dev.holdfast.spi.LockStoreProvider;
import java.util.Iterator;
import java.util.List;
import java.util.ServiceConfigurationError;
import java.util.ServiceLoader;
import java.util.stream.Stream;

/**
 * Iterates over the store providers registered with {@link ServiceLoader}, then over the built-in
 * providers, so a provider may appear twice. The built-in list is needed because, in a merged jar,
 * one module's service file often overwrites the others.
 */
final class InstalledProviders implements Iterable<LockStoreProvider> {

  private static final List<String> BUILT_IN =
      List.of(
          "dev.holdfast.memory.MemoryStoreProvider",
          "dev.holdfast.redis.RedisStoreProvider",
          "dev.holdfast.redis.redlock.RedlockStoreProvider",
          "dev.holdfast.etcd.EtcdStoreProvider",
          "dev.holdfast.zookeeper.ZooKeeperStoreProvider",
          "dev.holdfast.jdbc.store.JdbcStoreProvider");

  private final ClassLoader loader = LockStoreProvider.class.getClassLoader();

  /** Loads each provider only when it is reached. */
  @Override
  public Iterator<LockStoreProvider> iterator() {
    return Stream.concat(
            ServiceLoader.load(LockStoreProvider.class, loader).stream()
                .map(ServiceLoader.Provider::get),
            BUILT_IN.stream().flatMap(this::load))
        .iterator();
  }

  private Stream<LockStoreProvider> load(String name) {
    try {
      Class<?> type = Class.forName(name, true, loader);
      return Stream.of(type.asSubclass(LockStoreProvider.class).getConstructor().newInstance());
    } catch (ClassNotFoundException absent) {
      return Stream.empty();
    } catch (ReflectiveOperationException e) {
      throw new ServiceConfigurationError(name + " could not be instantiated", e);
    }
  }
}
