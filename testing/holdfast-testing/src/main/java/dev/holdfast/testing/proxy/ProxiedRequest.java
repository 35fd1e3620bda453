package dev.holdfast.testing.proxy;

import dev.holdfast.testing.resp.RespFrame;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/**
 * A Redis command that passes through the proxy.
 *
 * @param args the command name and arguments, decoded as UTF-8; not empty
 */
public record ProxiedRequest(List<String> args) {

  public ProxiedRequest {
    args = List.copyOf(args);
  }

  static ProxiedRequest of(RespFrame frame) {
    List<String> args = new ArrayList<>();
    if (frame.value() instanceof List<?> elements) {
      elements.forEach(element -> args.add(String.valueOf(element)));
    }
    return new ProxiedRequest(args.isEmpty() ? List.of("") : args);
  }

  /** The command name in upper case, such as {@code EVALSHA}. */
  public String name() {
    return args.get(0).toUpperCase(Locale.ROOT);
  }

  /**
   * Whether the name or an argument contains a string, such as a script digest, a key or a request
   * id. Case-sensitive.
   */
  public boolean contains(String text) {
    return args.stream().anyMatch(arg -> arg.contains(text));
  }
}
