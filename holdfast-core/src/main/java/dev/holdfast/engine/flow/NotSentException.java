package dev.holdfast.engine.flow;

/** Signals to the engine that a call never left the client. Callers only see its cause. */
public final class NotSentException extends RuntimeException {

  private static final long serialVersionUID = 1L;

  /** Has no stack trace, because an outage creates one for every call. */
  public NotSentException(Throwable reason) {
    super(null, reason, false, false);
  }
}
