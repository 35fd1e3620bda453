package dev.holdfast.verification.chaos;

import dev.holdfast.testing.proxy.TcpProxy;
import dev.holdfast.testing.server.RedisServer;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * One worker's private network: a proxy for each server. Not thread-safe.
 *
 * @param proxies the proxies, keyed by their server's port
 */
public record ProxyNetwork(Map<Integer, TcpProxy> proxies) implements AutoCloseable {

  /**
   * Matches a server's host and port in a URI or redirect, in {@code CLUSTER SLOTS}, or in a
   * sentinel's reply.
   */
  private static final Pattern ADDRESS =
      Pattern.compile("(127\\.0\\.0\\.1(?::|\r\n:|\r\n\\$5\r\n))(\\d{5})");

  public ProxyNetwork {
    proxies = Map.copyOf(proxies);
  }

  /** Creates proxies that forward raw bytes, for servers of any protocol. */
  public static ProxyNetwork ofBytes(Stream<Integer> ports) {
    return new ProxyNetwork(
        ports.collect(Collectors.toMap(port -> port, port -> TcpProxy.ofBytes("127.0.0.1", port))));
  }

  /**
   * Creates Redis proxies that rewrite server addresses in replies, so that clients also reach
   * discovered servers through a proxy.
   */
  public static ProxyNetwork ofRedis(List<RedisServer> servers) {
    Map<Integer, TcpProxy> proxies = new HashMap<>();
    servers.forEach(
        server -> proxies.put(server.port(), TcpProxy.to(server.host(), server.port())));
    ProxyNetwork network = new ProxyNetwork(proxies);
    network.forEach(proxy -> proxy.rewriteReplies(network::translate));
    return network;
  }

  private byte[] translate(byte[] reply) {
    return translate(new String(reply, StandardCharsets.ISO_8859_1))
        .getBytes(StandardCharsets.ISO_8859_1);
  }

  /**
   * Replaces each server's port in the text with its proxy's port. All ports have five digits, so
   * the length prefixes in Redis replies stay correct.
   */
  public String translate(String text) {
    return ADDRESS
        .matcher(text)
        .replaceAll(address -> {
          TcpProxy proxy = proxies.get(Integer.parseInt(address.group(2)));
          return proxy == null ? "$0" : Matcher.quoteReplacement(address.group(1)) + proxy.port();
        });
  }

  /**
   * The proxies that have an open connection and have forwarded a Redis script call; all proxies if
   * none has.
   */
  List<TcpProxy> inUse() {
    List<TcpProxy> used =
        proxies.values().stream()
            .filter(proxy -> proxy.connectionsOpen() > 0 && proxy.requests("EVALSHA") > 0)
            .toList();
    return used.isEmpty() ? List.copyOf(proxies.values()) : used;
  }

  /** Applies an action to every proxy. */
  public void forEach(Consumer<TcpProxy> action) {
    proxies.values().forEach(action);
  }

  @Override
  public void close() {
    forEach(TcpProxy::close);
  }
}
