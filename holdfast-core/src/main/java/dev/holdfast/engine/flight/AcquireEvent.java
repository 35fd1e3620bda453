package dev.holdfast.engine.flight;

import dev.holdfast.AcquireOutcome;
import dev.holdfast.LockKind;
import jdk.jfr.Category;
import jdk.jfr.Description;
import jdk.jfr.Event;
import jdk.jfr.Label;
import jdk.jfr.Name;
import org.jspecify.annotations.Nullable;

/** A Flight Recorder event that spans one acquisition attempt. */
@Name("dev.holdfast.Acquire")
@Label("Lock Acquire")
@Category("Holdfast")
@Description("An attempt to acquire a distributed lock")
public final class AcquireEvent extends Event {

  // Read by the flight recorder only.
  @Label("Kind")
  @Nullable String kind;

  @Label("Lock")
  @Nullable String lock;

  @Label("Outcome")
  @Nullable String outcome;

  void end(LockKind lockKind, String lockName, AcquireOutcome acquireOutcome) {
    kind = lockKind.name();
    lock = lockName;
    outcome = acquireOutcome.name();
    commit();
  }
}
