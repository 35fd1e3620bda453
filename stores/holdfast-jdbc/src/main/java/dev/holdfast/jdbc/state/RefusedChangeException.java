package dev.holdfast.jdbc.state;

/** A row cannot be changed as requested, and retrying does not help. */
public final class RefusedChangeException extends RuntimeException {

  private static final long serialVersionUID = 1L;

  RefusedChangeException(String message) {
    super(message);
  }
}
