package dev.holdfast.spi;

import java.util.Arrays;

/**
 * An immutable glob that must match the whole name: {@code *} matches any string, {@code ?} matches
 * one character, and {@code \} escapes the next character.
 */
public final class NamePattern {

  private static final int ANY_TEXT = -1;
  private static final int ANY_CHARACTER = -2;

  private final String text;
  // The compiled pattern. Each element is a literal code point, ANY_TEXT or ANY_CHARACTER.
  private final int[] parts;

  private NamePattern(String text) {
    this.text = text;
    this.parts = compile(text);
  }

  /**
   * Parses a pattern.
   *
   * @param text the pattern; every string is valid
   * @return the pattern
   */
  public static NamePattern of(String text) {
    return new NamePattern(text);
  }

  private static int[] compile(String text) {
    int[] codePoints = text.codePoints().toArray();
    int[] parts = new int[codePoints.length];
    int count = 0;
    for (int i = 0; i < codePoints.length; i++) {
      boolean escapes = codePoints[i] == '\\' && i + 1 < codePoints.length;
      parts[count++] =
          switch (codePoints[i]) {
            case '*' -> ANY_TEXT;
            case '?' -> ANY_CHARACTER;
            default -> escapes ? codePoints[++i] : codePoints[i];
          };
    }
    return Arrays.copyOf(parts, count);
  }

  /**
   * Matches a name in O(pattern length × name length) steps, by backtracking only to the last
   * {@code *}.
   *
   * @param name the name
   * @return whether it matches
   */
  public boolean matches(String name) {
    int[] codePoints = name.codePoints().toArray();
    int part = 0;
    int point = 0;
    int partIndexAfterStar = -1;
    int starMatchEnd = 0;
    while (point < codePoints.length) {
      if (part < parts.length && parts[part] == ANY_TEXT) {
        partIndexAfterStar = ++part;
        starMatchEnd = point;
      } else if (part < parts.length && matchesCharacter(parts[part], codePoints[point])) {
        part++;
        point++;
      } else if (partIndexAfterStar >= 0) {
        part = partIndexAfterStar;
        point = ++starMatchEnd;
      } else {
        return false;
      }
    }
    while (part < parts.length && parts[part] == ANY_TEXT) {
      part++;
    }
    return part == parts.length;
  }

  private static boolean matchesCharacter(int part, int point) {
    return part == ANY_CHARACTER || part == point;
  }

  /** The pattern as it was given. */
  @Override
  public String toString() {
    return text;
  }
}
