package dev.holdfast.spi;

import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.StringJoiner;

/**
 * A parsed store address: {@code scheme://user:password@host1,host2/path?option=value}.
 *
 * <p>Unlike {@link java.net.URI}, it allows several hosts. {@code toString()} never includes the
 * password.
 *
 * @param scheme in lower case
 * @param user decoded; empty when there is none
 * @param password decoded; empty when there is none
 * @param hosts the host list as written; may be empty
 * @param path decoded, without the leading slash; may be empty
 * @param options decoded, in the order written
 */
public record StoreAddress(
    String scheme,
    String user,
    Optional<String> password,
    String hosts,
    String path,
    Map<String, String> options) {

  /**
   * Keeps the options in order and unmodifiable.
   *
   * @param scheme the scheme
   * @param user the user
   * @param password the password
   * @param hosts the hosts
   * @param path the path
   * @param options the options
   */
  public StoreAddress {
    options = Collections.unmodifiableMap(new LinkedHashMap<>(options));
  }

  /**
   * Parses an address, ignoring surrounding whitespace. The {@code valkey} schemes become their
   * {@code redis} equivalents, and the Sentinel URI forms of the Lettuce Redis client become {@code
   * /master?db=3}. A JDBC URL loses its prefix, and is decoded as its driver decodes it. If it is
   * MariaDB's and has no {@code sslMode}, it gets an empty one, which selects the driver's default.
   *
   * @param text the address
   * @return its parts
   * @throws IllegalArgumentException if it is malformed; the message does not repeat the address,
   *     which may have a password
   */
  public static StoreAddress parse(String text) {
    return new AddressParser(Objects.requireNonNull(text, "uri")).parse();
  }

  /**
   * Whether a text stands for a SQL store.
   *
   * @param text a scheme, or an address without secrets
   * @return true for a JDBC URL too
   */
  public static boolean isSql(String text) {
    return text.matches("(?is)(jdbc|" + AddressParser.SQL_SCHEMES + ")(:.*)?");
  }

  /**
   * Masks whatever could be a password in text that may contain an address, even a malformed one.
   *
   * @param text a command-line argument or a property value
   * @return the text with {@code ***} in place of logins and password options
   */
  public static String redact(String text) {
    return Secrets.redact(text);
  }

  /**
   * Parses the host list.
   *
   * @param defaultPort the port for hosts without one
   * @return one or more, in the order written; {@code localhost} if no host is named
   * @throws IllegalArgumentException if the list is malformed; the message omits it, because it may
   *     contain part of an unescaped password
   */
  public List<Endpoint> endpoints(int defaultPort) {
    return Endpoint.parseAll(hosts, defaultPort);
  }

  /**
   * The same address with further options.
   *
   * @param overrides options, which replace those of the same name
   * @return an address
   */
  public StoreAddress with(Map<String, String> overrides) {
    Map<String, String> all = new LinkedHashMap<>(options);
    all.putAll(overrides);
    return new StoreAddress(scheme, user, password, hosts, path, all);
  }

  /**
   * The same address with another login.
   *
   * @param user not encoded; empty for the default user
   * @param password not encoded
   * @return an address
   */
  public StoreAddress withLogin(String user, String password) {
    return new StoreAddress(scheme, user, Optional.of(password), hosts, path, options);
  }

  /**
   * Formats the whole address for {@link #parse}. Never log the result.
   *
   * @return the address, including its passwords
   */
  public String withSecrets() {
    String login = encode(user) + password.map(secret -> ":" + encode(secret)).orElse("");
    StringJoiner query = new StringJoiner("&", "?", "").setEmptyValue("");
    options.forEach((name, value) -> query.add(encode(name) + "=" + encode(value)));
    return scheme
        + "://"
        + (login.isEmpty() ? "" : login + "@")
        + hosts
        + (path.isEmpty() ? "" : "/" + encode(path))
        + query;
  }

  private static String encode(String text) {
    return URLEncoder.encode(text, StandardCharsets.UTF_8).replace("+", "%20");
  }

  /**
   * Formats the address for display, without user, password and options.
   *
   * @return scheme, hosts and path
   */
  public String withoutSecrets() {
    return scheme
        + ":"
        + (hosts.isEmpty() ? "" : "//" + hosts)
        + (path.isEmpty() ? "" : "/" + path);
  }

  @Override
  public String toString() {
    return withoutSecrets();
  }
}
