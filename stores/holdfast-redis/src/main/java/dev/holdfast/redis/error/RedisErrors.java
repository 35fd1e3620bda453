package dev.holdfast.redis.error;

import dev.holdfast.HoldfastException;
import dev.holdfast.StoreRefusedException;
import dev.holdfast.StoreUnavailableException;
import dev.holdfast.redis.options.RedisOptions;
import dev.holdfast.redis.script.Script;
import dev.holdfast.spi.Endpoint;
import dev.holdfast.spi.LinkageErrors;
import dev.holdfast.store.support.Futures;
import io.lettuce.core.RedisCommandExecutionException;
import io.netty.handler.ssl.NotSslRecordException;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/**
 * Translates driver and server failures into Holdfast's exceptions: {@link
 * StoreUnavailableException} if the failure is temporary, and {@link StoreRefusedException} if an
 * operator must act. Immutable.
 */
public final class RedisErrors {

  private static final Set<String> TEMPORARY_CODES =
      Set.of(
          "LOADING",
          "BUSY",
          "READONLY",
          "MASTERDOWN",
          "NOREPLICAS",
          "TRYAGAIN",
          "CLUSTERDOWN",
          "MOVED",
          "ASK",
          "UNBLOCKED",
          "UNKILLABLE");

  private static final Set<String> REPLICA_CODES = Set.of("READONLY", "MASTERDOWN");

  public static final String PERMISSIONS_ADVICE =
      "; grant the user the permissions listed in docs/stores/redis.md";

  private static final String REPLICAS_ADVICE =
      " (fewer replicas are connected and up to date than min-replicas-to-write requires; start"
          + " them, or repair their connection to this primary)";

  /** During slot migration, Redis treats a key that the script has deleted as non-local. */
  private static final String NON_LOCAL_KEY = "attempted to access a non local key";

  /** Older servers wrap errors raised in a script, so the code may not be at the start. */
  private static final Pattern CODE = Pattern.compile("(?:^|: -?)([A-Z]{3,})\\b");

  private final RedisOptions options;
  private final String address;
  private final String hostAndPort;

  /** Says who named a server that is not in the address; otherwise empty. */
  private final String origin;

  private final ConnectErrorMessages connectErrors;

  /** Creates a translator whose messages name all servers of the address. */
  public RedisErrors(RedisOptions options) {
    this(
        options,
        options.hostAndPort(),
        "",
        new ConnectErrorMessages(options.connectTimeout(), options.tls()));
  }

  private RedisErrors(
      RedisOptions options, String hostAndPort, String origin, ConnectErrorMessages connectErrors) {
    this.options = options;
    this.address = options.address();
    this.hostAndPort = hostAndPort;
    this.origin = origin;
    this.connectErrors = connectErrors;
  }

  /** Returns a translator whose messages name one server. */
  public RedisErrors forServer(Endpoint server) {
    return new RedisErrors(options, server.toString(), originOf(server), connectErrors);
  }

  private String originOf(Endpoint server) {
    if (options.endpoints().contains(server)) {
      return "";
    }
    return switch (options.topology()) {
      case SENTINEL ->
          "; the sentinels announce this address (sentinel monitor, replica-announce-ip)";
      case CLUSTER -> "; the Cluster announces this address (cluster-announce-ip)";
      case SINGLE, INDEPENDENT -> "";
    };
  }

  /** Returns a translator whose messages name the server at an index of the address. */
  public RedisErrors forServer(int server) {
    return forServer(options.endpoints().get(server));
  }

  /** Returns the server or servers that messages name. */
  public String hostAndPort() {
    return hostAndPort;
  }

  /**
   * Translates a failure.
   *
   * @param failure the failure of the driver or server
   * @param lockName the affected lock; empty if none
   */
  public HoldfastException translate(Throwable failure, String lockName) {
    Throwable cause = Futures.cause(failure);
    if (cause instanceof HoldfastException translated) {
      return translated;
    }
    var linkage = LinkageErrors.explain(cause, lockName, options.address());
    if (linkage.isPresent()) {
      return linkage.get();
    }
    if (cause instanceof TooFewReplicasException) {
      return refused(String.valueOf(cause.getMessage()), lockName, cause);
    }
    if (cause instanceof IllegalStateException) {
      // A reply that this version of the library cannot parse.
      return refused(joinMessages(cause), lockName, cause);
    }
    Optional<String> error = serverError(cause);
    if (error.isPresent()) {
      return translateServerError(error.get(), keys(cause), cause, lockName);
    }
    Optional<String> tlsFailure = tlsFailure(cause);
    if (tlsFailure.isPresent()) {
      return refused(
          "failed the TLS handshake ("
              + tlsFailure.get()
              + "); "
              + options.tlsSettings().handshakeAdvice(cause)
              + origin,
          lockName,
          cause);
    }
    String reason = connectErrors.describe(cause);
    if (options.tls() && reason.equals(ConnectErrorMessages.CLOSED_WHILE_CONNECTING)) {
      reason += "; " + options.tlsSettings().clientAdvice();
    }
    // A connection that was lost has no advice: its address was right.
    boolean addressInDoubt = reason.contains("; check the ");
    return unavailable(
        "can't be reached: " + reason + (addressInDoubt ? origin : ""), lockName, cause);
  }

