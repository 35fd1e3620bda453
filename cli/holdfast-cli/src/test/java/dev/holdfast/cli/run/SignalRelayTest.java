package dev.holdfast.cli.run;

import static dev.holdfast.cli.run.SignalRelay.WINDOW_NANOS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.cli.posix.Signal;
import dev.holdfast.cli.tree.SignalScope;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class SignalRelayTest {

  private final AtomicLong groupSignals = new AtomicLong();
  private final SignalRelay relay =
      new SignalRelay(() -> OptionalLong.of(groupSignals.getAndSet(0)), () -> OptionalLong.of(0));
  private final List<SignalScope> delivered = new ArrayList<>();

  private void sendHup(long nanos, boolean toGroup) {
    groupSignals.set(toGroup ? 1 : 0);
    relay.add(Signal.HUP, nanos);
    advance(nanos);
  }

  private void advance(long nanos) {
    relay.deliver(nanos, (signal, scope) -> delivered.add(scope));
  }

  @Test
  void signalSentToPidThenToGroup_isDeliveredOnce() {
    sendHup(0, false);
    sendHup(WINDOW_NANOS - 1, true);
    advance(2 * WINDOW_NANOS);
    assertThat(delivered).containsExactly(SignalScope.GROUP);
  }

  @Test
  void laterSignalsToThePid_areAllForwarded() {
    sendHup(0, true);
    sendHup(WINDOW_NANOS + 1, false);
    sendHup(WINDOW_NANOS + 2, false);
    advance(3 * WINDOW_NANOS);
    assertThat(delivered).containsExactly(SignalScope.GROUP, SignalScope.PID, SignalScope.PID);
  }
}
