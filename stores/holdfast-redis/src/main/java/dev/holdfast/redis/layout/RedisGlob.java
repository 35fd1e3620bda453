package dev.holdfast.redis.layout;

import dev.holdfast.spi.NamePattern;
import java.util.ArrayList;
import java.util.List;

/**
 * Builds Redis glob patterns. Redis matches bytes, and one character may be several bytes, so these
 * patterns match a superset of the intended names.
 */
public final class RedisGlob {

  private static final int STARS_MAX = 2;
  private static final String SPECIAL_CHARACTERS = "*?[]^-\\";

  private RedisGlob() {}

  /** Escapes a text so that it matches only itself. */
  public static String literal(String text) {
    StringBuilder glob = new StringBuilder();
    for (int i = 0; i < text.length(); i++) {
      literal(text.charAt(i), glob);
    }
    return glob.toString();
  }

  private static void literal(char c, StringBuilder glob) {
    if (SPECIAL_CHARACTERS.indexOf(c) >= 0) {
      glob.append('\\');
    }
    glob.append(c);
  }

  /**
   * Returns a glob that matches at least the names that the given pattern matches. It has at most
   * two {@code *} wildcards, because Redis's matching time grows exponentially with their number.
   */
  public static String of(NamePattern names) {
    List<String> literals = literals(names.toString());
    int last = literals.size() - 1;
    if (last > STARS_MAX) {
      literals = List.of(literals.get(0), literals.get(1), literals.get(last));
    }
    return String.join("*", literals);
  }

  /** Returns the escaped literal parts between the wildcards. */
  private static List<String> literals(String text) {
    List<String> literals = new ArrayList<>();
    StringBuilder glob = new StringBuilder();
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      if (c == '*' || c == '?') {
        if (glob.length() > 0 || literals.isEmpty()) {
          literals.add(glob.toString());
          glob.setLength(0);
        }
      } else {
        boolean escapes = c == '\\' && i + 1 < text.length();
        literal(escapes ? text.charAt(++i) : c, glob);
      }
    }
    literals.add(glob.toString());
    return literals;
  }
}
