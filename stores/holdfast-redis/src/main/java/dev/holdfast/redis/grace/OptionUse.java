package dev.holdfast.redis.grace;

/**
 * Whether a session's client has {@code longestTtl}, as the last character of its id says. The ids
 * of releases before 0.7 end in A, Q, g or w.
 */
public enum OptionUse {
  PRESENT,
  ABSENT,
  NOT_REPORTED;

  /** Returns the last character for a client's ids; grace.lua reads it too. */
  public static String idSuffix(boolean hasOption) {
    return hasOption ? "L" : "N";
  }

  public static OptionUse ofSession(String id) {
    return id.endsWith(idSuffix(true))
        ? PRESENT
        : id.endsWith(idSuffix(false)) ? ABSENT : NOT_REPORTED;
  }
}
