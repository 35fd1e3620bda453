package dev.holdfast.cli.posix;

import com.sun.jna.NativeLong;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;

/**
 * Exits the JVM when {@code q} is pressed. A daemon thread reads the keys, and a shutdown hook
 * restores the terminal's modes.
 *
 * <p>The terminal belongs to the foreground job, so the thread leaves it alone while this process
 * is in the background, and sets the modes again after {@code fg}. It reads Ctrl-Z as a key, so
 * that it can restore the modes before the job stops; not every shell does that.
 */
public final class QuitKey {

  private static final int STDIN = 0;
  private static final int STDOUT = 1;
  private static final int POLL_MILLIS = 200;
  private static final int POLLIN = 1;
  private static final int SIGTSTP = 20;
  private static final int SIGTTIN = 21;
  private static final int SIGTTOU = 22;
  private static final int TCSANOW = 0;

  // The size of struct termios, offsets in it, and bits of c_lflag.
  private static final int TERMIOS_SIZE = 60;
  private static final int LFLAG = 12;
  private static final int CC = 17;
  private static final int VTIME = CC + 5;
  private static final int VMIN = CC + 6;
  private static final int VSUSP = CC + 10;
  private static final int ICANON = 0x2;
  private static final int ECHO = 0x8;

  private final Libc libc;

  // Guarded by this.
  private byte[] originalModes = new byte[TERMIOS_SIZE];
  private byte[] singleKeyModes = {};
  private boolean exiting;

  private QuitKey(Libc libc) {
    this.libc = libc;
  }

  /**
   * Starts to read keys if standard input and output are terminals. In a pipeline, the input
   * belongs to another program, such as a pager.
   */
  public static void install() {
    Libc libc;
    try {
      libc = Libc.load();
    } catch (IOException noNativeCalls) {
      return; // Ctrl-C still works.
    }
    if (libc.call("isatty", STDIN) != 1 || libc.call("isatty", STDOUT) != 1) {
      return;
    }
    // The job may move to the background just before it accesses the terminal. These signals would
    // then stop it.
    libc.ignore(SIGTTIN);
    libc.ignore(SIGTTOU);
    QuitKey key = new QuitKey(libc);
    Runtime.getRuntime().addShutdownHook(new Thread(key::onExit, "holdfast-terminal-restore"));
    key.claimTerminal();
    Thread reader = new Thread(key::readKeys, "holdfast-keys");
    reader.setDaemon(true);
    reader.start();
  }

  private void readKeys() {
    byte[] key = new byte[1];
    try {
      while (true) {
        if (claimTerminal() && !awaitInput()) {
          continue;
        }
        if (!claimTerminal() || libc.call("read", STDIN, key, new NativeLong(1)) != 1) {
          Thread.sleep(POLL_MILLIS);
        } else if (key[0] == 'q' || key[0] == 'Q') {
          // Exits at once, like Ctrl-C, without waiting for a slow store.
          System.exit(0);
        } else if (isSuspendKey(key[0])) {
          restoreModes();
          libc.call("kill", 0, SIGTSTP);
          Thread.sleep(POLL_MILLIS); // The signal may stop the process only a moment later.
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private boolean awaitInput() {
    ByteBuffer pollfd = ByteBuffer.allocate(8).order(ByteOrder.nativeOrder());
    pollfd.putInt(STDIN).putShort((short) POLLIN);
    return libc.call("poll", pollfd.array(), new NativeLong(1), POLL_MILLIS) > 0;
  }

  /** Turns line editing and echo off if this is the foreground job, and returns whether it is. */
  private synchronized boolean claimTerminal() {
    if (exiting || libc.call("tcgetpgrp", STDIN) != libc.call("getpgrp")) {
      return false;
    }
    byte[] modes = new byte[TERMIOS_SIZE];
    if (libc.call("tcgetattr", STDIN, modes) != 0) {
      return false;
    }
    if (Arrays.equals(modes, singleKeyModes)) {
      return true;
    }
    originalModes = modes.clone();
    modes[LFLAG] = (byte) (modes[LFLAG] & ~(ICANON | ECHO));
    modes[VMIN] = 1;
    modes[VTIME] = 0;
    modes[VSUSP] = 0;
    singleKeyModes = modes;
    return libc.call("tcsetattr", STDIN, TCSANOW, modes) == 0;
  }

  private synchronized boolean isSuspendKey(byte key) {
    return key != 0 && key == originalModes[VSUSP];
  }

  /** Restores the original terminal modes, unless the shell has set its own in the meantime. */
  private synchronized void restoreModes() {
    byte[] modes = new byte[TERMIOS_SIZE];
    if (libc.call("tcgetattr", STDIN, modes) == 0 && Arrays.equals(modes, singleKeyModes)) {
      libc.call("tcsetattr", STDIN, TCSANOW, originalModes);
    }
  }

  private synchronized void onExit() {
    exiting = true;
    restoreModes();
  }
}
