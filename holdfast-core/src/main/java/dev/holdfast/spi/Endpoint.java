package dev.holdfast.spi;

import java.util.List;
import java.util.stream.Stream;

/**
 * A server's host and port.
 *
 * @param host a host name or IP address; IPv6 without brackets
 * @param port its port
 */
public record Endpoint(String host, int port) {

  /**
   * Parses a host list. Error messages do not quote the list, because it may contain part of an
   * unescaped password.
   */
  static List<Endpoint> parseAll(String hosts, int defaultPort) {
    if (hosts.isEmpty()) {
      return List.of(new Endpoint("localhost", defaultPort));
    }
    return Stream.of(hosts.split(",", -1)).map(text -> parse(text, defaultPort)).toList();
  }

  private static Endpoint parse(String text, int defaultPort) {
    if (text.isEmpty() || text.indexOf(' ') >= 0) {
      throw new IllegalArgumentException(
          "Separate the hosts of an address with commas and nothing else: found a space or an empty host");
    }
    if (text.matches("(?s).*[=&;].*")) {
      throw new IllegalArgumentException(
          "A host cannot contain '=', '&' or ';'; write USER:PASSWORD@HOST1,HOST2?option=value");
    }
    boolean bracketed = text.startsWith("[");
    int hostEnd = bracketed ? text.indexOf(']') + 1 : text.indexOf(':');
    String host = hostEnd < 0 ? text : text.substring(0, hostEnd);
    String rest = text.substring(host.length());
    boolean hasPort = rest.startsWith(":") && rest.indexOf(':', 1) < 0;
    if ((bracketed && hostEnd == 0) || !(rest.isEmpty() || hasPort)) {
      throw new IllegalArgumentException(
          "The host list is malformed; write HOST[:PORT],... with IPv6 addresses in brackets");
    }
    // In a URI, the '%' before the zone of an IPv6 address is itself escaped.
    String name =
        bracketed ? host.substring(1, host.length() - 1).replaceFirst("%25(?=.)", "%") : host;
    return new Endpoint(
        name.isEmpty() ? "localhost" : name, hasPort ? port(rest.substring(1)) : defaultPort);
  }

  private static int port(String text) {
    int port = text.matches("[0-9]{1,5}") ? Integer.parseInt(text) : 0;
    if (port < 1 || port > 65_535) {
      // The value is not quoted: it may be part of a password with an unescaped '/'.
      throw new IllegalArgumentException(
          "The value after a host's ':' is not a port from 1 to 65535");
    }
    return port;
  }

  /** Returns {@code cache:6379} or {@code [::1]:6379}. */
  @Override
  public String toString() {
    return (host.indexOf(':') < 0 ? host : "[" + host + "]") + ":" + port;
  }
}
