package dev.holdfast.verification.architecture;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaClass;
import java.util.Set;
import java.util.stream.Stream;

/** The packages of each layer, as patterns. */
final class Layer {

  static final String API = "dev.holdfast";
  static final String SPI = "dev.holdfast.spi..";
  static final String ENGINE = "dev.holdfast.engine..";
  static final String STORE_LAYER = "dev.holdfast.store..";

  private static final Set<String> ENGINE_ENTRY_POINTS =
      Set.of("dev.holdfast.engine.ClientFactory", "dev.holdfast.engine.ClientOptions");

  static final String DEMOS = "dev.holdfast.demo..";
  static final String GUARDS = "dev.holdfast.guard..";
  static final String SPRING_GUARDS = "dev.holdfast.guard.spring..";

  /** What lets other libraries use the locks. */
  static final String[] ADAPTERS = {
    "dev.holdfast.micrometer..", "dev.holdfast.shedlock..", "dev.holdfast.spring.integration.."
  };

  /** One pattern per store. */
  static final String[] STORES = {
    "dev.holdfast.memory..",
    "dev.holdfast.redis..",
    "dev.holdfast.etcd..",
    "dev.holdfast.zookeeper.."
  };

  /** What is in the module holdfast-core. */
  static final String[] CORE = {API, SPI, ENGINE, STORE_LAYER, "dev.holdfast.memory.."};

  private Layer() {}

  /** What of the engine the API may know: the factory, and what it is given. */
  static DescribedPredicate<JavaClass> engineEntryPoints() {
    return DescribedPredicate.describe(
        "door of the engine", javaClass -> ENGINE_ENTRY_POINTS.contains(javaClass.getName()));
  }

  static String[] concat(String[] first, String... more) {
    return Stream.concat(Stream.of(first), Stream.of(more)).toArray(String[]::new);
  }
}
