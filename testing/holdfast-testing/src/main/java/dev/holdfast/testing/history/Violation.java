package dev.holdfast.testing.history;

/**
 * A rule violation in a history.
 *
 * @param rule the violated rule
 * @param message a description that cites the log lines
 */
public record Violation(Rule rule, String message) {

  /** The rules that a history must satisfy. */
  public enum Rule {

    /** Every log line is a valid event, except possibly a truncated last one. */
    READABLE,

    /** The log of a process that was not killed has an end event. */
    LOG_COMPLETE,

    /** A request ends with exactly one outcome, unless its process was killed. */
    ONE_OUTCOME,

    /** The events of a request are in the order that {@link HistoryLog} specifies. */
    ORDER,

    /** A lease that was reported as lost is never reported as held or released afterwards. */
    LOSS_IS_FINAL,

    /** No two exclusive leases of a lock are valid at the same moment. */
    EXCLUSION,

    /** No read lease is valid at the same moment as an exclusive lease. */
    READ_WRITE,

    /** The permits that are valid at one moment do not exceed the semaphore's capacity. */
    PERMITS,

    /**
     * {@link #EXCLUSION}, {@link #READ_WRITE} and {@link #PERMITS} also apply to the intervals in
     * which holders worked. The holder reads its lease's expiry time before it starts to work. The
     * interval is cut off at that time, whatever the lease reports later.
     */
    WORK_OVERLAP,

    /** No two leases of a lock have the same token, and no token is below 1. */
    TOKEN_UNIQUE,

    /** A later lease of a lock has a higher token, unless both are read leases. */
    TOKEN_INCREASING,

    /** A client whose session was terminated externally detects that before the deadline. */
    FORCED_END_DETECTED
  }

  @Override
  public String toString() {
    return rule + ": " + message;
  }
}
