package dev.holdfast.spi;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Parses the address options common to network stores: {@code timeout}, {@code connectTimeout}, and
 * the TLS files {@code ca}, {@code cert} and {@code key}.
 *
 * <p>Immutable. Error messages quote only names, durations and paths, since other values may be
 * secrets.
 */
public final class AddressOptions {

  private static final List<String> TLS_ONLY_OPTIONS = List.of("ca", "cert", "key", "verify");
  private static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(2);
  private static final Duration DEFAULT_CONNECT_TIMEOUT = Duration.ofSeconds(5);
  private static final Duration TIMEOUT_MIN = Duration.ofMillis(50);
  private static final Duration TIMEOUT_MAX = Duration.ofMinutes(5);

  private final Map<String, String> values;
  private final Duration timeout;
  private final Duration connectTimeout;

  private AddressOptions(Map<String, String> values) {
    this.values = values;
    this.timeout = timeout("timeout", DEFAULT_TIMEOUT);
    this.connectTimeout = timeout("connectTimeout", DEFAULT_CONNECT_TIMEOUT);
    if (text("cert").isPresent() != text("key").isPresent()) {
      throw new IllegalArgumentException(
          "The options cert and key must both be set (client certificate and private key)");
    }
    file("ca").ifPresent(path -> PemFile.readCertificates("ca", path));
    file("cert").ifPresent(path -> PemFile.readCertificates("cert", path));
    file("key").ifPresent(path -> PemFile.readKey("key", path));
  }

  /**
   * Validates the option names and parses the common options.
   *
   * @param address the address
   * @param encrypted whether the scheme enables TLS
   * @param store the store's name in messages
   * @param supported the option names that the store supports
   * @return the options
   * @throws IllegalArgumentException if an option is unknown or requires TLS, a timeout is out of
   *     range, only one of {@code cert} and {@code key} is set, or a file is unusable
   */
  public static AddressOptions of(
      StoreAddress address, boolean encrypted, String store, List<String> supported) {
    for (String name : address.options().keySet()) {
      if (!supported.contains(name)) {
        throw new IllegalArgumentException(
            "Unknown option %s for %s; supported: %s, release, lockCache"
                .formatted(optionName(address, name), store, String.join(", ", supported)));
      }
      if (!encrypted && TLS_ONLY_OPTIONS.contains(name)) {
        throw new IllegalArgumentException(
            "Option '%s' requires TLS; write %s:// instead of %s:// to use it"
                .formatted(name, tlsScheme(address.scheme()), address.scheme()));
      }
    }
    return new AddressOptions(address.options());
  }

  /**
   * Formats an option's name for a message. A name that follows a password option may be the rest
   * of that password, so only its place is given.
   *
   * @param address the address
   * @param name one of its options
   * @return the text that follows the word "option"
   */
  public static String optionName(StoreAddress address, String name) {
    return Secrets.optionName(name, address.options().keySet());
  }

  /**
   * Builds a hint about quotes and invisible characters in a credential or a name. Such characters
   * are valid there, but are usually copied by mistake from a secret or an env file.
   *
   * @param label the name of the value in the message
   * @param value the value to check; it is never included in the result
   * @return a clause that starts with a semicolon, or an empty string
   */
  public static String strayCharacterHint(String label, String value) {
    int last = value.length() - 1;
    boolean quoted =
        last > 0 && PastedText.isQuote(value.charAt(0)) && PastedText.isQuote(value.charAt(last));
    for (int i = 0; i <= last; i++) {
      char c = value.charAt(i);
      if (quoted || (PastedText.isInvisible(c) && (c != ' ' || i == 0 || i == last))) {
        String place = i == 0 ? "starts with" : i == last ? "ends with" : "contains";
        return "; %s %s %s".formatted(label, place, PastedText.describe(c));
      }
    }
    return "";
  }

  /** Returns the TLS variant of a scheme: {@code redis-cluster} becomes {@code rediss-cluster}. */
  private static String tlsScheme(String scheme) {
    return scheme.replaceFirst("^[^-]+", "$0s");
  }

  /**
   * Returns an option's value.
   *
   * @param name its name
   * @return the decoded value; empty if not set
   */
  public Optional<String> text(String name) {
    return Optional.ofNullable(values.get(name));
  }

  /**
   * The file that an option names.
   *
   * @param name its name
   * @return the path, or empty if the address does not have the option
   */
  public Optional<Path> file(String name) {
    return text(name).map(Path::of);
  }

  /**
   * Returns the command timeout.
   *
   * @return {@code timeout}, or 2 seconds
   */
  public Duration timeout() {
    return timeout;
  }

  /**
   * Returns the timeout of one connection attempt, including its checks.
   *
   * @return {@code connectTimeout}, or 5 seconds
   */
  public Duration connectTimeout() {
    return connectTimeout;
  }

  /**
   * Parses a timeout option.
   *
   * @param name the option
   * @param defaultValue the default
   * @return the duration
   * @throws IllegalArgumentException if the option is not a duration from 50 milliseconds to 5
   *     minutes
   */
  public Duration timeout(String name, Duration defaultValue) {
    return text(name)
        .map(text -> DurationText.parse(name, text, TIMEOUT_MIN, TIMEOUT_MAX))
        .orElse(defaultValue);
  }
}
