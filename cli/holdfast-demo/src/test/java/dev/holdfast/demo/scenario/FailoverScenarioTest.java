package dev.holdfast.demo.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.demo.environment.Variant;
import dev.holdfast.demo.event.Event;
import dev.holdfast.demo.event.EventType;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The verdict follows from the events, also from those that a correct lock never causes. */
class FailoverScenarioTest {

  @ParameterizedTest
  @CsvSource({
    "A:ACQUIRED A:RECLAIMED A:RELEASING B:ACQUIRED, A kept the lock, true",
    "A:ACQUIRED B:ACQUIRED A:RECLAIMED A:RELEASING, the lock was granted TWICE, false",
    "A:ACQUIRED A:RECLAIMED A:LOST B:ACQUIRED, the lock was granted TWICE, false",
    "A:ACQUIRED A:RELEASING B:ACQUIRED, '', false"
  })
  void holdfast_passesOnlyIfTheHolderKeptTheLock(String story, String outcome, boolean passed) {
    List<Event> events =
        Arrays.stream(story.split(" "))
            .map(step -> Event.now(step.substring(0, 1), EventType.valueOf(step.substring(2)), ""))
            .toList();
    FailoverScenario scenario = new FailoverScenario();

    assertThat(scenario.outcome(events).orElse("")).isEqualTo(outcome);
    assertThat(scenario.passed(Variant.HOLDFAST, events)).isEqualTo(passed);
    assertThat(scenario.passed(Variant.NAIVE, events)).isTrue();
  }
}
