package dev.holdfast.store.codec;

import dev.holdfast.spi.RequestId;
import java.util.Map;

/**
 * A stored round of a latch, open or completed.
 *
 * @param round its number; 0 while it is open, when the record's creation sequence is the number
 * @param from the first round of the unbroken series; 0 if this one is the first
 * @param count the initial count
 * @param setter the request that started it
 */
public record LatchText(long round, long from, long count, RequestId setter) {

  /** The text to store. */
  public String format() {
    StringBuilder text = new StringBuilder("v=1");
    if (round > 0) {
      Words.append(text, "round", Long.toString(round));
    }
    Words.append(text, "from", Long.toString(from));
    Words.append(text, "count", Long.toString(count));
    Words.append(text, "setter", setter.value());
    return text.toString();
  }

  /** Parses a value. */
  public static LatchText parse(String text) {
    Map<String, String> words = Words.read(text);
    return new LatchText(
        Words.number(words, "round"),
        Words.number(words, "from"),
        Words.number(words, "count"),
        new RequestId(words.getOrDefault("setter", "")));
  }
}
