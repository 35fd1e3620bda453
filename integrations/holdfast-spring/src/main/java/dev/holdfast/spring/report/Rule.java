package dev.holdfast.spring.report;

/** How a warning is reported. */
record Rule(Frequency frequency, Severity severity) {

  /** How often it is logged. A failure in strict mode occurs every time. */
  enum Frequency {
    EVERY_TIME,
    /** Every time, unless {@code holdfast.spring.warn-on-unproxied} is false. */
    IF_WARN_ON_UNPROXIED,
    ONCE_PER_PLACE,
    /** Once for each combination of a place and its details. */
    ONCE_PER_DETAILS
  }

  /** What strict mode does. An exemption silences all but the first. */
  enum Severity {
    LOGS,
    LOGS_UNLESS_EXEMPT,
    FAILS,
    /** The caller's transaction causes it, and only its end shows whether it is a test's. */
    FAILS_COMMIT,
    /** The same, even without strict mode. */
    REFUSES_COMMIT
  }
}
