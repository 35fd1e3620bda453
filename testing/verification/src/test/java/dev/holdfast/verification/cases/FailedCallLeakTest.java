package dev.holdfast.verification.cases;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.ClientClosedException;
import dev.holdfast.HoldfastException;
import dev.holdfast.LockClient;
import dev.holdfast.testing.proxy.AfterDrop;
import dev.holdfast.testing.proxy.MessageMatcher;
import dev.holdfast.testing.proxy.TcpProxy;
import dev.holdfast.testing.server.RawRedis;
import dev.holdfast.verification.scenario.RedisFixture;
import dev.holdfast.verification.scenario.TestTimeouts;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Calls that fail in any way leak no session and no request. */
// Closing the client releases whatever a failed test still holds.
@Tag("slow")
@SuppressWarnings("LockNotBeforeTry")
class FailedCallLeakTest {

  private static final Duration TTL = Duration.ofSeconds(2);
  private static final int CALLS = 200;

  @Test
  void failingCalls_leaveNothing() throws Exception {
    try (RedisFixture fixture = RedisFixture.create()) {
      TcpProxy network = fixture.network();
      LockClient holder = fixture.client(Duration.ofSeconds(60));
      holder.lock("k").lock();
      Set<String> outcomes = new TreeSet<>();
      LockClient failing = fixture.client(network, TTL);
      for (int i = 0; i < CALLS; i++) {
        if (i % 20 == 0) {
          network.dropReply(MessageMatcher.command("EVALSHA").nth(3), AfterDrop.CUT);
        }
        if (i % 5 == 0) {
          Thread.currentThread().interrupt();
        }
        outcomes.add(tryLockOutcome(failing, i % 2 == 0));
        assertThat(Thread.interrupted() && i % 5 != 0).isFalse();
      }
      network.refuse();
      network.cut();
      outcomes.add(tryLockOutcome(failing, false));
      network.restore();
      failing.close();
      outcomes.add(tryLockOutcome(failing, true));
      assertThat(outcomes)
          .contains("false", "InterruptedException", ClientClosedException.class.getSimpleName());

      RedisFixture.sleep(TTL.multipliedBy(2));
      // Open a new session, which removes the expired ones from the session table (the Redis hash
      // {hf:0}:s).
      try (LockClient next = LockClient.connect(fixture.server().uri())) {
        next.lock("other").run(TestTimeouts.LONG, lease -> {});
      }

      try (RawRedis raw = fixture.server().raw()) {
        assertThat((Long) raw.command("HLEN", "{hf:0}:s"))
            .as(
                "session table entries: the sequence counter, the longest TTL, the holder's session and its lock")
            .isBetween(3L, 4L);
      }
      assertThat(holder.lock("k").inspect().queue()).isEmpty();
      holder.lock("k").unlock();
      assertThat(fixture.lockKeys()).isEqualTo(List.of());
    }
  }

  private static String tryLockOutcome(LockClient client, boolean fair) {
    try {
      return Boolean.toString(
          (fair ? client.fairLock("k") : client.lock("k")).tryLock(Duration.ofMillis(10)));
    } catch (InterruptedException | HoldfastException e) {
      return e.getClass().getSimpleName();
    }
  }
}
