package dev.holdfast.cli.report;

import com.google.gson.Gson;
import com.google.gson.GsonBuilder;
import java.util.Map;

/** Formats a JSON object on one line. */
public final class JsonLine {

  private static final Gson GSON =
      new GsonBuilder().serializeNulls().disableHtmlEscaping().create();

  private JsonLine() {}

  /** Returns printable ASCII, which is valid in any locale and cannot control a terminal. */
  public static String of(Map<String, ?> value) {
    StringBuilder line = new StringBuilder();
    for (char c : GSON.toJson(value).toCharArray()) {
      line.append(c <= '~' ? Character.toString(c) : "\\u%04x".formatted((int) c));
    }
    return line.toString();
  }
}
