package dev.holdfast.cli.tree;

import java.io.File;

/** Locates the programs of util-linux, even if the user's {@code PATH} leaves them out. */
final class UtilLinux {

  private UtilLinux() {}

  /** The program in {@code /usr/bin}, or else its bare name for a search of {@code PATH}. */
  static String path(String program) {
    File usual = new File("/usr/bin", program);
    return usual.canExecute() ? usual.getPath() : program;
  }
}
