package dev.holdfast.redis.grace;

/** Whether a session's client has {@code longestTtl}, as the last character of its id says. */
public final class OptionUse {

  private OptionUse() {}

  /** Returns the last character for a client's ids; grace.lua reads it too. */
  public static String idSuffix(boolean hasOption) {
    return hasOption ? "L" : "N";
  }
}
