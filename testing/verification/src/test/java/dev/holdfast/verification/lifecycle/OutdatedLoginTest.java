package dev.holdfast.verification.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.Credentials;
import dev.holdfast.LockClient;
import dev.holdfast.StoreRefusedException;
import dev.holdfast.testing.server.DatabaseProgram;
import dev.holdfast.testing.server.DatabaseServer;
import dev.holdfast.testing.server.EtcdServer;
import dev.holdfast.testing.server.RedisServer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * A secrets manager issues a new user and revokes the rights of the previous one, whose connections
 * stay open.
 */
@Tag("slow")
class OutdatedLoginTest {

  private static final List<String> USERS = List.of("blue", "green");
  private static final String OPTIONS = "ttl=5m&timeout=5s&connectTimeout=30s";

  private static void assertFollowsTheSupplier(String uri, Consumer<String> revokeRights)
      throws InterruptedException {
    AtomicReference<String> user = new AtomicReference<>("blue");
    try (LockClient client =
        LockClient.builder(uri)
            .credentials(() -> new Credentials(String.valueOf(user.get()), "secret"))
            .connect()) {
      client.lock("a").acquire(Duration.ofSeconds(60)).close();

      user.set("green");
      revokeRights.accept("blue");

      assertThat(client.lock("a").tryLock()).isTrue();
      client.lock("a").unlock();

      revokeRights.accept("green");

      assertThatThrownBy(() -> client.lock("a").tryLock())
          .isInstanceOf(StoreRefusedException.class);
    }
  }

  @Test
  void redis() throws InterruptedException {
    try (RedisServer server = RedisServer.start()) {
      for (String user : USERS) {
        server.raw().command("ACL", "SETUSER", user, "on", ">secret", "~*", "&*", "+@all");
      }
      assertFollowsTheSupplier(
          server.uri() + "?" + OPTIONS,
          user -> server.raw().command("ACL", "SETUSER", user, "-@all"));
    }
  }

  @Test
  void etcd() throws InterruptedException {
    try (EtcdServer server = EtcdServer.startWith("--bcrypt-cost=4")) {
      USERS.forEach(user -> server.raw().addUser(user, "secret", "hf/"));
      server.raw().enableAuth("root");
      assertFollowsTheSupplier(
          server.uri() + "?" + OPTIONS,
          user ->
              server.raw().callAsRoot("root", "auth/role/delete", "{\"role\":\"" + user + "\"}"));
    }
  }

  @Test
  void postgresql() throws InterruptedException {
    try (DatabaseServer server = DatabaseServer.start(DatabaseProgram.POSTGRESQL)) {
      LockClient.connect(server.jdbcUrl() + "&createTables=true&" + OPTIONS).close();
      for (String user : USERS) {
        server.raw().execute("CREATE USER " + user);
        server.raw().execute("GRANT ALL ON ALL TABLES IN SCHEMA public TO " + user);
      }
      assertFollowsTheSupplier(
          server.jdbcUrl() + "&" + OPTIONS,
          user -> server.raw().execute("REVOKE ALL ON ALL TABLES IN SCHEMA public FROM " + user));
    }
  }
}
