package dev.holdfast.spi;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The options of an address whose store is reached over the network. Those that mean the same for
 * each such store are read here: {@code timeout} and {@code connectTimeout}, and the files of TLS,
 * {@code ca}, {@code cert} and {@code key}.
 *
 * <p>Immutable. Messages repeat names, durations and paths; never another text, which may be a
 * secret.
 */
public final class AddressOptions {

  private static final List<String> TLS_ONLY = List.of("ca", "cert", "key", "verify");
  private static final Duration TIMEOUT = Duration.ofSeconds(2);
  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(5);
  private static final Duration TIMEOUT_MIN = Duration.ofMillis(50);
  private static final Duration TIMEOUT_MAX = Duration.ofMinutes(5);

  private final Map<String, String> texts;
  private final Duration timeout;
  private final Duration connectTimeout;

  private AddressOptions(Map<String, String> texts) {
    this.texts = texts;
    this.timeout = timeout("timeout", TIMEOUT);
    this.connectTimeout = timeout("connectTimeout", CONNECT_TIMEOUT);
    if (text("cert").isPresent() != text("key").isPresent()) {
      throw new IllegalArgumentException(
          "The options cert and key belong together: the client's certificate and its private key");
    }
    file("ca").ifPresent(path -> PemFile.checkCertificates("ca", path));
    file("cert").ifPresent(path -> PemFile.checkCertificates("cert", path));
    file("key").ifPresent(path -> PemFile.checkKey("key", path));
  }

  /**
   * Checks which options there are, and reads those that mean the same for each store.
   *
   * @param address the address
   * @param encrypted whether its scheme asks for TLS, without which some options have no meaning
   * @param store what messages call the store
   * @param known the names that the store knows
   * @return the options
   * @throws IllegalArgumentException if one is unknown or has no meaning here, if a time-out is not
   *     allowed, if one of {@code cert} and {@code key} is missing, or a file can't be used
   */
  public static AddressOptions of(
      StoreAddress address, boolean encrypted, String store, List<String> known) {
    for (String name : address.options().keySet()) {
      if (!known.contains(name)) {
        throw new IllegalArgumentException(
            "Unknown option %s for %s; known are %s"
                .formatted(
                    Secrets.optionName(name, address.options().keySet()),
                    store,
                    String.join(", ", known)));
      }
      if (!encrypted && TLS_ONLY.contains(name)) {
        throw new IllegalArgumentException(
            "Option '%s' is about TLS; write %s:// instead of %s:// to use it"
                .formatted(name, overTls(address.scheme()), address.scheme()));
      }
    }
    return new AddressOptions(address.options());
  }

  /**
   * Points out quotes and invisible characters in a credential or a name. They are valid there, but
   * usually come from a secret or an env file by mistake.
   *
   * @param what what the message calls the value
   * @param value the value, which the result does not repeat
   * @return a clause that starts with a semicolon, or empty text
   */
  public static String strayCharacterHint(String what, String value) {
    int last = value.length() - 1;
    boolean quoted =
        last > 0 && PastedText.isQuote(value.charAt(0)) && PastedText.isQuote(value.charAt(last));
    for (int i = 0; i <= last; i++) {
      char c = value.charAt(i);
      if (quoted || (PastedText.isInvisible(c) && (c != ' ' || i == 0 || i == last))) {
        String place = i == 0 ? "starts with" : i == last ? "ends with" : "contains";
        return "; %s %s %s".formatted(what, place, PastedText.describe(c));
      }
    }
    return "";
  }

  /** The first word of a scheme has an s more: rediss-cluster. */
  private static String overTls(String scheme) {
    return scheme.replaceFirst("^[^-]+", "$0s");
  }

  /**
   * What an option is set to.
   *
   * @param name its name
   * @return the text, decoded; empty if the address does not have the option
   */
  public Optional<String> text(String name) {
    return Optional.ofNullable(texts.get(name));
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
   * How long a command may stay without an answer.
   *
   * @return {@code timeout}, or 2 seconds
   */
  public Duration timeout() {
    return timeout;
  }

  /**
   * How long an attempt to connect may take, its checks included.
   *
   * @return {@code connectTimeout}, or 5 seconds
   */
  public Duration connectTimeout() {
    return connectTimeout;
  }

  /**
   * A bound for how long something may take.
   *
   * @param name the option that sets it
   * @param otherwise what holds without that option
   * @return the duration
   * @throws IllegalArgumentException if the option is not a duration from 50 milliseconds to 5
   *     minutes
   */
  public Duration timeout(String name, Duration otherwise) {
    return text(name)
        .map(text -> DurationText.parse(name, text, TIMEOUT_MIN, TIMEOUT_MAX))
        .orElse(otherwise);
  }
}
