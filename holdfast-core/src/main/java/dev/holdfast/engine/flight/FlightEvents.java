package dev.holdfast.engine.flight;

import dev.holdfast.AcquireOutcome;
import dev.holdfast.LockKind;
import dev.holdfast.LossReason;
import java.time.Duration;
import jdk.jfr.FlightRecorder;
import org.jspecify.annotations.Nullable;

/**
 * The way to the flight recorder. It is a module that a JVM need not have, and it loads a hundred
 * classes for the first event: so nothing happens where it is missing, or before somebody records.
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

  /** A request begins; null if nobody records. */
  public static @Nullable AcquireEvent beginAcquire() {
    return isRecorderActive() ? AcquireEventFactory.begin() : null;
  }

  /** A request has its answer. */
  public static void endAcquire(
      @Nullable AcquireEvent event, LockKind kind, String lock, AcquireOutcome outcome) {
    if (event != null) {
      event.end(kind, lock, outcome);
    }
  }

  /** A lease was released. */
  public static void recordRelease(
      LockKind kind, String lock, long fencingToken, Duration held, boolean handedOff) {
    if (isRecorderActive()) {
      new HoldEvent(kind.name(), lock, fencingToken, held.toNanos(), handedOff).commit();
    }
  }

  /** A lease was lost. */
  public static void recordLoss(
      LockKind kind, String lock, long fencingToken, Duration held, LossReason reason) {
    if (isRecorderActive()) {
      new LostEvent(kind.name(), lock, fencingToken, held.toNanos(), reason.name()).commit();
    }
  }

  /** A renewal has its answer. */
  public static void recordRenewal(String session, boolean success, Duration took) {
    if (isRecorderActive()) {
      new RenewalEvent(session, success, took.toNanos()).commit();
    }
  }

  /** Apart, so that nothing of the recorder is looked at before it is known to be there. */
  private static final class RecorderAccess {

    private RecorderAccess() {}

    static boolean isInitialized() {
      return FlightRecorder.isInitialized();
    }
  }

  /** Apart for the same reason. */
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
