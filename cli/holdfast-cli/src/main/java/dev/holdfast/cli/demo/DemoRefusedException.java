package dev.holdfast.cli.demo;

/** A demo cannot run with the given options. The message gives the reason and a correction. */
public final class DemoRefusedException extends RuntimeException {

  /**
   * Creates the exception.
   *
   * @param message shown to the user
   */
  public DemoRefusedException(String message) {
    super(message);
  }
}
