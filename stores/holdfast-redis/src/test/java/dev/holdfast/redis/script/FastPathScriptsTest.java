package dev.holdfast.redis.script;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * The scripts' shortcuts for common cases keep the rules of the general code. A request takes the
 * shortest one only if it omits its default arguments, as the client does.
 */
class FastPathScriptsTest extends ScriptTestBase {

  @BeforeEach
  void openSessions() {
    fixture.session("s").expiredSession("expired");
  }

  private String request(String... arguments) {
    return run(Script.REQUEST_LOCK, fixture.lockKeys().forRequests(), arguments);
  }

  private String release(String request) {
    return run(Script.RELEASE_LOCK, fixture.lockKeys().forRequests(), "s", "3", request);
  }

  @ForEachRejectedCaller
  void rejectedCaller_getsNoFreeLock(String session, String epoch, String reply) {
    assertThat(callExpectingNoChange(() -> request(session, epoch, "r", "t\tn"))).isEqualTo(reply);
  }

  @Test
  void anotherRequestOfTheHoldersSession_neitherGetsNorReleasesTheLock() {
    fixture.holder("r10", "s");
    assertThat(release("r1")).isEqualTo("not-holding held");
    assertThat(request("s", "3", "r1", "t\tn")).startsWith("queued");
    assertThat(release("r1")).isEqualTo("released held");
    assertThat(fixture.currentHolder()).isEqualTo("r10 s");
  }

  @Test
  void reader_doesNotJoinAWriterWhoseQueueIsMissing() {
    fixture.holder("writer", "s").waiter("waiter", "s");
    fixture.redis().command("DEL", fixture.queueKey());
    assertThat(request("s", "3", "r", "t\tn", "1")).startsWith("queued");
  }

  @Test
  void handoff_skipsAFairWaiterWhoseSessionHasExpired() {
    fixture.holder("r", "s").fairWaiter("dead", "expired").fairWaiter("live", "s");
    release("r");
    assertThat(fixture.currentHolder()).isEqualTo("live s");
  }
}
