package dev.holdfast.etcd.connection;

import dev.holdfast.HoldfastException;
import dev.holdfast.StoreRefusedException;
import dev.holdfast.StoreUnavailableException;
import dev.holdfast.spi.DurationText;
import dev.holdfast.spi.LinkageErrors;
import dev.holdfast.store.support.Futures;
import io.grpc.Status;
import io.grpc.netty.shaded.io.netty.channel.ConnectTimeoutException;
import java.net.ConnectException;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/**
 * Translates failed calls into Holdfast exceptions: {@link StoreUnavailableException} if the
 * failure is transient, and {@link StoreRefusedException} if an operator must intervene.
 */
public final class EtcdErrors {

  /** gRPC messages that indicate a protocol mismatch. */
  private static final List<String> PROTOCOL_MISMATCH_MESSAGES =
      List.of("First received frame was not SETTINGS", "http2 exception", "not an SSL/TLS record");

  /** gRPC messages for a connection that the server closed without giving a reason. */
  private static final List<String> SILENT_CLOSE_MESSAGES =
      List.of("closed while performing TLS negotiation", "Network closed for unknown reason");

  private static final List<String> DROPPED_CONNECTION_MESSAGES =
      List.of("Broken pipe", "Connection reset", "closed");

  private final EtcdOptions options;
  private final String hosts;

  // Written at each login, because a credentials supplier may override the address's user.
  private volatile String user;

  /** Creates a translator whose messages name all hosts of the address. */
  public EtcdErrors(EtcdOptions options) {
    this(options, options.hosts(), options.user());
  }

  private EtcdErrors(EtcdOptions options, String hosts, String user) {
    this.options = options;
    this.hosts = hosts;
    this.user = user;
  }

  /** Returns a translator whose messages name one member instead of the whole address. */
  EtcdErrors forMember(Member member) {
    return new EtcdErrors(options, member.name(), user);
  }

  void setUser(String name) {
    user = name;
  }

  /**
   * Translates a failure.
   *
   * @param lockName the affected lock; empty if none
   */
  public HoldfastException translate(Throwable failure, String lockName) {
    Throwable cause = Futures.cause(failure);
    if (cause instanceof HoldfastException translated) {
      return translated;
    }
    var linkage = LinkageErrors.explain(cause, lockName, options.address());
    if (linkage.isPresent()) {
      return GrpcVersions.withRemedy(linkage.get(), lockName, options.address());
    }
    CallFailedException failed = CallFailedException.from(cause);
    if (failed == null) {
      // Not a gRPC failure: for example, a malformed response.
      return refused(String.valueOf(cause.getMessage()), lockName, cause);
    }
    if (isSilentClose(failed)) {
      return unavailable("can't be reached: " + describeSilentClose(), lockName, failed);
    }
    if (isProtocolMismatch(failed)) {
      return unavailable(
          "can't be reached: the server uses another protocol; check the port, and"
              + " whether it needs etcd:// or etcds://",
          lockName,
          failed);
    }
    if (hasCause(failed, SSLException.class)) {
      return new StoreRefusedException(
          "etcd at %s failed the TLS handshake (%s); %s"
              .formatted(hosts, messageOf(failed), options.tlsSettings().handshakeAdvice(failed)),
          lockName,
          options.address(),
          failed);
    }
    if (CallFailedException.isTransient(failed)) {
      return unavailable("can't be reached: " + describeCause(failed), lockName, failed);
    }
    return refused(messageOf(failed) + advice(failed), lockName, failed);
  }

  /**
   * Like {@link #translate}, but for the client's first call: a timeout message quotes the connect
   * timeout.
   */
  HoldfastException translateInitialCall(Throwable failure) {
    CallFailedException failed = CallFailedException.from(failure);
    if (failed != null && options.tls() && isDroppedAfterHandshake(failed)) {
      return unavailable(
          "can't be reached: the connection was closed; check the port, and whether it needs etcd:// or"
              + " etcds://; "
              + options.tlsSettings().clientAdvice(),
          "",
          failed);
    }
    return failed != null && failed.status().getCode() == Status.Code.DEADLINE_EXCEEDED
        ? unavailable("can't be reached: " + connectTimeoutMessage(), "", failed)
        : translate(failure, "");
  }

  /**
   * The reason for a failed TLS handshake; empty for any other failure to connect.
   *
   * @param usesTls whether the endpoint is known to use TLS. If so, a dropped connection also
   *     counts as a handshake failure: when a TLS 1.3 server rejects a client certificate, the
   *     client often sees only the disconnect
   */
  static Optional<String> tlsProblem(Throwable failure, boolean usesTls) {
    return Optional.ofNullable(CallFailedException.from(failure))
        .filter(failed ->
            (hasCause(failed, SSLException.class)
                    && !isProtocolMismatch(failed)
                    && !isSilentClose(failed))
                || (usesTls
                    && DROPPED_CONNECTION_MESSAGES.stream().anyMatch(messageOf(failed)::contains)))
        .map(EtcdErrors::messageOf);
  }

  private static boolean isDroppedAfterHandshake(CallFailedException failed) {
    return CallFailedException.isTransient(failed)
        && !hasCause(failed, SSLException.class)
        && messageOf(failed).matches("Broken pipe|Network closed for unknown reason");
  }

