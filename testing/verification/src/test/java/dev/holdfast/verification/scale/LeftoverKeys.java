package dev.holdfast.verification.scale;

import dev.holdfast.testing.server.RawRedis;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/**
 * Lists the keys of a Redis server, except for the four that Holdfast keeps permanently: the
 * sessions ({@code :s}), the client descriptions ({@code :i}), the roster ({@code :g}) and the
 * version of the data format ({@code :v}).
 */
final class LeftoverKeys {

  private static final Set<String> PERMANENT_KEYS =
      Set.of("{hf:0}:s", "{hf:0}:i", "{hf:0}:v", "{hf:0}:g");

  private LeftoverKeys() {}

  static Set<String> of(RawRedis raw) {
    Set<String> keys = new TreeSet<>();
    String cursor = "0";
    do {
      List<?> page = (List<?>) raw.command("SCAN", cursor, "COUNT", "1000");
      cursor = String.valueOf(page.get(0));
      ((List<?>) page.get(1)).forEach(key -> keys.add(String.valueOf(key)));
    } while (!cursor.equals("0"));
    keys.removeAll(PERMANENT_KEYS);
    return keys;
  }
}
