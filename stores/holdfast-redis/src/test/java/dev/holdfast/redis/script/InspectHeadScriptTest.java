package dev.holdfast.redis.script;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class InspectHeadScriptTest extends ScriptTestBase {

  private AdminScripts.TruncatedListing inspectFirstTwo() {
    Object reply =
        callExpectingNoChange(
            () -> fixture.run(Script.INSPECT_HEAD, fixture.lockKeys().forInspection(), "2"));
    return AdminScripts.parseTruncatedListing(
        ((List<?>) reply).stream().map(String::valueOf).toList());
  }

  @Test
  void aFreeLockHasNoRows() {
    assertThat(inspectFirstTwo())
        .isEqualTo(new AdminScripts.TruncatedListing(0, 0, 0, Integer.MAX_VALUE, List.of()));
  }

  @Test
  void waitersBeyondTheLimitAreCounted_andDeadOnesAreNotListed() {
    fixture.session("s").holder("r0", "s").waiter("r1", "gone").waiter("r2", "s");
    assertThat(inspectFirstTwo().omittedWaiters()).isZero();

    fixture.waiter("r3", "s");

    AdminScripts.TruncatedListing reply = inspectFirstTwo();
    assertThat(reply.omittedWaiters()).isEqualTo(1);
    assertThat(reply.rows()).extracting(AdminScripts.Row::request).containsExactly("", "r2");
  }

  @Test
  void sharedHoldersBeyondTheLimit_areCountedWithTheirUnits() {
    fixture.semaphore();
    fixture.permits(20).session("s");
    for (int i = 0; i < 5; i++) {
      fixture.sharedHolder("r" + i, "s", 3);
    }

    AdminScripts.TruncatedListing reply = inspectFirstTwo();

    assertThat(reply).isEqualTo(new AdminScripts.TruncatedListing(3, 9, 0, 20, reply.rows()));
    assertThat(reply.rows()).hasSize(2);
  }
}
