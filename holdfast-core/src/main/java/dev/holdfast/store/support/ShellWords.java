package dev.holdfast.store.support;

/** Formats the arguments of the commands that messages suggest. */
public final class ShellWords {

  private ShellWords() {}

  /** Returns the text as one word of a POSIX shell, in quotes only if it needs them. */
  public static String quote(String text) {
    return text.matches("[\\w@%+=:,./-]+") ? text : "'" + text.replace("'", "'\\''") + "'";
  }
}
