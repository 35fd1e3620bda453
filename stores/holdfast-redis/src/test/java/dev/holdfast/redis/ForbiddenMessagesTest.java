package dev.holdfast.redis;

import static dev.holdfast.redis.Peer.get;
import static dev.holdfast.redis.Peer.waitingRequest;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.redis.script.Script;
import dev.holdfast.spi.ReleaseAnswer;
import dev.holdfast.spi.ReleaseAnswer.Outcome;
import dev.holdfast.spi.RequestAnswer.Granted;
import dev.holdfast.spi.RequestAnswer.Queued;
import dev.holdfast.tck.fixture.SessionLog.Event;
import dev.holdfast.testing.server.RawRedis;
import dev.holdfast.testing.server.RedisServer;
import dev.holdfast.testing.server.RedisVersion;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Pub/sub is only an optimization: queueing, release and handoff work on a server that forbids it.
 */
class ForbiddenMessagesTest {

  @ParameterizedTest
  @EnumSource(RedisVersion.class)
  void withoutPubsub_theWaiterIsGrantedAndNotified(RedisVersion version) throws Exception {
    try (RedisServer server = RedisServer.start(version.assumeAvailable());
        RawRedis raw = server.raw();
        Peer a = Peer.connect(server.uri() + Peer.LONG_TIMEOUT, "a");
        Peer b = Peer.connect(server.uri() + Peer.LONG_TIMEOUT, "b")) {
      raw.command("ACL", "SETUSER", "default", "-pubsub");
      handOff(a, b);
      b.awaitEvents(Event.Granted.class, 1);
    }
  }

  @ParameterizedTest
  @EnumSource(RedisVersion.class)
  void withoutPublish_pollsAndRenewalsDeliverGrantsAndRevocations(RedisVersion version)
      throws Exception {
    try (RedisServer server = RedisServer.start(version.assumeAvailable());
        RawRedis raw = server.raw();
        Peer a = Peer.connect(server.uri() + Peer.LONG_TIMEOUT, "a");
        Peer b = Peer.connect(server.uri() + Peer.LONG_TIMEOUT, "b")) {
      raw.command("ACL", "SETUSER", "default", "-publish");
      handOff(a, b);
      Granted polled = (Granted) b.request(waitingRequest("r2", "n"));
      get(a.store().revoke(Peer.lock("n"), polled.grant().sequence(), OptionalLong.empty(), false));
      assertThat(b.log.events()).isEmpty();
      get(b.session().renew());
      b.awaitEvents(Event.Revoked.class, 1);
    }
  }

  private static void handOff(Peer a, Peer b) throws Exception {
    a.request(waitingRequest("r1", "n"));
    assertThat(b.request(waitingRequest("r2", "n"))).isInstanceOf(Queued.class);
    assertThat(a.release("r1", "n")).isEqualTo(new ReleaseAnswer(Outcome.RELEASED, true));
  }

  @Test
  void everyScript_toleratesPubSubErrors_alsoInItsShardedVariant() {
    for (Script script : Script.NATIVE) {
      assertThat(script.text()).as(script.file()).doesNotContain("redis.call('PUB");
      assertThat(script.variant(true).text())
          .as(script.file())
          .doesNotContain("call('PUBLISH'", "'NUMSUB'");
    }
  }
}
