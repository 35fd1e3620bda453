package dev.holdfast.cli.report;

import dev.holdfast.store.support.ShellWords;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.util.Locale;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Formats untrusted text, times and durations for a terminal. */
public final class Printable {

  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("HH:mm:ss", Locale.ROOT);
  private static final DateTimeFormatter DAY_AND_TIME =
      DateTimeFormatter.ofPattern("yyyy-MM-dd HH:mm:ss", Locale.ROOT);

  /**
   * Matches the password in a URL. A colon followed by a port and a path is not treated as the
   * start of a password.
   */
  private static final Pattern LOGIN_PASSWORD =
      Pattern.compile("(://[^\\s:/\\[]*:)(?!\\d{1,5}/)\\S+(?=@)");

  /**
   * Matches a password option in a URL. If a message quotes the URL, the match stops before the
   * closing quote.
   */
  private static final Pattern OPTION_PASSWORD =
      Pattern.compile("(?i)([?&]\\w*password=)\\S+?(?=('[,.:;]?)?(\\s|$))");

  private Printable() {}

  /**
   * Masks the passwords of URLs in a name or message. {@code StoreAddress.redact} would also mask
   * ordinary names, such as {@code user:bob@example.com}.
   */
  public static String maskPasswords(String text) {
    String withoutLogin = LOGIN_PASSWORD.matcher(text).replaceAll("$1***");
    return OPTION_PASSWORD.matcher(withoutLogin).replaceAll("$1***");
  }

  /**
   * Masks passwords and escapes control characters, so that the text is one line without terminal
   * escape sequences.
   */
  public static String text(String text) {
    StringBuilder line = new StringBuilder();
    maskPasswords(text)
        .codePoints()
        .forEach(c -> {
          if (isVisible(c)) {
            line.appendCodePoint(c);
          } else {
            line.append("\\u{%x}".formatted(c));
          }
        });
    return line.toString();
  }

  /** False for what can control a terminal, break a line, or reorder or hide text. */
  static boolean isVisible(int codePoint) {
    int type = Character.getType(codePoint);
    return type != Character.CONTROL
        && type != Character.FORMAT
        && type != Character.LINE_SEPARATOR
        && type != Character.PARAGRAPH_SEPARATOR;
  }

  /** Applies {@link #text} to each line of a message, keeping the line breaks. */
  public static String lines(String text) {
    return text.lines().map(Printable::text).collect(Collectors.joining("\n"));
  }

  /** Formats a local time, with the date unless it is today. */
  public static String time(Instant time, Instant now) {
    if (time.equals(Instant.EPOCH)) {
      return "unknown";
    }
    ZoneId zone = ZoneId.systemDefault();
    ZonedDateTime local = time.atZone(zone);
    boolean today = local.toLocalDate().equals(LocalDate.ofInstant(now, zone));
    return (today ? TIME : DAY_AND_TIME).format(local);
  }

  /** Formats a duration in at most two units, such as {@code 1h2m}, rounded down. */
  public static String duration(Duration duration) {
    long seconds = Math.max(0, duration.toSeconds());
    long days = seconds / 86_400;
    long hours = seconds / 3_600 % 24;
    long minutes = seconds / 60 % 60;
    if (days > 0) {
      return days + "d" + (hours > 0 ? hours + "h" : "");
    }
    if (hours > 0) {
      return hours + "h" + (minutes > 0 ? minutes + "m" : "");
    }
    return minutes > 0
        ? minutes + "m" + (seconds % 60 > 0 ? seconds % 60 + "s" : "")
        : seconds + "s";
  }

  /** Masks passwords and quotes the text as one shell argument on one line. */
  public static String shellQuoted(String original) {
    String text = maskPasswords(original);
    boolean hasControlCharacters = !text(text).equals(text);
    if (hasControlCharacters) {
      StringBuilder quoted = new StringBuilder("$'");
      for (byte b : text.getBytes(StandardCharsets.UTF_8)) {
        boolean needsNoEscape = b >= ' ' && b <= '~' && b != '\'' && b != '\\';
        quoted.append(needsNoEscape ? Character.toString(b) : "\\%03o".formatted(b & 0xff));
      }
      return quoted.append('\'').toString();
    }
    return ShellWords.quote(text);
  }
}
