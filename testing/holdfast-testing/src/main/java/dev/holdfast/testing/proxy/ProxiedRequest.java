package dev.holdfast.testing.proxy;

import dev.holdfast.testing.resp.RespFrame;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/**
 * A Redis command that passes through the proxy.
 *
 * @param words the command name and arguments, decoded as UTF-8; not empty
 */
public record ProxiedRequest(List<String> words) {

  public ProxiedRequest {
    words = List.copyOf(words);
  }

  static ProxiedRequest of(RespFrame frame) {
    List<String> words = new ArrayList<>();
    if (frame.value() instanceof List<?> elements) {
      elements.forEach(element -> words.add(String.valueOf(element)));
    }
    return new ProxiedRequest(words.isEmpty() ? List.of("") : words);
  }

  /** The command name in upper case, such as {@code EVALSHA}. */
  public String name() {
    return words.get(0).toUpperCase(Locale.ROOT);
  }

  /**
   * Whether the name or an argument contains a string, such as a script digest, a key or a request
   * id. Case-sensitive.
   */
  public boolean contains(String text) {
    return words.stream().anyMatch(word -> word.contains(text));
  }
}
