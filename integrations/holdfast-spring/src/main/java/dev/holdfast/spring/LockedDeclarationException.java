package dev.holdfast.spring;

/**
 * A {@link Locked} declaration is invalid, or sets {@link Locked#fenced} where commits cannot be
 * checked against the fencing token, or locked code has left a JPA entity's change unsaved. The
 * message names the method and the problem.
 */
public final class LockedDeclarationException extends IllegalStateException {

  private static final long serialVersionUID = 1L;

  /**
   * Creates the exception.
   *
   * @param message a description of the method, the problem and the fix
   */
  public LockedDeclarationException(String message) {
    super(message);
  }
}
