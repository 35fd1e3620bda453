package dev.holdfast.etcd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.holdfast.Credentials;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.StoreRefusedException;
import dev.holdfast.StoreUnavailableException;
import dev.holdfast.testing.LogCapture;
import dev.holdfast.testing.proxy.TcpProxy;
import dev.holdfast.testing.server.EtcdServer;
import dev.holdfast.testing.server.RawEtcd;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests changes of passwords, tokens and permissions while a client is running. */
@Tag("slow")
class CredentialsTest {

  private static final Duration WAIT = Duration.ofSeconds(30);
  private static final String WATCHER_COUNT_METRIC = "etcd_debugging_mvcc_watcher_total";

  private static EtcdServer start(String authTokenType) {
    EtcdServer server = EtcdServer.startWith("--bcrypt-cost=4", "--auth-token=" + authTokenType);
    server.raw().addUser("locks", "first", "hf/");
    server.raw().enableAuth("s3cret");
    return server;
  }

  private static String uri(String userInfo, EtcdServer server) {
    return "etcd://" + userInfo + server.hostAndPort() + "?ttl=2m&connectTimeout=30s";
  }

  /**
   * Sets the password of the user "locks". This invalidates the user's auth tokens, even if the
   * password is unchanged.
   */
  private static void setPassword(EtcdServer server, String password) {
    server
        .raw()
        .callAsRoot(
            "s3cret",
            "auth/user/changepw",
            "{\"name\":\"locks\",\"password\":\"" + password + "\"}");
  }

  private static void awaitWatchers(EtcdServer server, int count) {
    RawEtcd raw = server.raw();
    await().atMost(WAIT).until(() -> raw.metric(WATCHER_COUNT_METRIC) == count);
  }

  @Test
  @Tag("slow")
  void supplierIsConsultedAtEachLogin_andMayFailOrHang() throws Exception {
    var password = new AtomicReference<>(CompletableFuture.completedFuture("first"));
    try (EtcdServer server = start("simple");
        LockClient client =
            LockClient.builder(uri("locks@", server))
                .credentials(() -> Credentials.ofPassword(password.get().join()))
                .connect();
        Lease lease = client.lock("n").acquire(WAIT)) {
      password.set(CompletableFuture.failedFuture(new IOException()));
      setPassword(server, "second");
      assertThatThrownBy(() -> client.lock("n").inspect())
          .isInstanceOf(StoreUnavailableException.class)
          .hasMessageContaining("credentials supplier failed");

      password.set(new CompletableFuture<>());
      assertThatThrownBy(() -> client.lock("n").inspect())
          .isInstanceOf(StoreUnavailableException.class)
          .hasMessageContaining("credentials supplier");

      password.get().complete("second");
      client.lock("other").acquire(WAIT).close();
      assertThat(lease.isHeld()).isTrue();
    }
  }

  @Test
  void supplierOverridesAddress_andUserNameIsRequired() throws Exception {
    try (EtcdServer server = start("simple");
        LockClient client =
            LockClient.builder(uri("other:wrong@", server))
                .credentials(() -> new Credentials("locks", "first"))
                .connect()) {
      client.lock("n").acquire(WAIT).close();

      var builderWithoutUser =
          LockClient.builder(uri("", server)).credentials(() -> Credentials.ofPassword("first"));
      assertThatThrownBy(() -> builderWithoutUser.connect().close())
          .isInstanceOf(StoreRefusedException.class)
          .hasMessageContaining("no default user");
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void watchStreamAuthTokenInvalidated_newWaiterIsStillNotified(boolean jwt, @TempDir Path folder)
      throws Exception {
    Path secret = Files.writeString(folder.resolve("secret"), "signing key");
    try (EtcdServer server = start(jwt ? "jwt,sign-method=HS256,priv-key=" + secret : "simple");
        LockClient holder = LockClient.connect(uri("locks:first@", server));
        LockClient waiter = LockClient.connect(uri("locks:first@", server))) {
      Lease held = holder.lock("n").acquire(WAIT);
      waiter.lock("other").acquire(WAIT).close();
      awaitWatchers(server, 2);
      setPassword(server, "first");

      var waiting = waiter.lock("n").acquireAsync(WAIT.multipliedBy(2));

      awaitWatchers(server, 3);
      held.close();
      assertThat(waiting).succeedsWithin(WAIT);
    }
  }

  @Test
  void watchPermissionRevoked_warningIsLogged_andWatchesResumeOnceGranted() throws Exception {
    String role = "{\"name\":\"locks\",\"user\":\"locks\",\"role\":\"locks\"}";
    try (EtcdServer server = start("simple");
        TcpProxy network = TcpProxy.ofBytes("127.0.0.1", server.port());
        LogCapture warnings = LogCapture.warningsOf("dev.holdfast.etcd");
        LockClient client = LockClient.connect("etcd://locks:first@127.0.0.1:" + network.port())) {
      client.lock("n").acquire(WAIT).close();
      server.raw().callAsRoot("s3cret", "auth/user/revoke", role);
      network.cut();

      warnings.awaitMessageWith(":" + network.port(), "refuses a watch");

      awaitWatchers(server, 0);
      server.raw().callAsRoot("s3cret", "auth/user/grant", role);
      awaitWatchers(server, 1);
    }
  }
}
