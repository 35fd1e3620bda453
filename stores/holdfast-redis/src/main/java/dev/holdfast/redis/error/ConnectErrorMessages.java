package dev.holdfast.redis.error;

import dev.holdfast.spi.DurationText;
import io.lettuce.core.RedisCommandTimeoutException;
import io.lettuce.core.RedisConnectionException;
import io.lettuce.core.protocol.RedisProtocolException;
import io.netty.channel.ConnectTimeoutException;
import io.netty.handler.ssl.SslHandshakeTimeoutException;
import java.io.IOException;
import java.net.ConnectException;
import java.net.NoRouteToHostException;
import java.net.UnknownHostException;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.UnresolvedAddressException;
import java.time.Duration;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.TimeoutException;
import java.util.regex.Pattern;

/**
 * Says in plain words why a server can't be reached, and what to look at. What the driver says
 * names its classes and more, which is kept as the cause.
 */
final class ConnectErrorMessages {

  private static final String CLOSED = "the connection was closed";

  private static final String SCHEME_ADVICE =
      "; check the port, and whether it expects redis:// or rediss://";

  private static final Pattern CLASS_NAME =
      Pattern.compile("\\b(?:[a-z]\\w*\\.)+[A-Z][\\w$.]*(?:: )?");

  private static final Pattern UNRESOLVED = Pattern.compile("/?<unresolved>");

  private final Duration connectTimeout;
  private final boolean tls;

  /**
   * Knows what was tried.
   *
   * @param connectTimeout how long an attempt to connect may take
   * @param tls whether it is made over TLS
   */
  ConnectErrorMessages(Duration connectTimeout, boolean tls) {
    this.connectTimeout = connectTimeout;
    this.tls = tls;
  }

  /** Why, and what to check. */
  String describe(Throwable failure) {
    boolean connecting = failure instanceof RedisConnectionException;
    String innermost = "";
    for (Throwable t = failure; t != null; t = t.getCause()) {
      Optional<String> known = describeKnown(t);
      if (known.isPresent()) {
        return connecting && known.get().equals(CLOSED) ? CLOSED + SCHEME_ADVICE : known.get();
      }
      innermost = t.getMessage() == null ? innermost : t.getMessage();
    }
    if (connecting && innermost.contains("losed")) {
      return CLOSED + SCHEME_ADVICE;
    }
    return innermost.isEmpty() ? "cause unknown" : withoutClassNames(innermost);
  }

  private Optional<String> describeKnown(Throwable failure) {
    if (failure instanceof ConnectionDownException) {
      return Optional.ofNullable(failure.getMessage());
    } else if (failure instanceof UnknownHostException
        || failure instanceof UnresolvedAddressException) {
      return Optional.of("host name unknown; check the address");
    } else if (failure instanceof ConnectTimeoutException
        || failure instanceof SslHandshakeTimeoutException
        || failure instanceof RedisCommandTimeoutException
        || failure instanceof TimeoutException) {
      return Optional.of(timeoutMessage());
    } else if (failure instanceof RedisProtocolException) {
      return Optional.of("the server uses another protocol" + SCHEME_ADVICE);
    } else if (failure instanceof ClosedChannelException) {
      // It has no text.
      return Optional.of(CLOSED);
    } else if (failure instanceof IOException) {
      return describeSocketError(failure);
    }
    return Optional.empty();
  }

  /** An attempt to connect has had no answer. */
  String timeoutMessage() {
    String advice =
        tls
            ? "; check the address, the network, and that TLS is enabled on that port"
            : "; check the address and the network";
    return "no answer in " + DurationText.of(connectTimeout) + advice;
  }

  /** What the system says, which the driver wraps in texts of its own. */
  private static Optional<String> describeSocketError(Throwable failure) {
    String text = String.valueOf(failure.getMessage()).toLowerCase(Locale.ROOT);
    if (failure instanceof NoRouteToHostException || text.contains("unreachable")) {
      return Optional.of("no route to that host; check the address and the network");
    } else if (failure instanceof ConnectException && text.contains("refused")) {
      return Optional.of("connection refused; check the address and that the server is running");
    } else if (text.contains("closed") || text.contains("reset") || text.contains("broken pipe")) {
      return Optional.of(CLOSED);
    }
    return Optional.empty();
  }

  /** A text of driver or JVM without the names of their classes. */
  static String withoutClassNames(String text) {
    return UNRESOLVED.matcher(CLASS_NAME.matcher(text).replaceAll("")).replaceAll("");
  }
}
