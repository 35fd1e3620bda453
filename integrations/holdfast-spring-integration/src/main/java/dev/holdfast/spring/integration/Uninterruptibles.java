package dev.holdfast.spring.integration;

/** Runs interruptible calls for methods that must ignore interrupts. */
final class Uninterruptibles {

  /** A call that has no effect if it is interrupted. */
  interface Call<T> {
    T run() throws InterruptedException;
  }

  private Uninterruptibles() {}

  /** Clears the interrupt flag, repeats the call after each interrupt, and restores the flag. */
  static <T> T call(Call<T> call) {
    boolean interrupted = Thread.interrupted();
    try {
      while (true) {
        try {
          return call.run();
        } catch (InterruptedException ignored) {
          interrupted = true;
        }
      }
    } finally {
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }
}
