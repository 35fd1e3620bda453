package dev.holdfast.benchmarks.run;

/** A contestant's process failed, so its measurement cannot continue. */
final class DriverFailedException extends RuntimeException {

  DriverFailedException(String message) {
    super(message);
  }
}
