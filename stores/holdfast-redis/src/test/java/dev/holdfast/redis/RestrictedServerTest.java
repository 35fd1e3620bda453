package dev.holdfast.redis;

import static dev.holdfast.redis.TestClients.WAIT_TIMEOUT;
import static dev.holdfast.redis.TestClients.assertCanLock;
import static dev.holdfast.redis.TestClients.command;
import static dev.holdfast.redis.TestClients.hostAndPort;
import static dev.holdfast.redis.TestClients.lenientBuilder;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.holdfast.LockClient;
import dev.holdfast.StoreRefusedException;
import dev.holdfast.StoreUnavailableException;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.SessionListener.Known;
import dev.holdfast.tck.fixture.SessionLog.Event;
import dev.holdfast.testing.LogCapture;
import dev.holdfast.testing.server.RawRedis;
import dev.holdfast.testing.server.RedisServer;
import dev.holdfast.testing.server.RedisVersion;
import dev.holdfast.testing.server.Twemproxy;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Restrictions of managed services, imitated with ACLs, settings and a proxy. */
class RestrictedServerTest {

  private static RedisServer startServerWithout(String command, RedisVersion version) {
    return RedisServer.builder()
        .version(version.assumeAvailable())
        .user("default", "on nopass ~* &* +@all -" + command)
        .start();
  }

  @ParameterizedTest
  @EnumSource(RedisVersion.class)
  void forbiddenTime_isRefusedAtConnect(RedisVersion version) {
    try (RedisServer server = startServerWithout("time", version)) {
      assertThatThrownBy(() -> lenientBuilder(server.uri()).connect())
          .isInstanceOf(StoreRefusedException.class)
          .hasMessageContaining("forbids TIME in scripts");
    }
  }

  @ParameterizedTest
  @CsvSource({"PUBSUB, EMBEDDED_6_2", "PUBSUB, DISTRIBUTION", "PUBLISH, DISTRIBUTION"})
  void forbiddenMessaging_isLoggedBeforeAnyContention(String command, RedisVersion version)
      throws Exception {
    try (RedisServer server = startServerWithout(command, version);
        LogCapture log = LogCapture.warningsOf("dev.holdfast.redis.connection");
        LockClient client = lenientBuilder(server.uri()).connect()) {
      assertCanLock(client);
      await()
          .atMost(WAIT_TIMEOUT)
          .untilAsserted(() ->
              assertThat(log.messages())
                  .filteredOn(warning -> warning.contains(hostAndPort(server)))
                  .singleElement()
                  .asString()
                  .contains("forbids " + command));
    }
  }

  @Test
  void forbiddenEval_doesNotPreventLocking() throws Exception {
    try (RedisServer server = startServerWithout("eval", RedisVersion.EMBEDDED_6_2);
        LockClient client = lenientBuilder(server.uri()).connect()) {
      assertCanLock(client);
    }
  }

  @Test
  void maxClientsReached_isReportedAsUnavailable() {
    try (RedisServer server = RedisServer.start();
        RawRedis raw = server.raw()) {
      raw.command("CONFIG", "SET", "maxclients", "1");
      assertThatThrownBy(() -> lenientBuilder(server.uri()).connect())
          .isInstanceOf(StoreUnavailableException.class);
    }
  }

  @Test
  @Tag("slow")
  void twemproxy_isNamedAsAPossibleCause() {
    try (RedisServer server = RedisServer.start();
        Twemproxy proxy = Twemproxy.inFrontOf(server)) {
      for (String address :
          List.of(
              "redis://%s",
              "redis://%s?protocol=resp2", "redis-plain://%s", "redis://:s3cret@%s/1")) {
        assertThatThrownBy(lenientBuilder(address.formatted("127.0.0.1:" + proxy.port()))::connect)
            .as(address)
            .hasMessageContaining("twemproxy");
      }
    }
  }

  @ParameterizedTest
  @CsvSource({
    "redis_version:, ERR unknown command 'INFO', twemproxy",
    "opened, ERR Can't execute 'evalsha': only PING / QUIT are allowed in this context, protocol=resp2"
  })
  void proxyError_includesAdvice(String replaced, String error, String advice) throws Exception {
    try (RedisServer server = RedisServer.start();
        RewritingProxy proxy =
            new RewritingProxy(
                server, reply -> reply.contains("\n" + replaced) ? "-" + error + "\r\n" : reply)) {
      assertThatThrownBy(
              () -> {
                try (LockClient client = lenientBuilder("redis://" + proxy.address()).connect()) {
                  assertCanLock(client);
                }
              })
          .isInstanceOf(StoreRefusedException.class)
          .hasMessageContaining(advice);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"run_id", "master_replid"})
  void withoutServerIds_everyReconnectVerifiesHeldLocks(String field) throws Exception {
    try (RedisServer server = RedisServer.start();
        RewritingProxy proxy = RewritingProxy.hiding(server, field);
        Peer peer = Peer.connect("redis://" + proxy.address(), "a")) {
      for (String name : List.of("kept", "lost")) {
        peer.request(Peer.waitingRequest(name, name));
        peer.log.setKnown(new Known(new RequestId(name), Peer.lock(name), true));
      }
      // Imitates a failover to a lagging replica behind a proxy: a key is lost and the connection
      // drops.
      command(server, "DEL", "{hf:0}:l:lost");
      command(server, "CLIENT", "KILL", "USER", "default");
      peer.awaitEvents(Event.Attached.class, 1);
      assertThat(peer.log.events())
          .filteredOn(Event.Attached.class::isInstance)
          .first()
          .satisfies(event ->
              assertThat(((Event.Attached) event).missing())
                  .containsExactly(new RequestId("lost")));
    }
  }

  @Test
  void withoutServerIds_aRedlockNodeHasNoVoteAfterAReconnect() throws Exception {
    String info =
        "redis_version:7.2.0\r\nuptime_in_seconds:99999999\r\nmaxmemory_policy:noeviction";
    String fixedInfoReply = "$" + info.length() + "\r\n" + info + "\r\n";
    // The refused attempt takes the whole timeout.
    String options = "?longestTtl=10m&timeout=3s&nodeTimeout=3s&connectTimeout=30s";
    try (RedisServer server = RedisServer.start();
        RewritingProxy proxy =
            new RewritingProxy(
                server, reply -> reply.contains("redis_version:") ? fixedInfoReply : reply);
        LockClient client =
            LockClient.builder("redlock://" + proxy.address() + options)
                .connectWait(WAIT_TIMEOUT)
                .connect()) {
      assertCanLock(client);
      command(server, "CLIENT", "KILL", "USER", "default");
      await()
          .atMost(WAIT_TIMEOUT)
          .untilAsserted(() ->
              assertThatThrownBy(() -> client.lock("n").tryLock())
                  .hasMessageContaining("has no vote"));
      assertThat(client.storeWarnings()).singleElement().asString().contains("run_id");
    }
  }
}
