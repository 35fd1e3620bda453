package dev.holdfast.redis.simulation;

import dev.holdfast.LockClient;
import dev.holdfast.LockClientBuilder;
import dev.holdfast.spi.LockStore;
import dev.holdfast.spi.LockStoreProvider;
import dev.holdfast.spi.StoreAddress;
import dev.holdfast.spi.StoreContext;
import java.util.Set;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/**
 * Provides the {@code simulated://} scheme, so that a test can build a {@link LockClient} on a
 * store that it creates itself. The store factory is passed through a thread-local.
 */
public final class SimulatedStoreProvider implements LockStoreProvider {

  private static final ThreadLocal<Function<StoreContext, LockStore>> FACTORY = new ThreadLocal<>();

  static LockClient connect(
      Function<StoreContext, LockStore> factory, UnaryOperator<LockClientBuilder> options) {
    FACTORY.set(factory);
    try {
      return options.apply(LockClient.builder("simulated://store")).connect();
    } finally {
      FACTORY.remove();
    }
  }

  @Override
  public Set<String> schemes() {
    return Set.of("simulated");
  }

  @Override
  public LockStore create(StoreAddress address, StoreContext context) {
    return FACTORY.get().apply(context);
  }
}
