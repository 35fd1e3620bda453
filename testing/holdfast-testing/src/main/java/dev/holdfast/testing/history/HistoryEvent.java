package dev.holdfast.testing.history;

/**
 * One line of a history log.
 *
 * @param source the log name and line number, for reports; a log is named after its process
 * @param nanos the time on the machine's monotonic clock, see {@link HistoryLog}
 * @param kind the event type
 * @param thread the thread name
 * @param lock the lock name
 * @param request the request's number within the client
 * @param token the fencing token, 0 if there is none, or {@link HistoryLog#UNKNOWN_TOKEN}
 * @param detail depends on the kind; may be empty
 */
public record HistoryEvent(
    String source,
    long nanos,
    Kind kind,
    String thread,
    String lock,
    long request,
    long token,
    String detail) {

  /** The event type. */
  public enum Kind {

    /** A thread is about to request the lock; the detail is a {@link RequestSpec}. */
    REQUEST,

    /** The request has completed; the detail is an {@link Outcome}. */
    OUTCOME,

    /** The thread has acquired a lease. Timestamped after the call returned. */
    ENTER,

    /** The lease reported that it is held. Timestamped before the check. */
    HELD,

    /**
     * The holder has finished a unit of work. The detail is the time at which the lease was due to
     * expire, as read before the work began.
     */
    WORKED,

    /** The lease reported that it is lost. */
    LOST,

    /**
     * The lease was released. Timestamped before the call; the detail is a {@link ReleaseStatus}.
     */
    LEAVE,

    /** The process has exited normally. This is the last event. */
    END
  }

  /** The result of a request. */
  public enum Outcome {
    GRANTED,
    TIMED_OUT,
    INTERRUPTED,
    UNREACHABLE,
    TOO_FEW_REPLICAS,
    PERMITS_NOT_SET,
    SHUT_DOWN,
    CANCELLED,
    FAILED
  }

  /** The result of a release. */
  public enum ReleaseStatus {

    /** The store confirmed the release, so the lease was held until then. */
    RELEASED,

    /** The lease had already been lost. */
    LOST,

    /** The release was not confirmed. */
    UNKNOWN
  }
}
