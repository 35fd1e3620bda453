package dev.holdfast.spring.starter.jdbc;

import static dev.holdfast.spring.starter.jdbc.SqlContexts.lockOnce;
import static dev.holdfast.spring.starter.jdbc.SqlContexts.runner;
import static dev.holdfast.spring.starter.jdbc.UserSchema.PASSWORD;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.HikariDataSource;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.spi.Token;
import dev.holdfast.testing.LogCapture;
import dev.holdfast.testing.server.DatabaseProgram;
import dev.holdfast.testing.server.DatabaseServer;
import dev.holdfast.testing.server.PgBouncer;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.postgresql.ds.PGSimpleDataSource;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Scope;
import org.springframework.context.annotation.ScopedProxyMode;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.util.ClassUtils;

/** The client reconnects with the settings that the application's data source has by then. */
@Tag("slow")
class ChangingDataSourceTest {

  private static final Duration TIMEOUT = Duration.ofSeconds(30);
  private static final String ROTATED = "s3cr3t-rotated";
  private static final String CREDENTIALS = "com.zaxxer.hikari.util.Credentials";
  private static final String PROVIDER = "com.zaxxer.hikari.HikariCredentialsProvider";
  private static final String REFRESH_SCOPE =
      "org.springframework.cloud.context.scope.refresh.RefreshScope";
  private static final String LEGACY =
      "com.zaxxer.hikari.legacy.supportUserPassDataSourceOverride=true";

  @RegisterExtension final LogCapture log = LogCapture.inEachTest("dev.holdfast.spring");

  private final AtomicReference<String> password = new AtomicReference<>(PASSWORD);

  static class Refreshed {
    @Bean
    @Scope(scopeName = "refresh", proxyMode = ScopedProxyMode.TARGET_CLASS)
    DataSource dataSource(Supplier<DataSource> pools) {
      return pools.get();
    }
  }

  @Test
  void setCredentials_isFollowed() throws Exception {
    assumeTrue(ClassUtils.isPresent(CREDENTIALS, null), "Needs HikariCP 6");
    UserSchema database = UserSchema.create(DatabaseProgram.POSTGRESQL);
    HikariDataSource pool = pool(database);
    with(pool)
        .run(context -> {
          rotate(database);
          HikariConfig.class
              .getMethod("setCredentials", Class.forName(CREDENTIALS))
              .invoke(pool, credentials(database));
          assertReconnects(context, database, database);
        });
  }

  @Test
  void credentialsProvider_isAskedAgain() throws Exception {
    assumeTrue(ClassUtils.isPresent(PROVIDER, null), "Needs HikariCP 7");
    UserSchema database = UserSchema.create(DatabaseProgram.POSTGRESQL);
    HikariDataSource pool = pool(database);
    Class<?> type = Class.forName(PROVIDER);
    Object provider =
        Proxy.newProxyInstance(
            type.getClassLoader(),
            new Class<?>[] {type},
            (proxy, method, arguments) -> credentials(database));
    HikariConfig.class.getMethod("setCredentialsProvider", type).invoke(pool, provider);
    assertFollowsRotation(with(pool), database);
  }

  @Test
  void overriddenGetPassword_isAskedAgain() {
    UserSchema database = UserSchema.create(DatabaseProgram.POSTGRESQL);
    HikariDataSource pool =
        new HikariDataSource() {
          @Override
          public String getPassword() {
            return password.get();
          }
        };
    pool.setJdbcUrl(database.url());
    pool.setUsername(database.name());
    assertFollowsRotation(with(pool).withSystemProperties(LEGACY), database);
  }

  @Test
  void passwordInTheDriverProperties_isReadAgain() {
    UserSchema database = UserSchema.create(DatabaseProgram.POSTGRESQL);
    HikariDataSource pool = pool(database);
    pool.setPassword(null);
    pool.addDataSourceProperty("password", PASSWORD);
    with(pool)
        .run(context -> {
          rotate(database);
          pool.getDataSourceProperties().put("password", ROTATED);
          assertReconnects(context, database, database);
        });
  }

