package dev.holdfast.spring.starter;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.LockClient;
import dev.holdfast.spring.boot.HoldfastConnectionDetails;
import dev.holdfast.spring.boot.store.RedisDetails;
import dev.holdfast.testing.LogCapture;
import dev.holdfast.testing.server.RedisServer;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.boot.SpringBootVersion;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.context.annotation.ImportCandidates;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.util.ClassUtils;

/** Tests what startup logs about the store, with Spring Data Redis on the class path. */
@Tag("slow")
class StoreReportTest {

  private static final String HOST =
      "spring.data.redis.host=localhost spring.data.redis.port=PORT spring.data.redis.password=s3cret";
  private static final String URL = "spring.data.redis.url=redis://:s3cret@localhost:PORT";
  private static final String DATABASE = " spring.data.redis.database=";
  private static final String STRICT = " holdfast.spring.strict=true";

  private static RedisServer redis;

  @RegisterExtension final LogCapture log = LogCapture.inEachTest("dev.holdfast.spring");

  @BeforeAll
  static void start() {
    redis = RedisServer.builder().password("s3cret").start();
  }

  @AfterAll
  static void stop() {
    redis.close();
  }

  @Test
  void oneLine_showsStoreLayoutAndTtl_withoutSecrets() {
    start("holdfast.url=redis://:s3cret@localhost:PORT/1?ttl=10s holdfast.redis.layout=redisson");
    assertThat(log.lines())
        .singleElement()
        .asString()
        .doesNotContain("s3cret")
        .contains(". The address is from holdfast.url (")
        .startsWith(
            "INFO Holdfast keeps locks in redis://localhost:%d/1?layout=redisson, layout redisson, session TTL 10s"
                .formatted(redis.port()));
  }

  @ParameterizedTest
  @CsvSource({
    "spring.data.redis.port=PORT, true",
    "spring.data.redis.port=PORT spring.redis.host=cache, true",
    "holdfast.url=redis://:s3cret@:PORT, true",
    "spring.data.redis.port=PORT spring.data.redis.host=localhost, false",
    "spring.data.redis.url=redis://:s3cret@localhost:PORT, false"
  })
  void localhost_isReportedUnlessASettingNamesIt(String properties, boolean reported) {
    start(properties + " spring.data.redis.password=s3cret");
    assertThat(log.lines()).hasSize(reported ? 2 : 1).noneMatch(it -> it.contains("s3cret"));
    assertThat(log.lines().get(0))
        .startsWith(reported ? "WARNING No host is configured" : "INFO Holdfast keeps locks");
  }

  @ParameterizedTest
  @CsvSource({
    "layout=redisson, holdfast.redis.layout=native",
    "layout=native, holdfast.redis.layout=redisson",
    "eviction=refuse, holdfast.redis.eviction=ignore",
    "longestTtl=40s, holdfast.redis.longest-ttl=0ms",
    "ttl=10s, holdfast.session.ttl=20s",
    "release=sync, holdfast.release=async",
    "lockCache=1s, holdfast.lock-cache=2s"
  })
  void propertyThatOverridesTheAddress_isReported(String option, String property) {
    start("holdfast.url=redis://:s3cret@localhost:PORT?" + option + " " + property);
    assertThat(log.lines()).hasSize(2).noneMatch(it -> it.contains("s3cret"));
    assertThat(log.lines().get(0))
        .startsWith("WARNING " + property + " overrides the option " + option + " in the address");
  }

  @Test
  void propertyThatRepeatsTheAddress_isNotReported() {
    start(
        "holdfast.url=redis://:s3cret@localhost:PORT?layout=redisson&ttl=1m&eviction=ignore"
            + " holdfast.redis.layout=REDISSON holdfast.session.ttl=60s");
    assertThat(log.lines()).singleElement().asString().startsWith("INFO");
  }

