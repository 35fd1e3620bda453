package dev.holdfast.spring.starter.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.holdfast.ClientClosedException;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.testing.server.DatabaseProgram;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.Banner;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;

/** Actuator and shutdown in an application that keeps its locks in its database. */
@Tag("slow")
@ExtendWith(OutputCaptureExtension.class)
class SqlOperationTest {

  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  private final UserSchema database = UserSchema.create(DatabaseProgram.POSTGRESQL);

  @Test
  void actuator_showsTheStore_withoutPasswordsOrRedis(CapturedOutput log) throws Exception {
    try (ServerSocket redis = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
        var context =
            new SpringApplicationBuilder(SqlStoreContract.Application.class)
                .bannerMode(Banner.Mode.OFF)
                .properties(database.properties().toArray(String[]::new))
                .properties(
                    "server.port=0",
                    "management.endpoints.web.exposure.include=*",
                    "management.endpoint.health.show-details=always",
                    "spring.data.redis.host=127.0.0.1",
                    "spring.data.redis.port=" + redis.getLocalPort())
                .run();
        Lease lease = context.getBean(LockClient.class).lock("a").acquire(TIMEOUT)) {
      assertThat(database.hasRecorded(lease.fencingToken())).isTrue();
      assertThat(get(context, "health/holdfast"))
          .contains("\"UP\"", "\"VALID\"", "postgresql://127.0.0.1:");
      assertThat(get(context, "metrics/holdfast.lock.acquire")).contains("[\"jdbc\"]");
      assertThat(get(context, "locks")).contains("\"" + lease.fencingToken() + "\"");
      assertThat(get(context, "locks?name=a")).contains("\"" + lease.fencingToken() + "\"");
      redis.setSoTimeout(1);
      assertThatThrownBy(redis::accept).isInstanceOf(SocketTimeoutException.class);
    }
    assertThat(log.getAll()).doesNotContain("s3cr3t");
  }

  @Test
  void listener_readsFromASocketThatDoesNotDelayNotifications() {
    SqlContexts.runner(database)
        .withPropertyValues("holdfast.client-name=prompt")
        .run(context -> await().atMost(TIMEOUT).until(SqlOperationTest::listenerUsesItsSocket));
  }

  private static boolean listenerUsesItsSocket() {
    return Thread.getAllStackTraces().entrySet().stream()
        .filter(it -> it.getKey().getName().endsWith("-listen-prompt"))
        .flatMap(it -> Stream.of(it.getValue()))
        .anyMatch(it -> it.getClassName().contains("ListenerSocketFactory"));
  }

  private static String get(ConfigurableApplicationContext context, String path)
      throws IOException {
    String port = context.getEnvironment().getRequiredProperty("local.server.port");
    URI uri = URI.create("http://localhost:" + port + "/actuator/" + path);
    try (InputStream response = uri.toURL().openStream()) {
      String body = new String(response.readAllBytes(), StandardCharsets.UTF_8);
      assertThat(body).doesNotContain("s3cr3t");
      return body;
    }
  }

  @Test
  void shutdown_keepsThePoolOpenForHolders_andClosesAllConnections() {
    SqlContexts.runner(database)
        .run(context -> {
          JdbcTemplate jdbc = new JdbcTemplate(context.getBean(DataSource.class));
          LockClient client = context.getBean(LockClient.class);
          Thread closer = new Thread(context::close);
          try (Lease lease = client.lock("a").acquire(TIMEOUT)) {
            closer.start();
            await().atMost(TIMEOUT).until(() -> isShuttingDown(client));
            jdbc.execute("CREATE TABLE written_during_shutdown (id int)");
            assertThat(lease.isHeld()).isTrue();
          }
          closer.join(TIMEOUT.toMillis());
        });
    assertThat(database.tables()).contains("written_during_shutdown");
    JdbcTemplate admin = database.admin();
    assertThat(
            admin.queryForList(
                "SELECT id FROM " + database.name() + ".holdfast_session WHERE id < 'p'"))
        .isEmpty();
    String connections = "SELECT pid FROM pg_stat_activity WHERE usename = ?";
    await().atMost(TIMEOUT).until(() -> admin.queryForList(connections, database.name()).isEmpty());
  }

  private static boolean isShuttingDown(LockClient client) throws InterruptedException {
    try {
      client.lock("b").acquire(TIMEOUT).close();
      return false;
    } catch (ClientClosedException refused) {
      return true;
    }
  }
}
