package dev.holdfast.tck.steps;

/** What happens to one call to the server. */
enum StepFault {
  NONE,
  /** The call never arrives, and times out. */
  TIMEOUT,
  /** The connection breaks before the call arrives. */
  LOST_REQUEST,
  /** The connection breaks after the server has applied the call. */
  LOST_RESPONSE,
  /** The server rejects the call for a temporary reason, such as overload or a deadlock. */
  REJECTION
}
