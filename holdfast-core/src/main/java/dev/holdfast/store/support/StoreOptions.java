package dev.holdfast.store.support;

import dev.holdfast.spi.AddressOptions;
import dev.holdfast.spi.Endpoint;
import dev.holdfast.spi.StoreAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * The address settings that all network stores share: servers, login, TLS and timeouts. Subclasses
 * add and validate their own options. Thread-safe; {@code toString} omits the secrets.
 */
public abstract class StoreOptions {

  /** The parsed options of the address. */
  protected final AddressOptions options;

  private final StoreAddress address;
  private final boolean tls;
  private final TlsSettings tlsSettings;

  /**
   * Validates the option names and the common options.
   *
   * @param store the store's name in messages
   * @throws IllegalArgumentException if an option is invalid; the message has no secrets
   */
  protected StoreOptions(StoreAddress address, boolean tls, String store, List<String> supported) {
    this.options = AddressOptions.of(address, tls, store, supported);
    this.address = address;
    this.tls = tls;
    this.tlsSettings = new TlsSettings(options, address.scheme());
  }

  /** Throws {@link IllegalArgumentException} with the message unless the condition holds. */
  protected static void require(boolean valid, String message) {
    if (!valid) {
      throw new IllegalArgumentException(message);
    }
  }

  /** Parses an option whose values are the lower-case names of an enum's constants. */
  protected final <E extends Enum<E>> E enumOption(String name, E defaultValue) {
    E[] constants = defaultValue.getDeclaringClass().getEnumConstants();
    List<String> values =
        Arrays.stream(constants).map(constant -> constant.name().toLowerCase(Locale.ROOT)).toList();
    String value = options.text(name).orElse(defaultValue.name().toLowerCase(Locale.ROOT));
    require(
        values.contains(value), name + "=" + value + " is not one of " + String.join(", ", values));
    return constants[values.indexOf(value)];
  }

  /** Returns the servers that the address lists. */
  public abstract List<Endpoint> endpoints();

  /** Returns the hosts and ports, separated by commas, for messages. */
  public final String hosts() {
    return endpoints().stream().map(Endpoint::toString).collect(Collectors.joining(","));
  }

  /** Returns the address without secrets, for messages. */
  public final String address() {
    return address.withoutSecrets();
  }

  /** Returns {@link #address}, with the options that select the locks within the store. */
  public final String location() {
    Map<String, String> kept = new LinkedHashMap<>(address.options());
    kept.keySet().retainAll(List.of("prefix", "db", "layout"));
    return kept.isEmpty() && address.path().matches("[\\w./-]*")
        ? address()
        : new StoreAddress(
                address.scheme(), "", Optional.empty(), address.hosts(), address.path(), kept)
            .withSecrets();
  }

  /** Returns the user; empty if the address has none. */
  public final String user() {
    return address.user();
  }

  public final Optional<String> password() {
    return address.password();
  }

  /** Returns a hint for a refused login; see {@link AddressOptions#strayCharacterHint}. */
  public final String loginHint() {
    return AddressOptions.strayCharacterHint("the user", user())
        + AddressOptions.strayCharacterHint("the password", password().orElse(""));
  }

  public final boolean tls() {
    return tls;
  }

  public final TlsSettings tlsSettings() {
    return tlsSettings;
  }

  /** Returns the file that an option names. */
  public final Optional<Path> file(String option) {
    return options.file(option);
  }

  /** Returns the timeout of a call, including any retries within the store. */
  public final Duration timeout() {
    return options.timeout();
  }

  /** Returns the timeout of a connection attempt, including its checks. */
  public final Duration connectTimeout() {
    return options.connectTimeout();
  }

  @Override
  public final String toString() {
    return address();
  }
}
