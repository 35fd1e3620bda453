package dev.holdfast.redis;

import static dev.holdfast.redis.Peer.tryOnceRequest;
import static dev.holdfast.redis.Peer.waitingRequest;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.spi.ReleaseAnswer;
import dev.holdfast.spi.ReleaseAnswer.Outcome;
import dev.holdfast.spi.RequestAnswer.Granted;
import dev.holdfast.testing.server.RawRedis;
import dev.holdfast.testing.server.RedisServer;
import dev.holdfast.testing.server.RedisVersion;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * A replica forwards published messages to its own subscribers, but the primary does not count
 * those subscribers. The primary therefore skips a waiter that is subscribed only at a replica, and
 * must not publish a grant to it.
 */
@ParameterizedClass
@EnumSource(RedisVersion.class)
class ReplicaSubscriberTest {

  @Parameter RedisVersion version;

  @Test
  @Tag("slow")
  void waiterSubscribedAtAReplica_isSkipped_andNotNotified() throws Exception {
    try (RedisServer primary = RedisServer.start(version.assumeAvailable());
        RedisServer replica = RedisServer.builder().version(version).replicaOf(primary).start();
        Peer holder = Peer.connect(primary.uri(), "holder");
        RawRedis raw = primary.raw();
        RawRedis subscriber = replica.raw()) {
      await().until(() -> raw.command("WAIT", "1", "1000").equals(1L));
      holder.request(waitingRequest("r1", "n"));
      String channel;
      try (Peer waiter = Peer.connect(primary.uri(), "waiter")) {
        waiter.request(waitingRequest("r2", "n"));
        channel = "{hf:0}:c:" + waiter.session().id();
      }
      await()
          .until(() -> String.valueOf(raw.command("PUBSUB", "NUMSUB", channel)).contains(", 0]"));
      subscriber.command("HELLO", "3");
      subscriber.send("SUBSCRIBE", channel);
      assertThat(subscriber.awaitPush(Duration.ofSeconds(10))).isPresent();
      assertThat(holder.release("r1", "n")).isEqualTo(new ReleaseAnswer(Outcome.RELEASED, false));
      // Messages are ordered, so a grant message would arrive before this one.
      raw.command("PUBLISH", channel, "last");
      assertThat(subscriber.awaitPush(Duration.ofSeconds(10)).orElseThrow().get(2))
          .isEqualTo("last");
      assertThat(holder.request(tryOnceRequest("r3", "n"))).isInstanceOf(Granted.class);
    }
  }
}
