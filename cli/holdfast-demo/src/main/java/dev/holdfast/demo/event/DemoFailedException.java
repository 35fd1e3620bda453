package dev.holdfast.demo.event;

/** A demo could not finish, so it has no result. */
public final class DemoFailedException extends RuntimeException {

  private final boolean interrupted;

  /** Creates the exception with a message for the user. */
  public DemoFailedException(String message) {
    this(message, false);
  }

  /**
   * Creates the exception. If {@code interrupted}, the user aborted the demo and the message is not
   * shown.
   */
  public DemoFailedException(String message, boolean interrupted) {
    super(message);
    this.interrupted = interrupted;
  }

  /** Whether the demo was aborted by Ctrl-C or by a closed output pipe, as with {@code head}. */
  public boolean interrupted() {
    return interrupted;
  }
}
