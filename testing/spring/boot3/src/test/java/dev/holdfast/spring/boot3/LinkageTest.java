package dev.holdfast.spring.boot3;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.springframework.boot.SpringBootVersion;

/**
 * Holdfast is compiled against Spring Boot 3.5 and its libraries. Run on an older line, this finds
 * what it uses that is missing there, also in code that no other test reaches.
 */
class LinkageTest {

  /** A class of each module that a Spring Boot 3 application gets. */
  private static final Set<String> MODULES =
      Set.of(
          "dev.holdfast.guard.jdbc.JdbcGuard",
          "dev.holdfast.jdbc.JdbcLocks",
          "dev.holdfast.micrometer.LockMetrics",
          "dev.holdfast.redis.driver.LettuceDriver",
          "dev.holdfast.spring.Locked",
          "dev.holdfast.spring.boot3.BootVersionCheck");

  /** References that are used only after a check of the version. */
  private static final Set<String> GUARDED =
      Set.of(
          "HibernateVersions: CollectionEntry.postInitialize",
          "HibernateVersions: PersistenceContext.removeEntityHolder",
          // See ReadOnlyEndpointAutoConfiguration.
          "LocksEndpoint: Endpoint.defaultAccess",
          "RedisDetailsAutoConfiguration: Cluster.getSslBundle",
          "RedisDetailsAutoConfiguration: Sentinel.getSslBundle",
          "RedisDetailsAutoConfiguration: Standalone.getSslBundle",
          "ReloadingTls: SslBundles.getBundleNames",
          "LettucePubSub: RedisPubSubAsyncCommands.ssubscribe",
          "LettucePubSub: RedisPubSubAsyncCommands.sunsubscribe");

  @Test
  void everyReference_existsOrIsGuarded() throws Exception {
    Set<String> missing = new TreeSet<>();
    for (String module : MODULES) {
      Class<?> type = Class.forName(module, false, getClass().getClassLoader());
      missing.addAll(
          References.missingFrom(
              Path.of(type.getProtectionDomain().getCodeSource().getLocation().toURI())));
    }

    assertThat(missing).isSubsetOf(GUARDED);
    // Shows that the search finds something where something is missing.
    assertThat(missing.isEmpty()).isEqualTo(SpringBootVersion.getVersion().startsWith("3.5."));
  }
}
