package dev.holdfast.cli.report;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** A strict JSON parser for checking the CLI's output. */
public final class Json {

  private final String text;
  private int position;

  private Json(String text) {
    this.text = text;
  }

  @SuppressWarnings("unchecked")
  public static Map<String, Object> object(String line) {
    Json json = new Json(line);
    Object value = json.value();
    if (json.position != line.length()) {
      throw new IllegalArgumentException("more than one value: " + line);
    }
    return (Map<String, Object>) value;
  }

  private Object value() {
    return switch (text.charAt(position)) {
      case '{' -> map();
      case '[' -> list();
      case '"' -> string();
      default -> literal();
    };
  }

  private Map<String, Object> map() {
    Map<String, Object> map = new LinkedHashMap<>();
    expect('{');
    while (text.charAt(position) != '}') {
      String name = string();
      expect(':');
      map.put(name, value());
      if (text.charAt(position) == ',') {
        position++;
      }
    }
    expect('}');
    return map;
  }

  private List<Object> list() {
    List<Object> list = new ArrayList<>();
    expect('[');
    while (text.charAt(position) != ']') {
      list.add(value());
      if (text.charAt(position) == ',') {
        position++;
      }
    }
    expect(']');
    return list;
  }

  private String string() {
    StringBuilder string = new StringBuilder();
    expect('"');
    while (text.charAt(position) != '"') {
      char c = text.charAt(position++);
      if (c < ' ') {
        throw new IllegalArgumentException("control character in a string: " + text);
      }
      if (c == '\\') {
        char escaped = text.charAt(position++);
        if (escaped == 'u') {
          string.append((char) Integer.parseInt(text.substring(position, position + 4), 16));
          position += 4;
        } else if (escaped == '"' || escaped == '\\') {
          string.append(escaped);
        } else {
          throw new IllegalArgumentException("unknown escape in " + text);
        }
      } else {
        string.append(c);
      }
    }
    expect('"');
    return string.toString();
  }

  private Object literal() {
    int from = position;
    while (position < text.length() && ",]}".indexOf(text.charAt(position)) < 0) {
      position++;
    }
    String token = text.substring(from, position);
    return switch (token) {
      case "true" -> true;
      case "false" -> false;
      case "null" -> "null";
      default -> Long.valueOf(token);
    };
  }

  private void expect(char c) {
    if (text.charAt(position++) != c) {
      throw new IllegalArgumentException("no " + c + " at " + (position - 1) + " of " + text);
    }
  }
}
