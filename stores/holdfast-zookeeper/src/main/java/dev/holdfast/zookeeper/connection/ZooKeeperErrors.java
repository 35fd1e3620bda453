package dev.holdfast.zookeeper.connection;

import dev.holdfast.HoldfastException;
import dev.holdfast.StoreRefusedException;
import dev.holdfast.StoreUnavailableException;
import dev.holdfast.spi.AddressOptions;
import dev.holdfast.spi.DurationText;
import dev.holdfast.spi.LinkageErrors;
import dev.holdfast.store.support.Futures;
import java.time.Duration;
import java.util.concurrent.TimeoutException;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.KeeperException.Code;
import org.jspecify.annotations.Nullable;

/** Translates the client's failures into exceptions with actionable messages. Immutable. */
public final class ZooKeeperErrors {

  private final ZooKeeperOptions options;
  private final String description;

  /** Creates a translator whose messages name the whole ensemble. */
  public ZooKeeperErrors(ZooKeeperOptions options) {
    this(options, options.description());
  }

  ZooKeeperErrors(ZooKeeperOptions options, String description) {
    this.options = options;
    this.description = description;
  }

  /** Translates the failure of a call; {@code lockName} may be empty. */
  public HoldfastException of(Throwable failure, String lockName) {
    Throwable cause = Futures.cause(failure);
    if (cause instanceof HoldfastException translated) {
      return translated;
    }
    if (cause instanceof KeeperException keeper) {
      return of(keeper.code(), keeper.getPath(), lockName);
    }
    if (cause instanceof TimeoutException) {
      return timedOut(options.timeout(), lockName);
    }
    return LinkageErrors.explain(cause, lockName, options.address())
        .orElseGet(() -> refused(cause.toString(), lockName, cause));
  }

  /** Translates a result code; {@code path} is relative to the chroot. */
  public HoldfastException of(Code code, @Nullable String path, String lockName) {
    String absolute = options.chroot() + (path == null || path.equals("/") ? "" : path);
    String node = absolute.isEmpty() ? "/" : absolute;
    return switch (code) {
      case CONNECTIONLOSS, SESSIONMOVED, NOTREADONLY ->
          unavailable("can't be reached: the connection was lost", lockName);
      case OPERATIONTIMEOUT, REQUESTTIMEOUT -> timedOut(options.timeout(), lockName);
      case SESSIONEXPIRED, UNKNOWNSESSION -> unavailable("expired the session", lockName);
      case THROTTLEDOP -> unavailable("is overloaded and throttled the request", lockName);
      case NOAUTH ->
          refused(
              "no permission at or below "
                  + node
                  + "; "
                  + credentialsAdvice()
                  + ", and that the ACL grants this client cdrwa"
                  + strayCharacterHints(),
              lockName);
      case AUTHFAILED -> refused("authentication failed; " + credentialsAdvice(), lockName);
      case SESSIONCLOSEDREQUIRESASLAUTH ->
          refused("authentication is required; " + credentialsAdvice(), lockName);
      case INVALIDACL ->
          refused(
              "invalid ACL for " + node + "; acl=creator needs an authenticated client", lockName);
      case QUOTAEXCEEDED ->
          refused("the quota for " + node + " is exceeded; raise it with setquota", lockName);
      case EPHEMERALONLOCALSESSION ->
          refused(
              "local sessions cannot hold locks; set localSessionsUpgradingEnabled=true", lockName);
      case NOCHILDRENFOREPHEMERALS ->
          refused(
              "cannot create "
                  + node
                  + " below an ephemeral node; use another chroot, prefix or name",
              lockName);
      case UNIMPLEMENTED ->
          refused("unsupported operation; upgrade to ZooKeeper 3.6 or later", lockName);
      default -> refused(code + " for " + node, lockName);
    };
  }

  private String credentialsAdvice() {
    return options
        .sasl()
        .map(section -> "check the JAAS section '" + section + "'")
        .orElse(
            options.authenticated()
                ? "check the credentials"
                : "check whether the address needs user:password@ or sasl=SECTION");
  }

  private String strayCharacterHints() {
    return AddressOptions.strayCharacterHint("the user", options.user())
        + AddressOptions.strayCharacterHint("the password", options.password().orElse(""));
  }

  StoreUnavailableException timedOut(Duration limit, String lockName) {
    return unavailable(
        "can't be reached: no response in "
            + DurationText.of(limit)
            + "; check the network, and that a majority of the servers is running",
        lockName);
  }

  /** Creates a permanent failure, which a retry cannot fix. */
  public StoreRefusedException refused(String reason, String lockName) {
    return refused(reason, lockName, null);
  }

  private StoreRefusedException refused(String reason, String lockName, @Nullable Throwable cause) {
    return new StoreRefusedException(
        description + " refused: " + reason, lockName, options.address(), cause);
  }

  /**
   * Creates a transient failure. The message is "ZooKeeper at host" followed by {@code problem}.
   */
  public StoreUnavailableException unavailable(String problem, String lockName) {
    return new StoreUnavailableException(
        description + " " + problem, lockName, options.address(), null);
  }
}