  @ParameterizedTest
  @CsvSource({
    // URL path, property; then the database and the ignored setting before Boot 3.5, and since.
    ", 3, 3, , 3, ",
    "/3, , 0, url, 3, ",
    "'', 3, 3, , 0, database",
    "/3, 0, 0, url, 3, database",
    "/3, 4, 4, url, 3, database",
    "/3, 3, 3, , 3, ",
    "'', 0, 0, , 0, "
  })
  void ignoredDatabase_isReported_andTheRemediesKeepTheLocks(
      String path,
      String property,
      int oldUsed,
      String oldIgnored,
      int newUsed,
      String newIgnored) {
    String properties =
        (path == null ? HOST : URL + path) + (property == null ? "" : DATABASE + property);
    for (boolean springData : List.of(true, false)) {
      boolean old = springData && SpringBootVersion.getVersion().startsWith("3.4.");
      int used = old ? oldUsed : newUsed;
      String ignored = old ? oldIgnored : newIgnored;
      if (ignored == null) {
        assertThat(warnings(runner(properties + STRICT, springData), used)).isEmpty();
        continue;
      }
      assertThat(warnings(runner(properties, springData), used))
          .singleElement()
          .asString()
          .contains("redis." + ignored + " names database", "are in database " + used)
          .doesNotContain("s3cret");
      runner(properties + STRICT, springData)
          .run(it -> assertThat(it).getFailure().hasMessageContaining("strict-exempt"));
      for (String remedy :
          List.of(
              URL + "/" + used + DATABASE + used,
              properties + " holdfast.url=" + redis.uri() + "/" + used)) {
        assertThat(warnings(runner(remedy + STRICT, springData), used)).isEmpty();
      }
    }
  }

  @Test
  void ignoredDatabase_canBeExempted() {
    String exempt = STRICT + " holdfast.spring.strict-exempt=spring.data.redis";
    assertThat(warnings(runner(URL + DATABASE + 3 + exempt, false), 0)).isEmpty();
  }

  @Test
  void databaseBesideConnectionDetails_isNotReported() {
    ApplicationContextRunner runner = runner(URL + "/3" + DATABASE + 4 + STRICT);
    assertThat(warnings(runner.withBean(HoldfastConnectionDetails.class, () -> redis::uri), 0))
        .isEmpty();
    // A proxy of another context's details stands for a container's, on either Boot line.
    runner(HOST)
        .run(source -> {
          Object details = new ProxyFactory(source.getBean("redisConnectionDetails")).getProxy();
          assertThat(
                  warnings(
                      runner.withInitializer(it ->
                          it.getBeanFactory().registerSingleton("redisConnectionDetails", details)),
                      0))
              .isEmpty();
        });
  }

  /** Also checks which database holds the locks. */
  private List<String> warnings(ApplicationContextRunner runner, int database) {
    log.clear();
    runner.run(context -> {
      try (LockClient other = LockClient.connect(redis.uri() + "/" + database);
          var lease = context.getBean(LockClient.class).lock("job").acquire()) {
        assertThat(other.lock(lease.name()).isLocked()).isTrue();
      }
    });
    return log.lines().stream().filter(it -> it.startsWith("WARNING")).toList();
  }

  @Test
  void disabledLocks_areReported() {
    runner("holdfast.enabled=false").run(it -> assertThat(it).doesNotHaveBean(LockClient.class));
    assertThat(log.lines()).singleElement().asString().contains("run without locks");
  }

  private static void start(String properties) {
    runner(properties)
        .run(context ->
            assertThat(context).hasSingleBean(LockClient.class).hasSingleBean(RedisDetails.class));
  }

  private static ApplicationContextRunner runner(String properties) {
    return runner(properties, true);
  }

  private static ApplicationContextRunner runner(String properties, boolean springData) {
    List<String> prefixes =
        List.of(
            "dev.holdfast.",
            "org.springframework.boot.data.redis.autoconfigure.DataRedisAuto",
            "org.springframework.boot.autoconfigure.data.redis.RedisAuto");
    // The names of the configurations differ between the Spring Boot lines.
    Class<?>[] configurations =
        ImportCandidates.load(AutoConfiguration.class, null).getCandidates().stream()
            .filter(name -> prefixes.stream().anyMatch(name::startsWith))
            .filter(name -> springData || name.startsWith("dev.holdfast."))
            .map(name -> ClassUtils.resolveClassName(name, null))
            .toArray(Class<?>[]::new);
    return new ApplicationContextRunner()
        .withConfiguration(AutoConfigurations.of(configurations))
        .withPropertyValues("holdfast.fail-fast=true", "spring.data.redis.client-type=lettuce")
        .withPropertyValues(properties.replace("PORT", "" + redis.port()).split(" ", -1));
  }
}
