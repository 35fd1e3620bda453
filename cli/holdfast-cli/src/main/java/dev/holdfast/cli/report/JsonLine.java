package dev.holdfast.cli.report;

import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Formats a JSON object on one line. Supports strings, numbers, booleans, null, lists and maps. */
public final class JsonLine {

  /**
   * JSON must be UTF-8, so non-ASCII characters are escaped if the platform uses another encoding.
   */
  private static final int LAST_UNESCAPED =
      "UTF-8".equals(System.getProperty("native.encoding")) ? Character.MAX_CODE_POINT : '~';

  private final StringBuilder text = new StringBuilder();

  private JsonLine() {}

  /** Returns the JSON text, without a line terminator. */
  public static String of(Map<String, ?> value) {
    JsonLine line = new JsonLine();
    line.object(value);
    return line.text.toString();
  }

  private void value(@Nullable Object value) {
    if (value instanceof String string) {
      quoted(string);
    } else if (value instanceof Map<?, ?> map) {
      object(map);
    } else if (value instanceof List<?> list) {
      array(list);
    } else if (value == null || value instanceof Number || value instanceof Boolean) {
      text.append(value);
    } else {
      throw new IllegalArgumentException("No JSON for " + value.getClass());
    }
  }

  private void object(Map<?, ?> map) {
    text.append('{');
    String separator = "";
    for (Map.Entry<?, ?> entry : map.entrySet()) {
      text.append(separator);
      quoted((String) entry.getKey());
      text.append(':');
      value(entry.getValue());
      separator = ",";
    }
    text.append('}');
  }

  private void array(List<?> list) {
    text.append('[');
    String separator = "";
    for (Object element : list) {
      text.append(separator);
      value(element);
      separator = ",";
    }
    text.append(']');
  }

  private void quoted(String string) {
    text.append('"');
    string.codePoints().forEach(this::character);
    text.append('"');
  }

  private void character(int codePoint) {
    boolean loneSurrogate = Character.getType(codePoint) == Character.SURROGATE;
    if (codePoint == '"' || codePoint == '\\') {
      text.append('\\').appendCodePoint(codePoint);
    } else if (codePoint > LAST_UNESCAPED || loneSurrogate || !Printable.isVisible(codePoint)) {
      for (char unit : Character.toChars(codePoint)) {
        text.append(String.format(Locale.ROOT, "\\u%04x", (int) unit));
      }
    } else {
      text.appendCodePoint(codePoint);
    }
  }
}
