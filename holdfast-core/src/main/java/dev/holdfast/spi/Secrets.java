package dev.holdfast.spi;

import java.util.Collection;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Keeps passwords out of messages about addresses that may be malformed. */
final class Secrets {

  private static final String MASK = "***";
  private static final String SECRET_NAME_REGEX = "(?i)(pass(word|wd)?|pwd|auth|secret)";
  private static final Pattern SECRET_NAME = Pattern.compile(SECRET_NAME_REGEX);
  private static final Pattern SECRET_OPTION = Pattern.compile(SECRET_NAME_REGEX + "=");
  private static final Pattern LOGIN_START = Pattern.compile(":/{0,2}");

  /** Matches a colon that is not followed by a port, as in a login whose '@' is missing. */
  private static final Pattern UNFINISHED_LOGIN =
      Pattern.compile("://[^/?\\[:\\s]*:(?!([0-9]{1,5}|PORT)([/?#,'\\s]|$))");

  private Secrets() {}

  static boolean isSecret(String option) {
    return SECRET_NAME.matcher(option).find();
  }

  /**
   * Formats an option's name for an error message. A name that follows a password option is
   * omitted, because it may be the rest of a password with an unescaped '&amp;'.
   */
  static String optionName(String name, Collection<String> allNamesInOrder) {
    long place =
        allNamesInOrder.stream()
            .takeWhile(each -> !each.equals(name))
            .dropWhile(each -> !isSecret(each))
            .count();
    return place > 0
        ? "number " + place + " after the password (in a password write '&' as %26)"
        : "'" + name + "'";
  }

  static String redact(String text) {
    int at = text.lastIndexOf('@');
    int optionValueStart = indexAfter(SECRET_OPTION, text);
    int loginStart = indexAfter(LOGIN_START, text);
    if (loginStart > at) {
      return maskFrom(text, Math.min(optionValueStart, indexAfter(UNFINISHED_LOGIN, text)));
    }
    if (optionValueStart <= at) {
      // Ambiguous: the '@' may be inside a password option's value, or the option's name may be
      // inside the login. Mask both.
      return maskFrom(text, Math.min(loginStart, optionValueStart));
    }
    return text.substring(0, loginStart) + MASK + maskFrom(text, optionValueStart).substring(at);
  }

  private static int indexAfter(Pattern pattern, String text) {
    Matcher matcher = pattern.matcher(text);
    return matcher.find() ? matcher.end() : text.length();
  }

  private static String maskFrom(String text, int index) {
    return index < text.length() ? text.substring(0, index) + MASK : text;
  }
}
