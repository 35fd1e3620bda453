package dev.holdfast.cli.report;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.StreamReadFeature;
import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.json.JsonMapper;
import java.util.Map;

/** Parses the CLI's output strictly. Integers become longs. */
public final class Json {

  private static final JsonMapper PARSER =
      JsonMapper.builder()
          .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
          .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
          .enable(DeserializationFeature.USE_LONG_FOR_INTS)
          .build();

  private Json() {}

  public static Map<String, Object> object(String line) {
    try {
      return PARSER.readValue(line, new TypeReference<>() {});
    } catch (JsonProcessingException e) {
      throw new AssertionError("Not one JSON object: " + line, e);
    }
  }
}
