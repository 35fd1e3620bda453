package dev.holdfast.spring.starter;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.LockClient;
import dev.holdfast.spring.boot.HoldfastAutoConfiguration;
import dev.holdfast.testing.LogCapture;
import dev.holdfast.testing.server.DatabaseProgram;
import dev.holdfast.testing.server.DatabaseServer;
import dev.holdfast.testing.server.RedisCluster;
import dev.holdfast.testing.server.RedisSentinel;
import dev.holdfast.testing.server.RedisServer;
import java.io.IOException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.UnaryOperator;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.redisson.Redisson;
import org.redisson.api.RLock;
import org.redisson.api.RedissonClient;
import org.redisson.config.Config;
import org.redisson.config.ReadMode;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/** Startup warns exactly when Holdfast and a Redisson bean can really hold one lock at once. */
class RedissonBeanTest {

  private static final String LAYOUT = "holdfast.redis.layout=redisson";
  private static final ApplicationContextRunner RUNNER =
      new ApplicationContextRunner()
          .withConfiguration(AutoConfigurations.of(HoldfastAutoConfiguration.class));

  private static RedisServer redis;
  private static RedissonClient redisson;

  @RegisterExtension final LogCapture log = LogCapture.inEachTest("dev.holdfast.spring");

  @BeforeAll
  static void start() throws IOException {
    redis = RedisServer.builder().password("s3cret").start();
    // The format of the file that spring.redis.redisson.file names.
    redisson =
        Redisson.create(
            Config.fromYAML(
                """
                singleServerConfig:
                  address: "redis://:s3cret@127.0.0.1:%d"
                  database: 2
                  timeout: 60000
                  connectionMinimumIdleSize: 1
                nettyThreads: 2
                """
                    .formatted(redis.port())));
  }

  @AfterAll
  static void stop() {
    redisson.shutdown(0, 10, TimeUnit.SECONDS);
    redis.close();
  }

  @Test
  void sameServerAndLayout_excludeEachOther_withoutAWarning() {
    assertThat(bothAcquire(withUrl(url("/2")).withPropertyValues(LAYOUT))).isFalse();
    assertThat(bothAcquire(withUrl(url("?db=2&layout=redisson")))).isFalse();
    assertThat(bothAcquire(withOwnClient(url("/2?layout=redisson")))).isFalse();
    assertThat(linesAboutRedisson()).isEmpty();
  }

  @Test
  void nativeLayout_isReported() {
    assertThat(bothAcquire(withUrl(url("/2")))).isTrue();
    assertWarned("'redisson'", "native layout", "set " + LAYOUT);
  }

  @Test
  void layoutProperty_doesNotReachTheApplicationsOwnClient() {
    assertThat(bothAcquire(withOwnClient(url("/2")).withPropertyValues(LAYOUT))).isTrue();
    assertWarned("add layout=redisson to the address of your LockClient");
  }

  @Test
  void otherDatabase_isReported() {
    assertThat(bothAcquire(withUrl(url("")).withPropertyValues(LAYOUT))).isTrue();
    assertWarned("Redisson 127.0.0.1:" + redis.port() + ", database 2");
  }

  @Test
  void nameMapper_isReported_andOnlyMentionedIfTheKeyPrefixMatches() {
    Config config = new Config(redisson.getConfig());
    // Redisson 3 has the setting only for each topology.
    boolean global = ClassUtils.hasAtLeastOneMethodWithName(Config.class, "setNameMapper");
    setNameMapper(global ? config : config.useSingleServer(), name -> "shop:" + name);
    RedissonClient client = Redisson.create(config);
    try {
      ApplicationContextRunner runner = withUrl(url("/2")).withPropertyValues(LAYOUT);
      assertThat(bothAcquire(runner, client)).isTrue();
      assertWarned("NameMapper", "'shop:order:42'");
      assertThat(bothAcquire(runner.withPropertyValues("holdfast.key-prefix=shop:"), client))
          .isTrue();
      assertThat(linesAboutRedisson())
          .hasSize(2)
          .last()
          .asString()
          .startsWith("INFO")
          .contains("LockClient");
    } finally {
      client.shutdown(0, 10, TimeUnit.SECONDS);
    }
  }

  @Test
  void nameMapperOfTheTopology_isReported_evenIfItRejectsTheSample() {
    Config config = new Config(redisson.getConfig());
    setNameMapper(
        config.useSingleServer(),
        name -> {
          if (name.endsWith(":42")) {
            throw new IllegalStateException("no tenant");
          }
          return "tenant:" + name;
        });
    RedissonClient client = Redisson.create(config);
    try {
      assertThat(bothAcquire(withUrl(url("/2")).withPropertyValues(LAYOUT), client)).isTrue();
      assertWarned("NameMapper may change");
    } finally {
      client.shutdown(0, 10, TimeUnit.SECONDS);
    }
  }

  /** By reflection, because Redisson 4 has moved the interface to another package. */
  private static void setNameMapper(Object settings, UnaryOperator<String> map) {
    Method setter = ClassUtils.getMethod(settings.getClass(), "setNameMapper", (Class<?>[]) null);
    Object mapper =
        Proxy.newProxyInstance(
            Config.class.getClassLoader(),
            setter.getParameterTypes(),
            (proxy, method, args) ->
                method.getName().equals("map") ? map.apply((String) args[0]) : args[0]);
    ReflectionUtils.invokeMethod(setter, settings, mapper);
  }

  @Test
  void otherServer_isReported() {
    try (RedisServer other = RedisServer.start()) {
      ApplicationContextRunner runner =
          RUNNER.withPropertyValues(
              LAYOUT, "spring.data.redis.port=" + other.port(), "spring.data.redis.database=2");
      assertThat(bothAcquire(runner)).isTrue();
      assertWarned("Holdfast uses redis://localhost:" + other.port(), "127.0.0.1:" + redis.port());
    }
  }

