package dev.holdfast.redis.script;

import org.junit.jupiter.api.BeforeEach;

/**
 * Base class of the latch script tests. The sessions {@code s} and {@code other} are live, with
 * epoch (connection number) 3, and the session {@code expired} has ended.
 */
abstract class LatchScriptTestBase extends ScriptTestBase {

  LatchFixture latch;

  @BeforeEach
  final void openLatchFixture() {
    latch = new LatchFixture(fixture.session("s").session("other").expiredSession("expired"));
  }
}
