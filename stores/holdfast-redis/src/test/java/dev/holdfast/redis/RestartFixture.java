package dev.holdfast.redis;

import static dev.holdfast.redis.TestClients.WAIT_TIMEOUT;
import static java.time.Duration.ZERO;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.ClientStatus;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockKind;
import dev.holdfast.LockListener;
import dev.holdfast.redis.script.Script;
import dev.holdfast.testing.proxy.MessageMatcher;
import dev.holdfast.testing.proxy.TcpProxy;
import dev.holdfast.testing.server.RawRedis;
import dev.holdfast.testing.server.RedisServer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/** A single server, and a holder whose reconnect a test can delay. */
final class RestartFixture implements AutoCloseable {

  final RedisServer server;
  final TcpProxy proxy;
  final LockClient holder;
  final List<String> reclaimed = new CopyOnWriteArrayList<>();

  private final String options;
  private final List<LockClient> clients = new ArrayList<>();

  /**
   * Takes over a server.
   *
   * @param options those of every client's address, from the question mark on
   */
  RestartFixture(RedisServer server, String options) {
    this(server, "", options);
  }

  RestartFixture(RedisServer server, String login, String options) {
    this.server = server;
    this.options = options;
    this.proxy = TcpProxy.to(server.host(), server.port());
    this.holder = connect("redis://" + login + "127.0.0.1:" + proxy.port() + options, "holder");
    holder.addListener(
        new LockListener() {
          @Override
          public void onReclaimed(LockKind kind, String name) {
            reclaimed.add(name);
          }
        });
  }

  LockClient connect(String uri, String name) {
    LockClient client = LockClient.builder(uri).clientName(name).connect();
    clients.add(client);
    return client;
  }

  LockClient rival() {
    return connect(server.uri() + options, "rival");
  }

  /** Acquires locks whose names are the prefix and a number. */
  List<Lease> hold(String prefix, int count) throws InterruptedException {
    List<Lease> leases = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      leases.add(holder.lock(prefix + i).acquire(WAIT_TIMEOUT));
    }
    return leases;
  }

  /** Keeps the holder away until {@link #reconnect}. */
  void disconnect() {
    proxy.refuse();
    proxy.cut();
    await().until(() -> !isAttached(holder));
  }

  void reconnect() {
    proxy.restore();
    await().atMost(WAIT_TIMEOUT).until(() -> isAttached(holder));
  }

  /** Kills the server, starts it empty, and waits until the holder has recovered. */
  void restartEmpty() {
    disconnect();
    server.restartWithoutData();
    reconnect();
  }

  static MessageMatcher callOf(String script) {
    return MessageMatcher.containing(
        Script.NATIVE.stream()
            .filter(it -> it.file().startsWith(script))
            .findAny()
            .orElseThrow()
            .digest());
  }

  static boolean isAttached(LockClient client) {
    return client.status().sessions().stream().anyMatch(ClientStatus.Session::attached);
  }

  Object command(String... arguments) {
    try (RawRedis raw = server.raw()) {
      return raw.command(arguments);
    }
  }

  boolean isPaused() {
    return command("HGET", "{hf:0}:s", "@") != null;
  }

  void saveSnapshot() {
    command("SAVE");
  }

  /** Asserts that the store has each lease with its token, and refuses it to another client. */
  void assertKept(List<Lease> leases, LockClient other) throws Exception {
    assertThat(leases).isNotEmpty();
    TestClients.assertCanLock(other);
    for (Lease lease : leases) {
      assertThat(other.lock(lease.name()).tryAcquire(ZERO)).as(lease.name()).isEmpty();
      assertThat(lease.isHeld()).as(lease.name()).isTrue();
      assertThat(other.lock(lease.name()).inspect().holders())
          .singleElement()
          .satisfies(stored -> assertThat(stored.fencingToken()).isEqualTo(lease.fencingToken()));
    }
  }

  void assertLost(List<Lease> leases) {
    // isHeld() reads the clock, and so turns false before the timer records the reason.
    await().until(() -> leases.stream().allMatch(lease -> lease.lossReason().isPresent()));
    assertThat(leases).isNotEmpty().noneMatch(Lease::isHeld);
    assertThat(reclaimed).isEmpty();
  }

  @Override
  public void close() {
    clients.forEach(each -> each.shutdown(Duration.ZERO));
    proxy.close();
    server.close();
  }
}
