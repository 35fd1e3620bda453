package dev.holdfast.engine.flight;

import dev.holdfast.AcquireOutcome;
import dev.holdfast.LockKind;
import dev.holdfast.LossReason;
import java.time.Duration;
import jdk.jfr.FlightRecorder;
import org.jspecify.annotations.Nullable;

/**
 * Emits Flight Recorder events. The {@code jdk.jfr} module is optional, and the first event loads
 * about a hundred classes, so nothing is emitted if the module is missing or the recorder has not
 * been initialized.
 */
public final class FlightEvents {

  private static final boolean JFR_PRESENT = isJfrPresent();

  private FlightEvents() {}

  private static boolean isJfrPresent() {
    try {
      Class.forName("jdk.jfr.Event", false, FlightEvents.class.getClassLoader());
      return true;
    } catch (ClassNotFoundException absent) {
      return false;
    }
  }

  private static boolean isRecorderActive() {
    return JFR_PRESENT && RecorderAccess.isInitialized();
  }

  /** Starts an acquire event; returns null if it is not being recorded. */
  public static @Nullable AcquireEvent beginAcquire() {
    return isRecorderActive() ? AcquireEventFactory.begin() : null;
  }

  public static void endAcquire(
      @Nullable AcquireEvent event, LockKind kind, String lock, AcquireOutcome outcome) {
    if (event != null) {
      event.end(kind, lock, outcome);
    }
  }

  public static void recordRelease(
      LockKind kind, String lock, long fencingToken, Duration held, boolean handedOff) {
    if (isRecorderActive()) {
      new HoldEvent(kind.name(), lock, fencingToken, held.toNanos(), handedOff).commit();
    }
  }

  public static void recordLoss(
      LockKind kind, String lock, long fencingToken, Duration held, LossReason reason) {
    if (isRecorderActive()) {
      new LostEvent(kind.name(), lock, fencingToken, held.toNanos(), reason.name()).commit();
    }
  }

  public static void recordRenewal(String session, boolean success, Duration took) {
    if (isRecorderActive()) {
      new RenewalEvent(session, success, took.toNanos()).commit();
    }
  }

  /** A separate class, so that no JFR class is loaded before the module is known to be present. */
  private static final class RecorderAccess {

    private RecorderAccess() {}

    static boolean isInitialized() {
      return FlightRecorder.isInitialized();
    }
  }

  /** A separate class for the same reason as {@link RecorderAccess}. */
  private static final class AcquireEventFactory {

    private AcquireEventFactory() {}

    static @Nullable AcquireEvent begin() {
      AcquireEvent event = new AcquireEvent();
      if (!event.isEnabled()) {
        return null;
      }
      event.begin();
      return event;
    }
  }
}
