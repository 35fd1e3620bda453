package dev.holdfast.tck.moving;

import dev.holdfast.spi.LockStore;
import dev.holdfast.spi.LockStoreProvider;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.StoreAddress;
import dev.holdfast.spi.StoreContext;
import dev.holdfast.store.moving.MovingStore;
import dev.holdfast.tck.Capability;
import dev.holdfast.tck.Feature;
import dev.holdfast.tck.StoreUnderTest;
import dev.holdfast.tck.memory.MemoryUnderTest;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.ServiceLoader;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/** The two stores of a move under one address, as the contract suite needs. */
public final class MovingUnderTest implements StoreUnderTest {

  private static final Map<String, MovingUnderTest> RUNNING = new ConcurrentHashMap<>();

  private final String name = UUID.randomUUID().toString();
  private final StoreUnderTest previous = make("moving.previous");
  private final StoreUnderTest next = make("moving.next");

  /** The properties can name the fixtures of real stores that are on the class path. */
  private static StoreUnderTest make(String property) {
    try {
      return Class.forName(System.getProperty(property, MemoryUnderTest.class.getName()))
          .asSubclass(StoreUnderTest.class)
          .getConstructor()
          .newInstance();
    } catch (ReflectiveOperationException e) {
      throw new LinkageError(e.getMessage(), e);
    }
  }

  public static final class Provider implements LockStoreProvider {
    @Override
    public Set<String> schemes() {
      return Set.of("moving");
    }

    @Override
    public LockStore create(StoreAddress address, StoreContext context) {
      MovingUnderTest stores = RUNNING.get(address.hosts());
      return new MovingStore(store(stores.previous, context), store(stores.next, context), context);
    }

    private static LockStore store(StoreUnderTest store, StoreContext context) {
      StoreAddress address = StoreAddress.parse(store.uri());
      return ServiceLoader.load(LockStoreProvider.class).stream()
          .map(ServiceLoader.Provider::get)
          .filter(provider -> provider.schemes().contains(address.scheme()))
          .findFirst()
          .orElseThrow()
          .create(address, context);
    }
  }

  @Override
  public String uri() {
    RUNNING.put(name, this);
    return "moving://" + name;
  }

  @Override
  public Set<Feature> requiredFeatures() {
    Set<Feature> common = new HashSet<>(previous.requiredFeatures());
    common.retainAll(next.requiredFeatures());
    return common;
  }

  @Override
  public Set<Capability> capabilities() {
    Set<Capability> common = EnumSet.copyOf(previous.capabilities());
    common.retainAll(next.capabilities());
    common.removeAll(
        Set.of(
            // endSession would end only one of the two sessions.
            Capability.END_SESSION,
            Capability.LATCHES,
            Capability.TOGETHER,
            Capability.SERVES_AT_END,
            Capability.EXACT_RELEASE));
    return common;
  }

  @Override
  public List<String> leftovers() {
    return Stream.concat(previous.leftovers().stream(), next.leftovers().stream()).toList();
  }

  @Override
  public List<String> sessions() {
    return next.sessions();
  }

  @Override
  public void endSession(String sessionId) {
    next.endSession(sessionId);
  }

  @Override
  public void forget(ResourceId resource) {
    previous.forget(resource);
    next.forget(resource);
  }

  @Override
  public void close() {
    RUNNING.remove(name);
    previous.close();
    next.close();
  }
}