  @ParameterizedTest
  @EnumSource(names = {"POSTGRESQL", "MARIADB"})
  void replacedTarget_atAnotherAddressOfTheSameTables_keepsHeldLocks(DatabaseProgram program) {
    UserSchema database = UserSchema.create(program);
    DelegatingDataSource source = new DelegatingDataSource(pool(database));
    with(source)
        .run(context -> {
          try (Lease lease = context.getBean(LockClient.class).lock("a").acquire(TIMEOUT)) {
            rotate(database);
            HikariDataSource next = pool(database);
            next.setJdbcUrl(database.url().replace("127.0.0.1", "localhost"));
            source.setTargetDataSource(next);
            terminateConnections(database);
            await().atMost(TIMEOUT).ignoreExceptions().until(() -> lockOther(context) > 0);
            assertThat(lease.isHeld()).isTrue();
          }
        });
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void refreshScope_isFollowed(boolean fenced) {
    assumeTrue(ClassUtils.isPresent(REFRESH_SCOPE, null), "Needs Spring Cloud");
    Class<?> scope = ClassUtils.resolveClassName(REFRESH_SCOPE, null);
    UserSchema database = UserSchema.create(DatabaseProgram.POSTGRESQL);
    Supplier<DataSource> pools = () -> pool(database);
    (fenced ? runner().withBean(DataSourcesTest.FencedService.class) : runner())
        .withBean(scope)
        .withBean(Supplier.class, () -> pools)
        .withUserConfiguration(Refreshed.class)
        .run(context -> {
          rotate(database);
          scope.getMethod("refreshAll").invoke(context.getBean(scope));
          assertReconnects(context, database, database);
        });
  }

  @ParameterizedTest
  @CsvSource({"POSTGRESQL, sql", "POSTGRESQL, property", "POSTGRESQL, server", "MARIADB, catalog"})
  void otherTables_areUsedOnlyOnceNoLockIsHeld(DatabaseProgram program, String setting) {
    UserSchema database = UserSchema.create(program);
    try (DatabaseServer second =
        setting.equals("server") ? DatabaseServer.startWithLogins(program) : null) {
      UserSchema other =
          second == null ? UserSchema.create(program) : sameSchemaOn(second, database);
      if (second == null && database.isPostgres()) {
        // Otherwise the client creates the tables at the new place.
        runner(other).run(context -> assertThat(context).hasNotFailed());
      }
      if (second == null) {
        String grant = database.isPostgres() ? "GRANT %s TO %s" : "GRANT ALL ON %s.* TO %s";
        database.admin().execute(grant.formatted(other.name(), database.name()));
      }
      HikariDataSource pool = pool(database);
      with(pool)
          .run(context -> {
            try (Lease lease = context.getBean(LockClient.class).lock("a").acquire(TIMEOUT)) {
              // The floor is a row of the session table, but no user of the tables.
              context.getBean(LockClient.class).raiseTokens(4_000_000_000_000_000_000L);
              switch (setting) {
                case "sql" -> pool.setConnectionInitSql("SET search_path = " + other.name());
                case "property" -> pool.addDataSourceProperty("currentSchema", other.name());
                case "server" -> pool.setJdbcUrl(other.url());
                default -> pool.setCatalog(other.name());
              }
              assertReconnects(context, database, database);
              assertThat(lease.isHeld()).isTrue();
              assertThat(log.lines().toString())
                  .contains("Locks stay")
                  .doesNotContain("locks move from");
            }
            assertReconnects(context, database, other);
            String sessions =
                "SELECT id FROM %s.holdfast_session WHERE id < 'p' AND id <> 'floor'"
                    .formatted(database.name());
            await().atMost(TIMEOUT).until(() -> database.admin().queryForList(sessions).isEmpty());
            LockClient client = context.getBean(LockClient.class);
            assertThat(client.store()).contains(":" + other.server().port());
            assertThat(client.location()).contains(":" + other.server().port(), other.name());
          });
    }
    assertThat(log.lines().toString()).contains("locks move from").doesNotContain("s3cr3t");
  }

  @Test
  void otherSchema_isRefused_ifTheEarlierSettingsFail() {
    UserSchema database = UserSchema.create(DatabaseProgram.POSTGRESQL);
    UserSchema other = UserSchema.create(DatabaseProgram.POSTGRESQL);
    runner(other).run(context -> assertThat(context).hasNotFailed());
    DelegatingDataSource source = new DelegatingDataSource(pool(database));
    with(source)
        .run(context -> {
          try (Lease lease = context.getBean(LockClient.class).lock("a").acquire(TIMEOUT)) {
            source.setTargetDataSource(pool(other));
            rotate(database);
            terminateConnections(database);
            await()
                .atMost(TIMEOUT)
                .untilAsserted(() ->
                    assertThatThrownBy(() -> lockOther(context))
                        .hasMessageContainingAll("cannot check", other.name(), "holdfast.url"));
            String rows = "SELECT fence FROM " + other.name() + ".holdfast_resource";
            assertThat(other.admin().queryForList(rows)).isEmpty();
            source.setTargetDataSource(pool(database));
            assertReconnects(context, database, database);
            assertThat(lease.isHeld()).isTrue();
          }
        });
  }

  @ParameterizedTest
  @EnumSource(names = {"POSTGRESQL", "MARIADB"})
  void otherTables_areNotUsed_whileAnotherInstanceUsesTheFirst(DatabaseProgram program) {
    UserSchema database = UserSchema.create(program);
    UserSchema other = UserSchema.create(program);
    DelegatingDataSource source = new DelegatingDataSource(pool(database));
    with(source)
        .run(holder ->
            with(source)
                .run(idle -> {
                  LockClient locks = holder.getBean(LockClient.class);
                  try (Lease lease = locks.lock("a").acquire(TIMEOUT)) {
                    source.setTargetDataSource(pool(other));
                    assertReconnects(idle, database, database);
                    assertThat(idle.getBean(LockClient.class).lock("a").tryLock()).isFalse();
                    assertThat(lease.isHeld()).isTrue();
                  }
                }));
    assertThat(other.tables()).isEmpty();
  }

  @ParameterizedTest
  @EnumSource(DatabaseProgram.class)
  void otherTables_areNotUsed_whileAnInstanceThatNeverLockedIsConnected(DatabaseProgram program) {
    UserSchema database = UserSchema.create(program);
    UserSchema other = UserSchema.create(program);
    DelegatingDataSource source = new DelegatingDataSource(pool(database));
    String connections =
        database.isPostgres()
            ? "SELECT pid FROM pg_stat_activity WHERE usename = ?"
            : "SELECT id FROM information_schema.processlist WHERE user = ?";
    String kill = database.isPostgres() ? "SELECT pg_terminate_backend(%s, 30000)" : "KILL %s";
    with(source)
        .run(first -> {
          var ids = database.admin().queryForList(connections, Long.class, database.name());
          with(source)
              .run(idle -> {
                source.setTargetDataSource(pool(other));
                ids.forEach(id -> database.admin().execute(kill.formatted(id)));
                try (Lease lease = first.getBean(LockClient.class).lock("a").acquire(TIMEOUT)) {
                  assertThat(idle.getBean(LockClient.class).lock("a").tryLock()).isFalse();
                }
              });
        });
  }

  @Test
  void behindPgBouncer_noAdvisoryLockIsLeft() {
    try (DatabaseServer server = DatabaseServer.start(DatabaseProgram.POSTGRESQL);
        PgBouncer pooler = PgBouncer.inFrontOf(server)) {
      with(new DriverManagerDataSource(pooler.jdbcUrl()))
          .run(context -> context.getBean(LockClient.class).lock("a").acquire(TIMEOUT).close());

      JdbcTemplate admin = new JdbcTemplate(new DriverManagerDataSource(server.jdbcUrl()));
      assertThat(admin.queryForList("SELECT pid FROM pg_locks WHERE locktype = 'advisory'"))
          .isEmpty();
    }
  }

  @Test
  @Tag("full")
  void otherServer_isUsedAfterOneTtl_ifTheEarlierSettingsFail() {
    UserSchema database = UserSchema.create(DatabaseProgram.POSTGRESQL);
    DelegatingDataSource source = new DelegatingDataSource(pool(database));
    try (DatabaseServer second = DatabaseServer.startWithLogins(DatabaseProgram.POSTGRESQL)) {
      UserSchema other = sameSchemaOn(second, database);
      runner(database)
          .withPropertyValues("holdfast.session.ttl=4s")
          .run(holder ->
              with(source)
                  .withPropertyValues("holdfast.session.ttl=4s")
                  .run(idle -> {
                    Lease lease = holder.getBean(LockClient.class).lock("b").acquire(TIMEOUT);
                    source.setTargetDataSource(pool(other));
                    rotate(database);
                    assertReconnects(idle, database, other);
                    assertThat(lease.isHeld()).isFalse();
                  }));
    }
  }

  @Test
  void otherSchema_isRefused_ifItWasSetInPlace() {
    UserSchema database = UserSchema.create(DatabaseProgram.POSTGRESQL);
    UserSchema other = UserSchema.create(DatabaseProgram.POSTGRESQL);
    database.admin().execute("GRANT %s TO %s".formatted(other.name(), database.name()));
    PGSimpleDataSource source = new PGSimpleDataSource();
    source.setUrl(database.url());
    source.setUser(database.name());
    source.setPassword(PASSWORD);
    with(source)
        .run(context -> {
          source.setCurrentSchema(other.name());
          terminateConnections(database);
          await()
              .atMost(TIMEOUT)
              .untilAsserted(() ->
                  assertThatThrownBy(() -> lockOnce(context))
                      .hasMessageContainingAll("cannot check", other.name()));
        });
    assertThat(other.tables()).isEmpty();
  }

  @Test
  void otherTables_areVerified() {
    UserSchema database = UserSchema.create(DatabaseProgram.MARIADB);
    UserSchema other = UserSchema.create(DatabaseProgram.MARIADB);
    runner(other).run(context -> assertThat(context).hasNotFailed());
    other.admin().execute("ALTER TABLE " + other.name() + ".holdfast_session ENGINE = MyISAM");
    DelegatingDataSource source = new DelegatingDataSource(pool(database));
    with(source)
        .run(context -> {
          source.setTargetDataSource(pool(other));
          terminateConnections(database);
          await()
              .atMost(TIMEOUT)
              .untilAsserted(() ->
                  assertThatThrownBy(() -> lockOnce(context))
                      .hasMessageContaining("not transactional"));
        });
  }

  @Test
  void replacedTarget_withUnknownSettings_namesTheRemedy() {
    UserSchema database = UserSchema.create(DatabaseProgram.POSTGRESQL);
    DelegatingDataSource source = new DelegatingDataSource(pool(database));
    with(source)
        .run(context -> {
          source.setTargetDataSource(new DataSourcesTest.Connector(database));
          terminateConnections(database);
          await()
              .atMost(TIMEOUT)
              .untilAsserted(() ->
                  assertThatThrownBy(() -> lockOnce(context))
                      .hasMessageContainingAll("cannot read", "@HoldfastDataSource"));
          source.setTargetDataSource(pool(database));
          assertReconnects(context, database, database);
        });
  }

  private static UserSchema sameSchemaOn(DatabaseServer server, UserSchema original) {
    UserSchema twin = new UserSchema(server, original.name());
    twin.admin().execute("CREATE USER %s PASSWORD '%s'".formatted(twin.name(), PASSWORD));
    twin.admin().execute("CREATE SCHEMA %1$s AUTHORIZATION %1$s".formatted(twin.name()));
    return twin;
  }

  private void assertFollowsRotation(ApplicationContextRunner runner, UserSchema database) {
    runner.run(context -> {
      rotate(database);
      assertReconnects(context, database, database);
    });
  }

  private static void assertReconnects(ApplicationContext context, UserSchema from, UserSchema to) {
    terminateConnections(from);
    String row = "SELECT 1 FROM " + to.name() + ".holdfast_resource WHERE version >= ?";
    long token =
        await().atMost(TIMEOUT).ignoreExceptions().until(() -> lockOther(context), it -> it > 0);
    assertThat(to.admin().queryForList(row, Token.sequence(token))).isNotEmpty();
  }

  private static long lockOther(ApplicationContext context) throws InterruptedException {
    try (Lease lease = context.getBean(LockClient.class).lock("b").acquire(Duration.ZERO)) {
      return lease.fencingToken();
    }
  }

  private static void terminateConnections(UserSchema database) {
    JdbcTemplate admin = database.admin();
    if (database.isPostgres()) {
      admin.queryForList(
          "SELECT pg_terminate_backend(pid, 30000) FROM pg_stat_activity WHERE usename = ?",
          database.name());
    } else {
      admin.execute("KILL USER " + database.name());
    }
  }

  private void rotate(UserSchema database) {
    String clause = database.isPostgres() ? " PASSWORD '" : " IDENTIFIED BY '";
    database.admin().execute("ALTER USER " + database.name() + clause + ROTATED + "'");
    password.set(ROTATED);
  }

  private Object credentials(UserSchema database) throws ReflectiveOperationException {
    return Class.forName(CREDENTIALS)
        .getMethod("of", String.class, String.class)
        .invoke(null, database.name(), password.get());
  }

  private HikariDataSource pool(UserSchema database) {
    HikariDataSource pool = new HikariDataSource();
    pool.setJdbcUrl(database.url());
    pool.setUsername(database.name());
    pool.setPassword(password.get());
    return pool;
  }

  private static ApplicationContextRunner with(DataSource source) {
    return runner().withBean(DataSource.class, () -> source);
  }
}
