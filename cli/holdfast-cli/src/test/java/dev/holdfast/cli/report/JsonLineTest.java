package dev.holdfast.cli.report;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class JsonLineTest {

  @Test
  void of_roundTripsThroughAStrictParser() {
    Map<String, Object> value = new LinkedHashMap<>();
    value.put("text", "a \"quoted\" \\ back\nslash\ttab \u0001 größe \uD83D\uDD12");
    value.put("number", 1839142199937024000L);
    value.put("yes", true);
    value.put("url", "redis://h?a=b&c=<d>");
    value.put("list", List.of("x", 1L, Map.of("deep", "er")));
    value.put("empty", List.of());

    String line = JsonLine.of(value);
    assertThat(line).matches("[ -~]*").contains("gr\\u00f6\\u00dfe", "h?a=b&c=<d>");
    assertThat(Json.object(line)).isEqualTo(value);
  }

  @Test
  void of_loneSurrogates_staysAscii() {
    assertThat(JsonLine.of(Map.of("t", "a\uD800b"))).isEqualTo("{\"t\":\"a\\ud800b\"}");
    assertThat(JsonLine.of(Map.of("t", "\uDC00"))).isEqualTo("{\"t\":\"\\udc00\"}");
  }

  @Test
  void of_escapesControlAndBidirectionalCharacters_inKeysAndValues() {
    int[][] ranges = {
      {0, 0x1f},
      {0x7f, 0x9f},
      {0x61c, 0x61c},
      {0x200e, 0x200f},
      {0x2028, 0x202e},
      {0x2066, 0x2069},
      {0xe0001, 0xe0001}
    };
    for (int[] range : ranges) {
      for (int c = range[0]; c <= range[1]; c++) {
        String text = "a" + Character.toString(c) + "b";
        String line = JsonLine.of(Map.of(text, text));
        assertThat(line).matches("[ -~]*");
        assertThat(Json.object(line)).isEqualTo(Map.of(text, text));
      }
    }
  }
}
