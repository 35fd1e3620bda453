package dev.holdfast.redis.script;

import dev.holdfast.spi.Token;
import java.time.Duration;
import java.util.Arrays;
import java.util.Locale;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * A script's reply of space-separated words. Every accessor throws {@link IllegalStateException} if
 * the reply does not have the expected form.
 */
record ScriptReply(Script script, String text) {

  /** Runs a script and parses its reply on the thread that receives it. */
  static <T> CompletionStage<T> run(
      ScriptRunner runner,
      Script script,
      Function<ScriptReply, T> parser,
      String[] keys,
      Object... arguments) {
    String[] texts = new String[arguments.length];
    Arrays.setAll(texts, i -> arguments[i].toString());
    return runner
        .run(script, keys, texts)
        .thenApply(text -> parser.apply(new ScriptReply(script, text)));
  }

  /** Returns the first word, with its trailing space if more words follow. */
  String prefix() {
    int space = text.indexOf(' ');
    return space < 0 ? text : text.substring(0, space + 1);
  }

  /** Returns the word at a zero-based index. */
  String word(int index) {
    String rest = textFrom(index);
    int space = rest.indexOf(' ');
    return space < 0 ? rest : rest.substring(0, space);
  }

  /**
   * Returns the text from the word at {@code index} to the end. Use this for the last word, so that
   * unexpected trailing text makes parsing fail.
   */
  String textFrom(int index) {
    int start = 0;
    for (int i = 0; i < index; i++) {
      start = text.indexOf(' ', start) + 1;
      if (start == 0) {
        throw unexpected();
      }
    }
    return text.substring(start);
  }

  long toLong(String word) {
    try {
      return Long.parseLong(word);
    } catch (NumberFormatException e) {
      throw unexpected();
    }
  }

  int toInt(String word) {
    long number = toLong(word);
    if (number != (int) number) {
      throw unexpected();
    }
    return (int) number;
  }

  /** Parses a number of milliseconds. */
  Duration toDuration(String word) {
    return Duration.ofMillis(toLong(word));
  }

  /** Parses the sequence number of a grant, and checks that it fits in a fencing token. */
  long toSequence(String word) {
    long sequence = toLong(word);
    if (sequence < 1 || sequence > Token.SEQUENCE_MAX) {
      throw unexpected();
    }
    return sequence;
  }

  boolean toBoolean(String word, String ifTrue, String ifFalse) {
    if (!word.equals(ifTrue) && !word.equals(ifFalse)) {
      throw unexpected();
    }
    return word.equals(ifTrue);
  }

  /** Returns the constant that a word names, such as {@code NOT_SET} for {@code not-set}. */
  <E extends Enum<E>> E toEnum(String word, Class<E> type) {
    try {
      return Enum.valueOf(type, word.toUpperCase(Locale.ROOT).replace('-', '_'));
    } catch (IllegalArgumentException e) {
      throw unexpected();
    }
  }

  /** Returns a parser for one-word replies that name the constants of {@code type}. */
  static <E extends Enum<E>> Function<ScriptReply, E> enumParser(Class<E> type) {
    return reply -> reply.toEnum(reply.text, type);
  }

  IllegalStateException unexpected() {
    return new IllegalStateException(
        "The script " + script + " returned an unexpected reply: " + text);
  }
}
