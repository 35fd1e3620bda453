package dev.holdfast.tck.steps;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertAll;

import dev.holdfast.engine.time.SystemTime;
import dev.holdfast.engine.time.TimerThread;
import dev.holdfast.spi.Request;
import dev.holdfast.spi.RequestAnswer;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.spi.StoreContext;
import java.util.EnumSet;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.TestInstance;

/** Two clients of one server, and the loops that repeat a scenario for each step. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@SuppressWarnings("NullAway.Init") // JUnit calls connect().
abstract class StepFixture {

  /** The client whose calls are intercepted. */
  StepClient client;

  StepClient rival;

  private SteppedServer server;
  private TimerThread timer;
  private volatile Supplier<StepFault> faults = () -> StepFault.NONE;
  private int scenarios;

  abstract SteppedServer startServer() throws Exception;

  /** A second layout or dialect shares most failure paths with the first, and needs fewer. */
  Set<StepFault> failures() {
    return EnumSet.complementOf(EnumSet.of(StepFault.NONE));
  }

  @BeforeAll
  final void connect() throws Exception {
    timer = new TimerThread("holdfast-test-steps");
    server = startServer();
    StoreContext context = new StoreContext("steps", "tck-host", 4711, new SystemTime(), timer);
    rival = new StepClient(server.directStore(context));
    client = new StepClient(server.interceptedStore(context, () -> faults.get()));
  }

  @AfterAll
  final void disconnect() {
    assertAll(
        Stream.<AutoCloseable>of(client, rival, timer, server)
            .filter(Objects::nonNull)
            .map(resource -> resource::close));
  }

  /** Repeats a scenario that calls {@link Step#disturb}, with each fault at each step. */
  final void forEachFailure(Consumer<Step> scenario) {
    failures().forEach(fault -> repeat(fault, scenario));
  }

  /** Repeats a scenario that calls {@link Step#interleave}. */
  final void forEachStep(Consumer<Step> scenario) {
    repeat(StepFault.NONE, scenario);
  }

  private void repeat(StepFault fault, Consumer<Step> scenario) {
    for (int position = 1; ; position++) {
      Step step = new Step(position, fault);
      scenarios++;
      try {
        withFaults(step::onCall, () -> scenario.accept(step));
      } catch (AssertionError | RuntimeException failure) {
        throw new AssertionError("Failed at " + step, failure);
      }
      if (!step.wasReached()) {
        assertThat(position).as("the first step that was not reached").isGreaterThan(1);
        return;
      }
    }
  }

  final void withFaults(Supplier<StepFault> next, Runnable action) {
    faults = next;
    try {
      action.run();
    } finally {
      faults = () -> StepFault.NONE;
    }
  }

  /** Each run of a scenario has a name of its own. */
  final ResourceId resource(ResourceKind kind) {
    return new ResourceId(kind, "job" + scenarios);
  }

  final Request tryLock() {
    return request(ResourceKind.LOCK, Request.ALL, /* mayWait= */ false);
  }

  final Request waitForLock() {
    return request(ResourceKind.LOCK, Request.ALL, /* mayWait= */ true);
  }

  final Request request(ResourceKind kind, int units, boolean mayWait) {
    return new Request(newId(), resource(kind), units, mayWait, true, Optional.empty(), "main", "");
  }

  static RequestId newId() {
    return new RequestId(UUID.randomUUID().toString());
  }

  final void assertLockIsFree() {
    rival.release(rival.hold(tryLock()));
  }

  final void assertLockIsHeld() {
    assertThat(rival.send(tryLock())).isEqualTo(new RequestAnswer.Refused());
  }
}