  private String connectTimeoutMessage() {
    return timeoutMessage(options.connectTimeout(), "connectTimeout");
  }

  private static String timeoutMessage(Duration timeout, String option) {
    return "no answer in "
        + DurationText.of(timeout)
        + "; check the network, and that the cluster has a quorum, or raise the option "
        + option;
  }

  private String describeCause(CallFailedException failed) {
    if (failed.status().getCode() == Status.Code.DEADLINE_EXCEEDED) {
      return timeoutMessage(options.timeout(), "timeout");
    }
    // Before ConnectException, which it extends.
    if (hasCause(failed, ConnectTimeoutException.class)) {
      return connectTimeoutMessage();
    }
    if (hasCause(failed, UnknownHostException.class)
        || messageOf(failed).contains("resolve host")) {
      return "host name unknown; check the address";
    }
    if (hasCause(failed, ConnectException.class)) {
      return "connection refused; check the address and that the server is running";
    }
    String text = messageOf(failed);
    return text.equals("no leader") || text.startsWith("request timed out")
        ? text + "; check that a majority of the members is running and connected"
        : text;
  }

  private static boolean isSilentClose(CallFailedException failed) {
    return SILENT_CLOSE_MESSAGES.stream().anyMatch(messageOf(failed)::contains);
  }

  private String describeSilentClose() {
    return "the connection was closed without an answer; check that etcd is running behind that port, and "
        + (options.tls()
            ? "that it accepts the client certificate, or write etcd:// if it has no TLS"
            : "write etcds:// if it needs TLS");
  }

  /**
   * Whether the server uses another protocol. True for a plain web server, but not for a proxy
   * whose etcd backend is down.
   */
  private static boolean isProtocolMismatch(CallFailedException failed) {
    String text = messageOf(failed);
    return PROTOCOL_MISMATCH_MESSAGES.stream().anyMatch(text::contains)
        || (text.startsWith("HTTP status code")
            && failed.status().getCode() != Status.Code.UNAVAILABLE);
  }

  private static boolean hasCause(Throwable failure, Class<? extends Throwable> type) {
    for (Throwable t = failure; t != null; t = t.getCause()) {
      if (type.isInstance(t)) {
        return true;
      }
    }
    return false;
  }

  /** The underlying message, without gRPC's generic wrappers. */
  private static String messageOf(CallFailedException failed) {
    String text = failed.description();
    Throwable cause = failed.getCause();
    if (cause == null || !(text.equals("io exception") || text.equals("ssl exception"))) {
      return text.replaceFirst("^etcdserver: ", "");
    }
    while (cause.getCause() != null) {
      cause = cause.getCause();
    }
    return String.valueOf(cause.getMessage());
  }

  private String advice(CallFailedException failed) {
    String text = failed.description();
    if (failed.status().getCode() == Status.Code.PERMISSION_DENIED) {
      return "; grant %s readwrite on the prefix '%s', as in docs/stores/etcd.md"
          .formatted(
              user.isEmpty() ? "the user of the client certificate" : "user '" + user + "'",
              options.prefix() + (options.concurrencyLayout() ? "" : "/"));
    }
    if (text.contains("user name is empty") && user.isEmpty()) {
      return "; authentication is enabled, so give a user and password, as in %s://USER:PASSWORD@HOST"
          .formatted(options.tls() ? "etcds" : "etcd");
    }
    if (text.contains("authentication failed") || text.contains("user name is empty")) {
      return "; check the user and password in the address or the credentials supplier"
          + options.loginHint();
    }
    if (text.contains("user name not found") && user.isEmpty()) {
      return "; create the user that the client certificate's common name specifies, or give a user and password in the address";
    }
    if (failed.status().getCode() == Status.Code.UNIMPLEMENTED) {
      return "; this gRPC server lacks etcd's API, so check the host and port";
    }
    if (text.contains("space exceeded")) {
      return "; compact and defragment etcd or raise its quota, then disarm the alarm. Held locks"
          + " remain held, except beyond a minimum hold time";
    }
    return "";
  }

  /** A permanent failure that needs intervention. */
  public StoreRefusedException refused(String detail, String lockName, @Nullable Throwable cause) {
    return new StoreRefusedException(
        "etcd at " + hosts + " refused: " + detail, lockName, options.address(), cause);
  }

  /** Returns the error for a request that is rejected by the client rather than by etcd. */
  public StoreRefusedException invalidRequest(String detail, String lockName) {
    return new StoreRefusedException(detail, lockName, options.address(), null);
  }

  /** Returns the error for a feature that the concurrency layout does not support. */
  public StoreRefusedException unsupportedByLayout(String feature, String lockName) {
    return refused(
        "layout=concurrency does not support " + feature + "; use etcd:// without that option",
        lockName,
        null);
  }

  /** Returns the error for an operation whose attempts all conflicted with concurrent changes. */
  public StoreUnavailableException tooManyConflicts(String lockName) {
    return unavailable(
        "has too many concurrent changes of '" + lockName + "'; retry later", lockName, null);
  }

  /** A transient failure. */
  public StoreUnavailableException unavailable(
      String detail, String lockName, @Nullable Throwable cause) {
    return new StoreUnavailableException(
        "etcd at " + hosts + " " + detail, lockName, options.address(), cause);
  }
}
