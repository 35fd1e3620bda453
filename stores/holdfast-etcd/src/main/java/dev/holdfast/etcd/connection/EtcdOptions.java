package dev.holdfast.etcd.connection;

import dev.holdfast.spi.Endpoint;
import dev.holdfast.spi.StoreAddress;
import dev.holdfast.store.support.StoreOptions;
import java.util.List;
import java.util.Set;

/** A validated etcd address. */
public final class EtcdOptions extends StoreOptions {

  private static final List<String> KNOWN_OPTIONS =
      List.of("ttl", "timeout", "connectTimeout", "layout", "prefix", "ca", "cert", "key");
  private static final int DEFAULT_PORT = 2379;
  private static final int MAX_PREFIX_LENGTH = 64;
  private static final String CONCURRENCY_LAYOUT = "concurrency";

  private final List<Endpoint> endpoints;
  private final boolean concurrencyLayout;
  private final String prefix;

  private EtcdOptions(StoreAddress address, boolean hasCredentialsSupplier) {
    super(address, address.scheme().equals("etcds"), "etcd", KNOWN_OPTIONS);
    require(
        address.path().isEmpty(),
        "An etcd address has no path; to change the key prefix, use ?prefix=NAME");
    require(
        hasCredentialsSupplier || user().isEmpty() == password().isEmpty(),
        "Specify both user and password, as in etcd://user:password@host:2379");
    this.endpoints = address.endpoints(DEFAULT_PORT);
    require(
        Set.copyOf(endpoints).size() == endpoints.size(),
        "The address lists a cluster member twice");
    this.concurrencyLayout = options.text("layout").isPresent();
    if (!options.text("layout").orElse(CONCURRENCY_LAYOUT).equals(CONCURRENCY_LAYOUT)) {
      throw new IllegalArgumentException(
          "layout="
              + options.text("layout").get()
              + " is unknown; use layout="
              + CONCURRENCY_LAYOUT
              + " to share locks with etcdctl and Go clients, or omit the option");
    }
    this.prefix =
        prefix(options.text("prefix").orElse(concurrencyLayout ? "" : "hf"), concurrencyLayout);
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
  public static EtcdOptions of(StoreAddress address, boolean hasCredentialsSupplier) {
    return new EtcdOptions(address, hasCredentialsSupplier);
  }

  /**
   * Validates the key prefix. The concurrency layout simply prepends the prefix to lock names, so
   * there it may be empty or end with a slash.
   */
  private static String prefix(String text, boolean concurrencyLayout) {
    boolean printable = text.matches("[!-~]{0," + MAX_PREFIX_LENGTH + "}");
    if (!printable || (!concurrencyLayout && (text.isEmpty() || text.endsWith("/")))) {
      throw new IllegalArgumentException(
          "prefix="
              + text
              + " is not allowed: 1 to "
              + MAX_PREFIX_LENGTH
              + " printable ASCII characters without spaces"
              + (concurrencyLayout ? "" : ", and no '/' at the end"));
    }
    return text;
  }

  @Override
  public List<Endpoint> endpoints() {
    return endpoints;
  }

  /**
   * Whether the address selects the <i>concurrency layout</i>: the keys of etcd's Go concurrency
   * package, which {@code etcdctl lock} also uses.
   */
  public boolean concurrencyLayout() {
    return concurrencyLayout;
  }

  /** The prefix of all keys. */
  public String prefix() {
    return prefix;
  }
}
