package dev.holdfast.spring.starter;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.springframework.boot.SpringBootVersion;

/**
 * Holdfast is compiled against Spring Boot 3.5 and its libraries, and one starter against 4.1. Run
 * on another line, this finds what it uses that is missing there, also in code that no other test
 * reaches.
 */
class LinkageTest {

  /** A class of each module that an application gets, apart from its starter. */
  private static final Set<String> MODULES =
      Set.of(
          "dev.holdfast.guard.jdbc.JdbcGuard",
          "dev.holdfast.jdbc.JdbcLocks",
          "dev.holdfast.micrometer.LockMetrics",
          "dev.holdfast.redis.driver.LettuceDriver",
          "dev.holdfast.spring.Locked");

  /** References that are used only after a check of the version. */
  private static final Set<String> GUARDED =
      Set.of(
          "HibernateVersions: CollectionEntry.postInitialize",
          "HibernateVersions: LoadQueryInfluencers.getFilterParameterValue",
          "HibernateVersions: PersistenceContext.removeEntityHolder",
          "RedisDetailsAutoConfiguration: Cluster.getSslBundle",
          "RedisDetailsAutoConfiguration: Sentinel.getSslBundle",
          "RedisDetailsAutoConfiguration: Standalone.getSslBundle",
          "LettucePubSub: RedisPubSubAsyncCommands.ssubscribe",
          "LettucePubSub: RedisPubSubAsyncCommands.sunsubscribe");

  @Test
  void everyReference_existsOrIsGuarded() throws Exception {
    Set<String> missing = new TreeSet<>();
    Set<String> modules = new TreeSet<>(MODULES);
    String version = SpringBootVersion.getVersion();
    modules.add("dev.holdfast.spring.boot" + version.charAt(0) + ".BootVersionCheck");
    for (String module : modules) {
      Class<?> type = Class.forName(module, false, getClass().getClassLoader());
      missing.addAll(
          References.missingFrom(
              Path.of(type.getProtectionDomain().getCodeSource().getLocation().toURI())));
    }

    assertThat(missing).isSubsetOf(GUARDED);
    if (version.startsWith("3.")) {
      // Shows that the search finds something where something is missing.
      assertThat(missing.isEmpty()).isEqualTo(version.startsWith("3.5."));
    }
  }
}
