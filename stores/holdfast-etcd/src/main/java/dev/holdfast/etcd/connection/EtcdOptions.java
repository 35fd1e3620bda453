package dev.holdfast.etcd.connection;

import dev.holdfast.spi.AddressOptions;
import dev.holdfast.spi.Endpoint;
import dev.holdfast.spi.StoreAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** A validated etcd address. Not a record, so that {@code toString} cannot reveal the password. */
public final class EtcdOptions {

  private static final List<String> KNOWN_OPTIONS =
      List.of("ttl", "timeout", "connectTimeout", "layout", "prefix", "ca", "cert", "key");
  private static final int DEFAULT_PORT = 2379;
  private static final int PREFIX_MAX = 64;
  private static final String SHARED = "concurrency";

  private final StoreAddress address;
  private final AddressOptions options;
  private final List<Endpoint> endpoints;
  private final boolean shared;
  private final String prefix;

  private EtcdOptions(StoreAddress address, boolean hasSupplier) {
    this.address = address;
    this.options = AddressOptions.of(address, tls(), "etcd", KNOWN_OPTIONS);
    if (!address.path().isEmpty()) {
      throw new IllegalArgumentException(
          "An etcd address has no path; to change the key prefix, use ?prefix=NAME");
    }
    if (!hasSupplier && address.user().isEmpty() != address.password().isEmpty()) {
      throw new IllegalArgumentException(
          "Specify both user and password, as in etcd://user:password@host:2379");
    }
    this.endpoints = address.endpoints(DEFAULT_PORT);
    if (endpoints.stream().distinct().count() < endpoints.size()) {
      throw new IllegalArgumentException("The address lists a cluster member twice");
    }
    this.shared = options.text("layout").isPresent();
    if (!options.text("layout").orElse(SHARED).equals(SHARED)) {
      throw new IllegalArgumentException(
          "layout="
              + options.text("layout").get()
              + " is unknown; use layout="
              + SHARED
              + " to share locks with etcdctl and Go clients, or omit the option");
    }
    this.prefix = prefix(options.text("prefix").orElse(shared ? "" : "hf"), shared);
  }

  /**
   * Validates an address.
   *
   * @throws IllegalArgumentException if it is invalid; the message contains no password
   */
  public static EtcdOptions of(StoreAddress address) {
    return of(address, false);
  }

  /** Validates an address, which needs no password if there is a credentials supplier. */
  public static EtcdOptions of(StoreAddress address, boolean hasSupplier) {
    return new EtcdOptions(address, hasSupplier);
  }

  /**
   * In the shared layout the prefix is simply prepended to lock names, so it has fewer
   * restrictions.
   */
  private static String prefix(String text, boolean shared) {
    boolean printable = text.matches("[!-~]{0," + PREFIX_MAX + "}");
    if (!printable || (!shared && (text.isEmpty() || text.endsWith("/")))) {
      throw new IllegalArgumentException(
          "prefix="
              + text
              + " is not allowed: 1 to "
              + PREFIX_MAX
              + " printable ASCII characters without spaces"
              + (shared ? "" : ", and no '/' at the end"));
    }
    return text;
  }

  /** The file named by an option. */
  Optional<Path> file(String option) {
    return options.file(option);
  }

  /** The address without secrets, for messages. */
  public String address() {
    return address.withoutSecrets();
  }

  /** All hosts and ports, for messages. */
  public String hosts() {
    return String.join(",", endpoints.stream().map(Endpoint::toString).toList());
  }

  List<Endpoint> endpoints() {
    return endpoints;
  }

  /** Empty if the address has no user. */
  String user() {
    return address.user();
  }

  String password() {
    return address.password().orElse("");
  }

  /** A hint for a rejected login; see {@link AddressOptions#strayCharacterHint}. */
  String loginHint() {
    return AddressOptions.strayCharacterHint("the user", address.user())
        + AddressOptions.strayCharacterHint("the password", address.password().orElse(""));
  }

  boolean tls() {
    return address.scheme().equals("etcds");
  }

  /** The timeout of a call, including retries. */
  public Duration timeout() {
    return options.timeout();
  }

  /** The timeout of the first connection, including its checks. */
  public Duration connectTimeout() {
    return options.connectTimeout();
  }

  /** Whether the keys follow etcd's own lock recipe, which other programs also use. */
  public boolean sharedLayout() {
    return shared;
  }

  /** The prefix of all keys. */
  public String prefix() {
    return prefix;
  }

  @Override
  public String toString() {
    return address();
  }
}