  @Test
  void explicitNativeLayout_andTheInMemoryStore_areNotReported() {
    assertThat(bothAcquire(withUrl(url("/2")).withPropertyValues("holdfast.redis.layout=native")))
        .isTrue();
    assertThat(bothAcquire(withUrl("memory://RedissonBeanTest"))).isTrue();
    assertThat(linesAboutRedisson()).isEmpty();
  }

  @Test
  @Tag("slow")
  void sqlStore_isMentioned_withoutAWarningOrRedisAdvice() {
    try (DatabaseServer database = DatabaseServer.start(DatabaseProgram.POSTGRESQL)) {
      ApplicationContextRunner runner =
          RUNNER
              .withPropertyValues("holdfast.store=jdbc")
              .withBean(DataSource.class, () -> new DriverManagerDataSource(database.jdbcUrl()));
      assertThat(bothAcquire(runner)).isTrue();
    }
    assertThat(linesAboutRedisson())
        .singleElement()
        .asString()
        .startsWith("INFO")
        .contains("the application's database", "'redisson'")
        .doesNotContain("holdfast.redis");
  }

  @Test
  void lazyRedisson_isNotCreated_andOnlyTheLayoutIsChecked() {
    withUrl(url("/2"))
        .withBean(
            "redisson",
            RedissonClient.class,
            () -> {
              throw new AssertionError("created");
            },
            definition -> definition.setLazyInit(true))
        .run(context -> assertThat(context).hasNotFailed());
    assertWarned("native layout");
  }

  @Test
  @Tag("slow")
  void sentinel_isComparedBySentinelsAndDatabase() {
    try (RedisSentinel sentinel = RedisSentinel.builder().start()) {
      Config config = new Config().setNettyThreads(2);
      config
          .useSentinelServers()
          .setMasterName(RedisSentinel.MASTER)
          .addSentinelAddress(sentinel.sentinels().get(0).uri())
          .setReadMode(ReadMode.MASTER)
          .setCheckSentinelsList(false)
          .setTimeout(60_000);
      assertOnlyFirstIsShared(config, sentinel.uri(), sentinel.uri() + "?db=1");
    }
  }

  @Test
  @Tag("slow")
  void cluster_isComparedBySeedNodes() {
    try (RedisCluster cluster = RedisCluster.builder().replicas(0).start()) {
      Config config = new Config().setNettyThreads(2);
      config.useClusterServers().addNodeAddress(cluster.servers().get(0).uri()).setTimeout(60_000);
      assertOnlyFirstIsShared(config, cluster.uri(), url(""));
    }
  }

  @Test
  @Tag("slow")
  void replicatedServers_areComparedByNodesAndDatabase() {
    // In this mode, Redisson 3 ignores a password in the address.
    try (RedisServer node = RedisServer.start()) {
      Config config = new Config().setNettyThreads(2);
      config
          .useReplicatedServers()
          .addNodeAddress(node.uri())
          .setReadMode(ReadMode.MASTER)
          .setTimeout(60_000);
      assertOnlyFirstIsShared(config, node.uri(), node.uri() + "?db=1");
    }
  }

  @Test
  @Tag("slow")
  void fixedPrimary_isComparedByAddressAndDatabase() {
    Config config = new Config().setNettyThreads(2);
    config
        .useMasterSlaveServers()
        .setMasterAddress(url(""))
        .setReadMode(ReadMode.MASTER)
        .setTimeout(60_000);
    assertOnlyFirstIsShared(config, url(""), url("/1"));
  }

  private void assertOnlyFirstIsShared(Config config, String same, String other) {
    RedissonClient client = Redisson.create(config);
    try {
      assertThat(bothAcquire(withUrl(same).withPropertyValues(LAYOUT), client)).isFalse();
      assertThat(linesAboutRedisson()).isEmpty();
      assertThat(bothAcquire(withUrl(other).withPropertyValues(LAYOUT), client)).isTrue();
      assertWarned("use the same address");
    } finally {
      client.shutdown(0, 10, TimeUnit.SECONDS);
    }
  }

  private List<String> linesAboutRedisson() {
    return log.lines().stream()
        .filter(it -> it.matches(".*(RedissonClient|NameMapper).*"))
        .toList();
  }

  private void assertWarned(String... parts) {
    assertThat(linesAboutRedisson())
        .singleElement()
        .asString()
        .startsWith("WARNING")
        .contains(parts)
        .doesNotContain("s3cret");
  }

  private static String url(String pathAndOptions) {
    return "redis://:s3cret@localhost:" + redis.port() + pathAndOptions;
  }

  private static ApplicationContextRunner withUrl(String url) {
    return RUNNER.withPropertyValues("holdfast.url=" + url);
  }

  private static ApplicationContextRunner withOwnClient(String url) {
    return RUNNER.withBean(LockClient.class, () -> LockClient.connect(url));
  }

  private static boolean bothAcquire(ApplicationContextRunner runner) {
    return bothAcquire(runner, redisson);
  }

  private static boolean bothAcquire(ApplicationContextRunner runner, RedissonClient client) {
    AtomicBoolean both = new AtomicBoolean();
    runner
        .withBean("redisson", RedissonClient.class, () -> client)
        .run(context -> {
          try (var lease = context.getBean(LockClient.class).lock("order").acquire()) {
            RLock lock = client.getLock("order");
            both.set(lock.tryLock());
            if (both.get()) {
              lock.unlock();
            }
          }
        });
    return both.get();
  }
}
