package dev.holdfast.redis.script;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class MarkWriteScriptTest extends ScriptTestBase {

  private void mark() {
    assertThat(
            fixture.run(Script.MARK_WRITE, new String[] {ScriptFixture.KEYS.replicationMarker()}))
        .isEqualTo("marked");
  }

  /** Without a write, {@code WAIT} would have nothing to confirm. */
  @Test
  void eachCall_isAWrite() {
    long before = changes();
    mark();
    long afterFirst = changes();
    mark();
    assertThat(afterFirst).isGreaterThan(before);
    assertThat(changes()).isGreaterThan(afterFirst);
  }

  @Test
  void marker_leavesStoredDataUnchanged() {
    mark();
    assertThat(fixture.snapshot()).isEmpty();

    fixture.redis().command("HSET", ScriptFixture.KEYS.replicationMarker(), "#", "7");
    var before = fixture.snapshot();
    mark();
    assertThat(fixture.snapshot()).isEqualTo(before);
  }

  @Test
  void outOfMemory_stillWrites() {
    fixture.outOfMemory();
    long before = changes();
    mark();
    assertThat(changes()).isGreaterThan(before);
  }

  private long changes() {
    return Long.parseLong(
        fixture.redis().info("persistence").getOrDefault("rdb_changes_since_last_save", "0"));
  }
}