  private static String keys(Throwable cause) {
    return cause instanceof ScriptFailedException script ? script.keys() : "";
  }

  private HoldfastException translateServerError(
      String error, String keys, Throwable cause, String lockName) {
    String code = code(error);
    String detail = error + Script.errorLocation(error).map(line -> " (" + line + ")").orElse("");
    if (isTemporary(error)) {
      return unavailable(
          "can't serve now: " + detail + (code.equals("NOREPLICAS") ? REPLICAS_ADVICE : ""),
          lockName,
          cause);
    }
    if (code.equals("NOAUTH")) {
      // The server's own text explains the syntax of HELLO.
      detail = "it requires a login (NOAUTH)";
    }
    return refused(detail + advice(code, error, keys), lockName, cause);
  }

  /** Whether an error reply can clear without a configuration change. */
  public static boolean isTemporary(String error) {
    return TEMPORARY_CODES.contains(code(error))
        || error.contains(NON_LOCAL_KEY)
        || error.startsWith("ERR max number of clients");
  }

  /** Returns the error for data that was stored in another version of Holdfast's format. */
  public StoreRefusedException layoutMismatch(String key, String stored, String supported) {
    return refused(
        "the layout stored under its key '%s' is '%s' and this library supports '%s'; use the same"
                .formatted(key, stored, supported)
            + " version of the library everywhere, or another ?prefix=",
        "",
        null);
  }

  /** Whether a call failed because slot migration has split its keys between two servers. */
  public static boolean isSlotMigrating(Throwable failure) {
    String error = serverError(failure).orElse("");
    return code(error).equals("TRYAGAIN") || error.contains(NON_LOCAL_KEY);
  }

  /** Whether the server refused a command because it has reached {@code maxmemory}. */
  public static boolean isOutOfMemory(Throwable failure) {
    return code(serverError(failure).orElse("")).equals("OOM");
  }

  /** Whether an ACL permits the command but denies access to its key. */
  public static boolean isForbiddenKey(Throwable failure) {
    return serverError(failure)
        .filter(error -> error.startsWith("NOPERM") && error.contains("to access"))
        .isPresent();
  }

  /** Whether the server no longer accepts the connection's login. */
  public static boolean isLoginRequired(Throwable failure) {
    return code(serverError(failure).orElse("")).equals("NOAUTH");
  }

  /** Whether an ACL denies a command, inside or outside a script. */
  public static boolean isForbidden(Throwable failure) {
    return serverError(failure)
        .filter(error -> code(error).equals("NOPERM") || isForbiddenInScript(error))
        .isPresent();
  }

  private static boolean isForbiddenInScript(String error) {
    return error.contains("executing the script can't") || error.contains("ACL failure in script");
  }

  /** Whether the server refused a command because it is a replica. */
  public static boolean isReplicaError(Throwable failure) {
    String error = serverError(failure).orElse("");
    return REPLICA_CODES.contains(code(error));
  }

  private static String code(String error) {
    Matcher code = CODE.matcher(error);
    String first = "";
    while (code.find()) {
      first = code.group(1);
      if (!first.equals("ERR")) {
        return first;
      }
    }
    return first;
  }

  private String advice(String code, String error, String keys) {
    return switch (code) {
      case "OOM" -> "; give it more memory, or remove other data. Held locks are not affected";
      case "NOPERM" -> PERMISSIONS_ADVICE;
      case "WRONGPASS", "NOAUTH" -> loginAdvice();
      case "DENIED" -> "; it accepts no remote connections without a password";
      case "MISCONF" -> "; it refuses to write until it can save its data again";
      case "WRONGTYPE" ->
          "; other data is stored under one of Holdfast's keys "
              + keys
              + ": choose another ?prefix=";
      default -> adviceWithoutCode(error);
    };
  }

  private String loginAdvice() {
    if (options.credentialsSupplied()) {
      return "; check the user, and the password from the credentials supplier or password file";
    }
    return options.password().isPresent()
        ? "; check the user and password in the address" + options.loginHint()
        : "; the address has no password: write :PASSWORD@HOST or USER:PASSWORD@HOST, or use a"
            + " credentials supplier (CLI: --password-file)";
  }

