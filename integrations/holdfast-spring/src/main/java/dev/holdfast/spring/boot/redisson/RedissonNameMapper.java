package dev.holdfast.spring.boot.redisson;

import static dev.holdfast.spring.support.Libraries.property;

import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.lang.reflect.Method;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * The custom {@code NameMapper} of a {@code RedissonClient}, which changes the keys of its locks.
 * Read by reflection, like {@link RedissonServer}.
 *
 * @param sampleKey the key of a sample name; that name itself if the mapper cannot be called
 */
record RedissonNameMapper(String sampleKey) {

  private static final Logger LOGGER = System.getLogger(RedissonNameMapper.class.getName());
  private static final String SAMPLE = "order:42";

  /** Empty if the client has the default mapper, or its configuration cannot be read. */
  static Optional<RedissonNameMapper> of(@Nullable Object client) {
    try {
      Object config = property(client, "getConfig");
      // Redisson 4 prefers the Config's mapper. Redisson 3 has only that of the topology.
      return Stream.of(config, RedissonServer.topologySettings(config))
          .flatMap(settings -> Stream.ofNullable(property(settings, "getNameMapper")))
          .filter(mapper -> !mapper.getClass().getName().startsWith("org.redisson."))
          .findFirst()
          .map(mapper -> new RedissonNameMapper(mapSample(mapper)));
    } catch (RuntimeException unreadable) {
      LOGGER.log(Level.DEBUG, "Cannot read Redisson''s NameMapper: {0}", unreadable.getClass());
      return Optional.empty();
    }
  }

  private static String mapSample(Object mapper) {
    try {
      Method map = ClassUtils.getMethod(mapper.getClass(), "map", String.class);
      ReflectionUtils.makeAccessible(map);
      return String.valueOf(ReflectionUtils.invokeMethod(map, mapper, SAMPLE));
    } catch (RuntimeException needsContext) {
      // For example, the mapper reads the tenant of the current request.
      return SAMPLE;
    }
  }

  /** Whether the mapper added a prefix to the sample, and the key prefix starts with it. */
  boolean isCoveredBy(String keyPrefix) {
    int prefixLength = sampleKey.length() - SAMPLE.length();
    return prefixLength > 0
        && sampleKey.endsWith(SAMPLE)
        && keyPrefix.startsWith(sampleKey.substring(0, prefixLength));
  }

  String describe() {
    return sampleKey.equals(SAMPLE)
        ? "Redisson's NameMapper may change lock names"
        : "Redisson's NameMapper turns the name '%s' into '%s'".formatted(SAMPLE, sampleKey);
  }
}
