package dev.holdfast.redis.script;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * The scripts' shortcuts for common cases keep the rules of the general code. A request takes the
 * shortest one only if it omits its default arguments, as the client does.
 */
class FastPathScriptsTest extends ScriptTestBase {

  private static final String SESSION = "s";
  // The connection number that the fixture gives every session.
  private static final String EPOCH = "3";
  private static final String EXPIRED_SESSION = "expired";
  private static final String THREAD_AND_NOTE = "thread\tnote";
  private static final String READER_UNITS = "1";

  @BeforeEach
  void openSessions() {
    fixture.session(SESSION).expiredSession(EXPIRED_SESSION);
  }

  @ForEachRejectedCaller
  void rejectedCaller_getsNoFreeLock(String session, String epoch, String reply) {
    assertThat(callExpectingNoChange(() -> requestLockAs(session, epoch, "request")))
        .isEqualTo(reply);
  }

  @Test
  void anotherRequestOfTheHoldersSession_neitherGetsNorReleasesTheLock() {
    // One ID is a prefix of the other, so that only a comparison of whole IDs tells them apart.
    String holder = "r10";
    String other = "r1";
    fixture.holder(holder, SESSION);
    assertThat(release(other)).isEqualTo("not-holding held");
    assertThat(requestLock(other)).startsWith("queued");
    assertThat(release(other)).isEqualTo("released held");
    assertHolder(holder);
  }

  @Test
  void reader_doesNotJoinAWriterWhoseQueueIsMissing() {
    fixture.holder("writer", SESSION).waiter("waiter", SESSION);
    fixture.redis().command("DEL", fixture.queueKey());
    assertThat(requestReadLock("reader")).startsWith("queued");
  }

  @Test
  void handoff_skipsAFairWaiterWhoseSessionHasExpired() {
    fixture
        .holder("holder", SESSION)
        .fairWaiter("dead", EXPIRED_SESSION)
        .fairWaiter("live", SESSION);
    release("holder");
    assertHolder("live");
  }

  private String requestLock(String requestId) {
    return requestLockAs(SESSION, EPOCH, requestId);
  }

  private String requestLockAs(String session, String epoch, String requestId) {
    return run(Script.REQUEST_LOCK, keys(), session, epoch, requestId, THREAD_AND_NOTE);
  }

  private String requestReadLock(String requestId) {
    return run(
        Script.REQUEST_LOCK, keys(), SESSION, EPOCH, requestId, THREAD_AND_NOTE, READER_UNITS);
  }

  private String release(String requestId) {
    return run(Script.RELEASE_LOCK, keys(), SESSION, EPOCH, requestId);
  }

  private String[] keys() {
    return fixture.lockKeys().forRequests();
  }

  private void assertHolder(String requestId) {
    assertThat(fixture.currentHolder()).isEqualTo(requestId + " " + SESSION);
  }
}