  /**
   * Derives advice from the message text, for errors without a specific code, such as those of
   * commands inside a script.
   */
  private static String adviceWithoutCode(String error) {
    if (isForbiddenInScript(error)) {
      return PERMISSIONS_ADVICE;
    }
    if (error.contains("cluster support disabled")) {
      return "; use redis:// for a standalone server";
    }
    if (error.contains("SELECT is not allowed in cluster mode")) {
      return "; use redis-cluster://, without a database number";
    }
    if (error.matches("(?is)ERR unknown command .(cluster|select)\\b.*")) {
      return "; if it is a sentinel, use redis-sentinel://HOSTS/MASTER";
    }
    if (error.contains("without any password configured")) {
      return "; it needs no login, so remove the password";
    }
    if (error.contains("allowed in this context")) {
      return "; it runs no commands on a subscribed connection: add protocol=resp2 to the address";
    }
    if (error.matches("(?is)ERR unknown command .info\\b.*")) {
      return "; INFO is needed to detect restarts and replicas: enable it, and connect without a"
          + " proxy such as twemproxy";
    }
    return error.contains("DB index") ? "; check the database number of the address" : "";
  }

  /**
   * Returns the error for a shard that has used up its grant sequence numbers, from which fencing
   * tokens are derived.
   */
  public StoreRefusedException sequenceExhausted(String name) {
    return refused("no sequence number below 2^53 is left; use another ?prefix=", name, null);
  }

  /** Returns an error that requires an operator's action. */
  public StoreRefusedException refused(String detail, String lockName, @Nullable Throwable cause) {
    return new StoreRefusedException(
        "Redis at " + hostAndPort + " refused: " + detail, lockName, address, cause);
  }

  /** Returns an error that may clear by itself. */
  public StoreUnavailableException unavailable(
      String detail, String lockName, @Nullable Throwable cause) {
    return new StoreUnavailableException(
        "Redis at " + hostAndPort + " " + detail, lockName, address, cause);
  }

  /** Returns the error for having no connection, given the failure of the last attempt. */
  public HoldfastException notConnected(@Nullable HoldfastException reason) {
    if (reason == null) {
      return unavailable(
          "can't be reached: no answer yet; check the address and the network", "", null);
    }
    String message = String.valueOf(reason.getMessage());
    return reason instanceof StoreRefusedException
        ? new StoreRefusedException(message, "", address, reason)
        : new StoreUnavailableException(message, "", address, reason);
  }

  /**
   * Like {@link #notConnected}, but always reports the store as unavailable: the call was never
   * sent, so the server cannot have refused it.
   */
  public StoreUnavailableException notSent(String lockName, HoldfastException reason) {
    return new StoreUnavailableException(
        String.valueOf(reason.getMessage()), lockName, address, reason);
  }

  /** Returns the failure of a connection attempt that timed out. */
  public ConnectionDownException connectTimedOut() {
    return new ConnectionDownException(
        connectErrors.timeoutMessage()
            + (options.credentialsSupplied() ? "; the credentials supplier may be slow, too" : ""));
  }

  /** Finds the server's error reply in the chain of causes. */
  public static Optional<String> serverError(Throwable failure) {
    for (Throwable t = failure; t != null; t = t.getCause()) {
      if (t instanceof RedisCommandExecutionException) {
        return Optional.ofNullable(t.getMessage());
      }
    }
    return Optional.empty();
  }

  /**
   * Finds the reason for a failed TLS handshake; the driver's own message names only the server.
   */
  private static Optional<String> tlsFailure(Throwable failure) {
    for (Throwable t = failure; t != null; t = t.getCause()) {
      if (t instanceof NotSslRecordException) {
        return Optional.of("the server does not use TLS");
      }
      // A closed connection or a timeout is an outage, not a TLS error. "losed" matches both
      // "Closed" and "closed".
      if (t instanceof SSLException
          && !joinMessages(t).contains("losed")
          && !joinMessages(t).contains("timed")) {
        return Optional.of(ConnectErrorMessages.withoutClassNames(joinMessages(t)));
      }
    }
    return Optional.empty();
  }

  private static String joinMessages(Throwable failure) {
    StringBuilder text = new StringBuilder();
    for (Throwable t = failure; t != null; t = t.getCause()) {
      String message = t.getMessage() == null ? t.getClass().getSimpleName() : t.getMessage();
      if (text.indexOf(message) < 0) {
        text.append(text.isEmpty() ? "" : ": ").append(message);
      }
    }
    return text.toString();
  }
}
