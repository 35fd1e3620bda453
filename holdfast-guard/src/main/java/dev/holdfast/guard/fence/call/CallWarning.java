package dev.holdfast.guard.fence.call;

import java.text.MessageFormat;
import org.jspecify.annotations.Nullable;

/** The warnings that the proxies give through {@link FencedCall#warn}. */
public enum CallWarning {
  QUERY_NOT_COMMITTED(
      "A fenced method calls a function in {0}, where commits cannot be fenced. Its queries there"
          + " are rolled back, so the function must not write"),
  CLOSED_WITH_WRITES(
      "A connection was closed with uncommitted writes under lock ''{0}''; most pools roll them"
          + " back. Use a transaction if the pool has auto-commit off"),
  ENDED_UNSEEN(
      "A transaction under lock ''{0}'' was ended beneath the fencing proxy of {1}, without a"
          + " check. Later transactions there are checked before each write. Commit through the"
          + " connection that the data source returns"),
  SNAPSHOT_KEPT(
      "A connection of {0} has an open transaction above READ COMMITTED. Fencing keeps it, so calls"
          + " can fail with serialization errors. If a wrapper hides the pool, declare the pool as a"
          + " Spring bean. If the pool runs a validation query, turn its auto-commit on. Otherwise"
          + " use READ COMMITTED"),
  HELD_LEASE_REJECTED("A fenced method holds its lock, but fails: {0}");

  private final String template;

  CallWarning(String template) {
    this.template = template;
  }

  /** Logs it once per subject, or every time if that is null. */
  public void log(FencedCall call, @Nullable String subject, @Nullable Object... arguments) {
    call.warn(subject == null ? null : name() + subject, MessageFormat.format(template, arguments));
  }
}
