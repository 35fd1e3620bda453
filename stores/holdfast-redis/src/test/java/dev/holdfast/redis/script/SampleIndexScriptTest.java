package dev.holdfast.redis.script;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class SampleIndexScriptTest extends ScriptTestBase {

  @BeforeEach
  void setUp() {
    fixture.session("s").expiredSession("expired");
  }

  @Test
  void locksIdleForAMinute_areDueForCleanup_andExpiredSessionsAreRemoved() {
    fixture
        .sequenceCounter(7)
        .pendingRevocations("s", "note")
        .pendingRevocations("expired", "note");
    fixture
        .sweepIndexEntry("{hf:0}:l:old", 61_000)
        .sweepIndexEntry("{hf:0}:l:new", 0)
        .outOfMemory();
    assertThat(fixture.dueForSweep()).containsExactly("{hf:0}:l:old");
    assertThat((List<?>) fixture.redis().command("HKEYS", "{hf:0}:s"))
        .map(String::valueOf)
        .containsExactlyInAnyOrder("#", "s", "!s", "{hf:0}:l:old", "{hf:0}:l:new");
  }

  @Test
  void sample_isBounded() {
    for (int i = 0; i < 200; i++) {
      fixture.sweepIndexEntry("{hf:0}:l:" + i, 61_000);
    }
    assertThat(fixture.dueForSweep()).hasSizeBetween(48, 50);
  }

  /**
   * The sweep index (the list of locks to check for cleanup) shares a Redis hash with the sessions.
   * Older client versions treat every field as a session: they read the first 13 digits of its
   * value as a deadline, and delete the field if that has passed. A leading 9 prevents this.
   */
  @Test
  void sweepIndexEntry_appearsUnexpiredToOlderClientVersions() {
    fixture.run(Script.REQUEST_LOCK, fixture.lockKeys().forRequests(), "s", "3", "r", "");
    assertThat(fixture.hashField("{hf:0}:s", fixture.recordKey())).matches("9[0-9]{16}");
  }
}
