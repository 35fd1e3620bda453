package dev.holdfast.store.support;

/**
 * The cause of a {@link dev.holdfast.StoreUnavailableException} that concerns only one resource of
 * a responsive store. The engine does not take such a failure for an outage or an overload.
 */
public final class ResourceBlockedException extends RuntimeException {

  private static final long serialVersionUID = 1L;

  public ResourceBlockedException(String message) {
    super(message, null, false, false);
  }

  public static boolean isCauseOf(Throwable failure) {
    return failure.getCause() instanceof ResourceBlockedException;
  }
}
