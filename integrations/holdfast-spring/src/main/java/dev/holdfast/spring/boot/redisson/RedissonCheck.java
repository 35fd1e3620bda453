package dev.holdfast.spring.boot.redisson;

import dev.holdfast.LockClient;
import dev.holdfast.spi.StoreAddress;
import dev.holdfast.spring.boot.HoldfastConfigurationException;
import dev.holdfast.spring.boot.HoldfastProperties;
import dev.holdfast.spring.boot.HoldfastProperties.Layout;
import dev.holdfast.spring.boot.store.StoreChoice;
import dev.holdfast.spring.boot.store.StoreChoice.Store;
import dev.holdfast.spring.report.Reporter;
import dev.holdfast.spring.report.Warning;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.util.ClassUtils;

/**
 * Warns if the application has a {@code RedissonClient}, but no Holdfast client uses Redisson's key
 * layout on the same Redis, or Redisson maps lock names. The two libraries could then hold the same
 * lock at once. Does not instantiate lazy client beans of either library, because they would
 * connect.
 */
public record RedissonCheck(ConfigurableListableBeanFactory beans, HoldfastProperties properties)
    implements SmartInitializingSingleton {

  private static final Logger LOGGER = System.getLogger(RedissonCheck.class.getName());
  private static final String REDISSON_CLIENT = "org.redisson.api.RedissonClient";

  /**
   * Where a lock client keeps its locks.
   *
   * @param store its store
   * @param optionsKnown whether the address includes its options; false for a client that the
   *     application has built, which does not expose them
   * @param redissonLayout whether it shares locks with Redisson on that store
   */
  private record LockLocation(Store store, boolean optionsKnown, boolean redissonLayout) {

    boolean usesServer(Optional<RedissonServer> server) {
      return store.supportsRedissonLayout()
          && server.map(it -> it.matches(store.address(), optionsKnown)).orElse(true);
    }

    String describe() {
      StoreAddress address = store.address();
      String index = store.supportsRedissonLayout() ? address.options().get("db") : null;
      return store.isApplicationDatabase()
          ? "the application's database"
          : address + (index == null ? "" : ", database " + index);
    }
  }

  @Override
  public void afterSingletonsInstantiated() {
    ClassLoader loader = beans.getBeanClassLoader();
    // By setting holdfast.redis.layout=native explicitly, the user declares that no process locks
    // through Redisson any more, so no warning is needed.
    if (properties.redis().layout() == Layout.NATIVE
        || !ClassUtils.isPresent(REDISSON_CLIENT, loader)) {
      return;
    }
    Class<?> type = ClassUtils.resolveClassName(REDISSON_CLIENT, loader);
    for (String name : beans.getBeanNamesForType(type, false, false)) {
      check(name, RedissonServer.of(beans.getSingleton(name)));
    }
  }

  private void check(String bean, Optional<RedissonServer> server) {
    List<LockLocation> locations = locations();
    if (locations.isEmpty()) {
      return;
    }
    if (locations.stream().anyMatch(LockLocation::redissonLayout)) {
      RedissonNameMapper.of(beans.getSingleton(bean)).ifPresent(mapper -> report(bean, mapper));
    }
    if (locations.stream().anyMatch(it -> it.redissonLayout() && it.usesServer(server))) {
      return;
    }
    LockLocation location =
        locations.stream().filter(it -> it.usesServer(server)).findAny().orElse(locations.get(0));
    if (locations.stream().noneMatch(it -> it.store().supportsRedissonLayout())) {
      // The application has chosen a store that Redisson cannot share, so no setting is wrong.
      LOGGER.log(
          Level.INFO,
          "Holdfast keeps its locks in {0}, so they do not exclude those of the RedissonClient"
              + " ''{1}''. Move all users of a lock name to Holdfast at once",
          location.describe(),
          bean);
      return;
    }
    String layoutAdvice =
        location.optionsKnown()
            ? "set holdfast.redis.layout=redisson"
            : "add layout=redisson to the address of your LockClient";
    warn(
        bean,
        location.usesServer(server)
            ? "Holdfast uses its native layout. To share locks, " + layoutAdvice
            : "Holdfast uses %s, and Redisson %s. To share locks, use the same address%s"
                .formatted(
                    location.describe(),
                    server.map(RedissonServer::toString).orElse("Redis"),
                    location.redissonLayout() ? "" : " and " + layoutAdvice));
  }

  private void warn(String bean, String problem) {
    Reporter.of(beans).report(Warning.REDISSON_NOT_EXCLUDED, bean, problem);
  }

  private void report(String bean, RedissonNameMapper mapper) {
    if (mapper.isCoveredBy(properties.keyPrefix())) {
      LOGGER.log(
          Level.INFO,
          "{0}. holdfast.key-prefix adds that prefix only for annotated methods: give LockClient the mapped names",
          mapper.describe());
    } else {
      warn(
          bean,
          mapper.describe()
              + ". To share locks, give Holdfast the mapped names; holdfast.key-prefix adds a prefix for annotated methods");
    }
  }

  /**
   * Returns the location of each lock client. Omits mocks, and the in-memory stores that tests
   * substitute for Redis.
   */
  private List<LockLocation> locations() {
    List<LockLocation> locations = new ArrayList<>();
    for (String name : beans.getBeanNamesForType(LockClient.class, false, false)) {
      try {
        StoreChoice choice = beans.getBeanProvider(StoreChoice.class).getIfAvailable();
        if (choice != null && name.equals(StoreChoice.CLIENT_BEAN)) {
          Store store = choice.get().withLayout(properties.redis().layout());
          locations.add(new LockLocation(store, true, store.layout().equals("redisson")));
        } else if (beans.getSingleton(name) instanceof LockClient client) {
          Store store = new Store(String.valueOf(client.store()), null);
          locations.add(
              new LockLocation(
                  store, false, store.supportsRedissonLayout() && isExclusiveOnly(client)));
        }
      } catch (HoldfastConfigurationException invalid) {
        LOGGER.log(Level.DEBUG, "Cannot compare the bean " + name + " with Redisson", invalid);
      }
    }
    locations.removeIf(it -> it.store().isMemory());
    return locations;
  }

  /**
   * Whether the client refuses read-write locks. A client does not expose its layout, but
   * Redisson's layout has no read-write locks, so a refusal identifies it.
   */
  private static boolean isExclusiveOnly(LockClient client) {
    try {
      var _ = client.readWriteLock("probe");
      return false;
    } catch (UnsupportedOperationException exclusiveOnly) {
      return true;
    }
  }
}
