package dev.holdfast.testing.resp;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Parses one Redis protocol (RESP2 or RESP3) message into Java values.
 *
 * <p>All string types, verbatim text and big integers become {@link String} (decoded as UTF-8),
 * integers {@link Long}, doubles {@link Double}, booleans {@link Boolean}, errors {@link
 * RespError}, arrays, sets and pushes {@link List}, maps {@link Map}, and nulls null.
 */
public final class RespParser {

  private static final int VERBATIM_PREFIX_LENGTH = 4;

  private final byte[] bytes;
  private int position;

  private RespParser(byte[] bytes) {
    this.bytes = bytes;
  }

  /** Parses one complete message and returns its value, which may be null. */
  public static @Nullable Object parse(byte[] bytes) {
    return new RespParser(bytes).readElement();
  }

  private @Nullable Object readElement() {
    char type = (char) bytes[position];
    if ("+-:_#,($=!*~>%|".indexOf(type) < 0) {
      // Without a type byte, this is an inline command: words separated by spaces.
      return List.of((Object[]) readLine().split("\\s+", -1));
    }
    position++;
    return switch (type) {
      case '+', '(' -> readLine();
      case '-' -> new RespError(readLine());
      case ':' -> Long.valueOf(readLine());
      case '_' -> {
        readLine();
        yield null;
      }
      case '#' -> readLine().equals("t");
      case ',' -> parseDouble(readLine());
      case '$' -> readBulkString();
      case '=' -> String.valueOf(readBulkString()).substring(VERBATIM_PREFIX_LENGTH);
      case '!' -> new RespError(String.valueOf(readBulkString()));
      case '%' -> readMap();
      case '|' -> {
        // Skip the attributes that precede the element.
        readMap();
        yield readElement();
      }
      default -> readList();
    };
  }

  private @Nullable List<@Nullable Object> readList() {
    int count = Integer.parseInt(readLine());
    if (count < 0) {
      return null;
    }
    List<@Nullable Object> list = new ArrayList<>(count);
    for (int i = 0; i < count; i++) {
      list.add(readElement());
    }
    return Collections.unmodifiableList(list);
  }

  private Map<@Nullable Object, @Nullable Object> readMap() {
    int count = Integer.parseInt(readLine());
    Map<@Nullable Object, @Nullable Object> map = new LinkedHashMap<>();
    for (int i = 0; i < count; i++) {
      map.put(readElement(), readElement());
    }
    return Collections.unmodifiableMap(map);
  }

  private @Nullable String readBulkString() {
    int length = Integer.parseInt(readLine());
    if (length < 0) {
      return null;
    }
    String text = new String(bytes, position, length, StandardCharsets.UTF_8);
    position += length + 2;
    return text;
  }

  private String readLine() {
    int start = position;
    while (bytes[position] != '\n') {
      position++;
    }
    int end = bytes[position - 1] == '\r' ? position - 1 : position;
    position++;
    return new String(bytes, start, end - start, StandardCharsets.UTF_8);
  }

  private static Double parseDouble(String text) {
    return switch (text) {
      case "inf" -> Double.POSITIVE_INFINITY;
      case "-inf" -> Double.NEGATIVE_INFINITY;
      case "nan" -> Double.NaN;
      default -> Double.valueOf(text);
    };
  }
}
