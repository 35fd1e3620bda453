package dev.holdfast.redis.session;

import dev.holdfast.redis.grace.OptionUse;
import java.security.SecureRandom;
import java.util.Base64;

/** Generates session ids of 126 random bits, so that none is used twice. */
public final class SessionIds {

  private static final int BYTES = 16;
  private static final int RANDOM_CHARACTERS = 21;

  private final SecureRandom random = new SecureRandom();
  private final String suffix;

  SessionIds(boolean hasLongestTtl) {
    this.suffix = OptionUse.idSuffix(hasLongestTtl);
  }

  /** Returns a new id of 22 URL-safe Base64 characters. */
  public String next() {
    byte[] bytes = new byte[BYTES];
    random.nextBytes(bytes);
    return Base64.getUrlEncoder().encodeToString(bytes).substring(0, RANDOM_CHARACTERS) + suffix;
  }
}
