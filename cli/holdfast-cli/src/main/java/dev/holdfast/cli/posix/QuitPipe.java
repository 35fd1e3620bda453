package dev.holdfast.cli.posix;

import java.io.IOException;

/**
 * Receives SIGQUIT through a self-pipe, because the JVM accepts no Java handler for it.
 *
 * <p>A native handler must be async-signal-safe, which a callback into Java is not. The handler is
 * therefore the C library's {@code eventfd_write}, which writes eight bytes to the descriptor in
 * its first argument. A handler is called with the signal number, which is 3 for SIGQUIT, so the
 * pipe must be descriptor 3. The start script keeps the JVM from using that descriptor itself.
 */
final class QuitPipe implements AutoCloseable {

  static final int DESCRIPTOR = Signal.QUIT.number();

  private final Libc libc;
  private final int savedDescriptor;

  /** Runs the action on a dedicated thread each time QUIT is received. */
  QuitPipe(Libc libc, Runnable action) throws IOException {
    this.libc = libc;
    savedDescriptor = libc.callChecked("dup", DESCRIPTOR);
    int[] pipe = libc.pipe();
    libc.callChecked("dup2", pipe[1], DESCRIPTOR);
    libc.call("close", pipe[1]);
    libc.call("signal", Signal.QUIT.number(), libc.function("eventfd_write"));
    Thread reader =
        new Thread(
            () -> {
              while (libc.call("read", pipe[0], new long[1], (long) Long.BYTES) > 0) {
                action.run();
              }
            },
            "holdfast-quit");
    reader.setDaemon(true);
    reader.start();
  }

  /** Returns the duplicate of the caller's original descriptor 3. */
  int savedDescriptor() {
    return savedDescriptor;
  }

  /** Stops the reader thread, because an exiting JVM waits 300 ms for a thread in a native call. */
  @Override
  public void close() {
    libc.ignore(Signal.QUIT.number());
    libc.call("close", DESCRIPTOR);
  }
}
