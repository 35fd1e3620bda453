package dev.holdfast.redis.session;

import java.security.SecureRandom;
import java.util.Base64;

/** Generates session ids of 128 random bits, so that none is used twice. */
public final class SessionIds {

  private static final int BYTES = 16;

  private final SecureRandom random = new SecureRandom();

  /** Returns a new id of 22 URL-safe Base64 characters. */
  public String next() {
    byte[] bytes = new byte[BYTES];
    random.nextBytes(bytes);
    return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes);
  }
}
