package dev.holdfast.redis.script;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class MarkWriteScriptTest extends ScriptTestBase {

  private void runMarkWriteScript() {
    assertThat(
            fixture.run(
                Script.WRITE_REPLICATION_MARKER,
                new String[] {ScriptFixture.KEYS.replicationMarker()}))
        .isEqualTo("marked");
  }

  /**
   * The script exists so that a following Redis {@code WAIT} has a write for the replicas to
   * confirm.
   */
  @Test
  void eachCall_isAWrite() {
    long before = serverWriteCount();
    runMarkWriteScript();
    long afterFirst = serverWriteCount();
    runMarkWriteScript();
    assertThat(afterFirst).isGreaterThan(before);
    assertThat(serverWriteCount()).isGreaterThan(afterFirst);
  }

  @Test
  void script_leavesStoredDataUnchanged() {
    runMarkWriteScript();
    assertThat(fixture.snapshot()).isEmpty();

    fixture.redis().command("HSET", ScriptFixture.KEYS.replicationMarker(), "#", "7");
    var before = fixture.snapshot();
    runMarkWriteScript();
    assertThat(fixture.snapshot()).isEqualTo(before);
  }

  @Test
  void outOfMemory_stillWrites() {
    fixture.outOfMemory();
    long before = serverWriteCount();
    runMarkWriteScript();
    assertThat(serverWriteCount()).isGreaterThan(before);
  }

  private long serverWriteCount() {
    return Long.parseLong(
        fixture.redis().info("persistence").getOrDefault("rdb_changes_since_last_save", "0"));
  }
}
