package dev.holdfast.etcd.connection;

import dev.holdfast.spi.AddressOptions;
import dev.holdfast.spi.Endpoint;
import dev.holdfast.spi.StoreAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * The address of an etcd, checked. A class and not a record, so that no text form can show the
 * password.
 */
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
   * Checks an address.
   *
   * @throws IllegalArgumentException if it can't be that of an etcd; the message has no password
   */
  public static EtcdOptions of(StoreAddress address) {
    return of(address, false);
  }

  /** Checks an address, which needs no password if there is a credentials supplier. */
  public static EtcdOptions of(StoreAddress address, boolean hasSupplier) {
    return new EtcdOptions(address, hasSupplier);
  }

  /** In the shared layout it is the beginning of every lock's name, and so may be anything. */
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

  /** A file that an option names. */
  Optional<Path> file(String option) {
    return options.file(option);
  }

  /** The address for people. */
  public String address() {
    return address.withoutSecrets();
  }

  /** Where messages say that it is: every member that is named. */
  public String hosts() {
    return String.join(",", endpoints.stream().map(Endpoint::toString).toList());
  }

  List<Endpoint> endpoints() {
    return endpoints;
  }

  /** Empty if the address names none. */
  String user() {
    return address.user();
  }

  String password() {
    return address.password().orElse("");
  }

  /** What may explain a refused login; see {@link AddressOptions#strayCharacterHint}. */
  String loginHint() {
    return AddressOptions.strayCharacterHint("the user", address.user())
        + AddressOptions.strayCharacterHint("the password", address.password().orElse(""));
  }

  boolean tls() {
    return address.scheme().equals("etcds");
  }

  /** How long a call may stay without an answer, further attempts included. */
  public Duration timeout() {
    return options.timeout();
  }

  /** How long the first connection may take, its checks included. */
  public Duration connectTimeout() {
    return options.connectTimeout();
  }

  /** Whether the keys are those of etcd's own locks, which other programs use as well. */
  public boolean sharedLayout() {
    return shared;
  }

  /** What all keys begin with. */
  public String prefix() {
    return prefix;
  }

  @Override
  public String toString() {
    return address();
  }
}
