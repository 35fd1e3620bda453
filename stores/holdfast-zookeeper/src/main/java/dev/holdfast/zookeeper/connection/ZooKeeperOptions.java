package dev.holdfast.zookeeper.connection;

import dev.holdfast.spi.Endpoint;
import dev.holdfast.spi.StoreAddress;
import dev.holdfast.store.support.StoreOptions;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.apache.zookeeper.client.ZKClientConfig;
import org.apache.zookeeper.common.PathUtils;

/** A validated ZooKeeper address. */
public final class ZooKeeperOptions extends StoreOptions {

  private static final List<String> KNOWN_OPTIONS =
      List.of(
          "ttl",
          "timeout",
          "connectTimeout",
          "layout",
          "prefix",
          "acl",
          "sasl",
          "maxBuffer",
          "ca",
          "cert",
          "key");
  private static final int DEFAULT_PORT = 2181;
  private static final int PREFIX_MAX = 64;
  private static final int BUFFER_MIN = 1 << 10;
  private static final int BUFFER_MAX = 1 << 28;

  /** Where the ACL of new nodes comes from. */
  enum AclMode {
    INHERIT,
    CREATOR,
    OPEN
  }

  private final List<Endpoint> endpoints;
  private final String chroot;
  private final boolean usesDigestAuth;
  private final AclMode aclMode;
  private final int maxBuffer;

  private ZooKeeperOptions(StoreAddress address, boolean hasCredentialsSupplier) {
    super(address, address.scheme().equals("zookeepers"), "ZooKeeper", KNOWN_OPTIONS);
    endpoints = address.endpoints(DEFAULT_PORT);
    require(Set.copyOf(endpoints).size() == endpoints.size(), "The address lists a server twice");
    chroot = address.path().isEmpty() ? "" : "/" + address.path();
    usesDigestAuth = hasCredentialsSupplier || address.password().isPresent();
    require(
        hasCredentialsSupplier || address.user().isEmpty() == address.password().isEmpty(),
        "Digest authentication needs a user and a password: zookeeper://user:password@host:2181");
    require(
        !sasl().equals(Optional.of("")),
        "sasl needs the name of a JAAS section, as in sasl=Client");
    require(
        options.text("layout").orElse("curator").equals("curator"),
        "Unknown layout; use layout=curator to share locks with Curator, or omit the option");
    require(
        !chroot().contains(","),
        "Write the chroot once, after the last server: zookeeper://a,b,c/chroot");
    checkPath("chroot", chroot());
    require(
        prefix().length() <= PREFIX_MAX && (curatorLayout() || !prefix().isEmpty()),
        "prefix must have 1 to " + PREFIX_MAX + " characters");
    if (!prefix().isEmpty()) {
      checkPath("prefix", chroot() + "/" + prefix());
    }
    aclMode =
        switch (options.text("acl").orElse("inherit")) {
          case "inherit" -> AclMode.INHERIT;
          case "creator" -> AclMode.CREATOR;
          case "open" -> AclMode.OPEN;
          default -> throw new IllegalArgumentException("acl must be inherit, creator or open");
        };
    require(
        aclMode != AclMode.CREATOR || authenticated() || tls(),
        "acl=creator needs an identity: a user and password, sasl, or a client certificate");
    maxBuffer =
        options
            .text("maxBuffer")
            .map(ZooKeeperOptions::parseBufferSize)
            .orElseGet(() ->
                Integer.getInteger(
                    ZKClientConfig.JUTE_MAXBUFFER,
                    ZKClientConfig.CLIENT_MAX_PACKET_LENGTH_DEFAULT));
  }

  /**
   * Validates an address, which needs no password if there is a credentials supplier.
   *
   * @throws IllegalArgumentException if it is invalid; the message has no secrets
   */
  public static ZooKeeperOptions of(StoreAddress address, boolean hasCredentialsSupplier) {
    return new ZooKeeperOptions(address, hasCredentialsSupplier);
  }

  private static void checkPath(String optionName, String path) {
    try {
      PathUtils.validatePath(path.isEmpty() ? "/" : path);
    } catch (IllegalArgumentException invalidPath) {
      throw new IllegalArgumentException(
          "The "
              + optionName
              + " is not a valid ZooKeeper path; write it as apps/locks, without empty, '.' or '..' segments and without control characters");
    }
    require(
        !(path + "/").startsWith("/zookeeper/"),
        "/zookeeper is reserved; choose another " + optionName);
  }

  private static int parseBufferSize(String text) {
    int bytes = text.matches("[0-9]{1,9}") ? Integer.parseInt(text) : 0;
    require(
        bytes >= BUFFER_MIN && bytes <= BUFFER_MAX,
        "maxBuffer must be a number of bytes from " + BUFFER_MIN + " to " + BUFFER_MAX);
    return bytes;
  }

  /** The name of the store in error messages. */
  public String description() {
    return "ZooKeeper at " + hosts();
  }

  /** The chroot path with a leading slash; empty if there is none. */
  public String chroot() {
    return chroot;
  }

  /**
   * The common parent of all nodes, relative to the chroot and without a slash at either end; may
   * be empty.
   */
  public String prefix() {
    return options.text("prefix").orElse(curatorLayout() ? "" : "hf");
  }

  /** Whether locks are shared with Curator's {@code InterProcessMutex}. */
  public boolean curatorLayout() {
    return options.text("layout").isPresent();
  }

  /** The size of the largest reply that the client accepts, in bytes. */
  public int maxBuffer() {
    return maxBuffer;
  }

  @Override
  public List<Endpoint> endpoints() {
    return endpoints;
  }

  AclMode aclMode() {
    return aclMode;
  }

  /** The JAAS section to log in with. */
  Optional<String> sasl() {
    return options.text("sasl");
  }

  boolean authenticated() {
    return usesDigestAuth || sasl().isPresent() || file("cert").isPresent();
  }
}
