package dev.holdfast.redis;

import static java.time.Duration.ZERO;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.DistributedLock;
import dev.holdfast.ReleaseUnknownException;
import dev.holdfast.testing.proxy.AfterDrop;
import dev.holdfast.testing.proxy.MessageMatcher;
import dev.holdfast.testing.server.RedisServer;
import dev.holdfast.testing.server.RedisVersion;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * The outcome of a release that gets no reply before a restart. The first {@code unlock()} times
 * out and the second reports the outcome, so that the duration of the restart does not matter.
 */
@Tag("slow")
class UnconfirmedReleaseTest {

  private static final String KEY = "{hf:0}:l:n";

  @AutoClose RestartFixture redis;
  private DistributedLock lock;

  @BeforeEach
  void start() {
    redis =
        new RestartFixture(
            RedisServer.start(RedisVersion.DISTRIBUTION.assumeAvailable()), "?longestTtl=0s");
    lock = redis.holder.lock("n");
  }

  @Test
  void releaseThatWasSaved_isUnknown_andTheLockIsFree() throws Exception {
    assertThat(lock.tryLock()).isTrue();
    redis.proxy.refuse();
    redis.proxy.dropReply(MessageMatcher.containing(KEY), AfterDrop.CUT);
    assertUnlockTimesOut();
    assertThat(redis.command("GET", KEY)).isNull();
    redis.server.restartWithData();
    redis.reconnect();

    assertUnlockReportsTheServerChange();
    redis.rival().lock("n").acquire(ZERO).close();
  }

  /** The holder gets the same replies as when its release was saved, so neither may succeed. */
  @Test
  @Tag("full")
  void grantThatWasLost_andGivenToARivalDuringTheWork_isUnknown() throws Exception {
    TestClients.assertCanLock(redis.holder);
    redis.command("SAVE");
    assertThat(lock.tryLock()).isTrue();
    redis.proxy.blackHole();
    redis.server.kill();
    redis.server.restartWithData();
    redis.rival().lock("n").acquire(ZERO).close();
    assertUnlockTimesOut();
    redis.disconnect();
    redis.reconnect();

    assertUnlockReportsTheServerChange();
  }

  @Test
  @Tag("full")
  void releaseThatNeverArrived_succeeds() throws Exception {
    assertThat(lock.tryLock()).isTrue();
    redis.proxy.refuse();
    redis.proxy.dropRequest(MessageMatcher.containing(KEY), AfterDrop.CUT);
    assertUnlockTimesOut();
    assertThat(redis.command("GET", KEY)).isNotNull();
    redis.server.restartWithData();
    redis.reconnect();

    lock.unlock();
    redis.rival().lock("n").acquire(ZERO).close();
  }

  private void assertUnlockTimesOut() {
    assertThatThrownBy(lock::unlock)
        .isInstanceOf(ReleaseUnknownException.class)
        .hasMessageContainingAll("the request timed out", "retries in the background");
  }

  private void assertUnlockReportsTheServerChange() {
    assertThatThrownBy(lock::unlock)
        .isInstanceOf(ReleaseUnknownException.class)
        .hasMessageContainingAll("the server changed", "has no record of the lease")
        .hasMessageNotContainingAny("session", "retries");
  }
}
