package dev.holdfast.redis.topology;

import dev.holdfast.redis.error.RedisErrors;
import dev.holdfast.spi.Endpoint;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A Cluster's {@code MOVED} or {@code ASK} reply.
 *
 * @param permanent true for {@code MOVED}; false for {@code ASK}, which covers only migrated keys
 * @param server the target of the redirect
 */
public record ClusterRedirect(boolean permanent, Endpoint server) {

  /** An IPv6 host contains colons. An empty host means the server that replied. */
  private static final Pattern ERROR = Pattern.compile("(MOVED|ASK) \\d+ (\\S*):(\\d{1,5})");

  /** Parses an error reply; returns empty if it is not a redirect. */
  public static Optional<ClusterRedirect> of(Throwable failure, Endpoint source) {
    Optional<String> error = RedisErrors.serverError(failure);
    if (error.isEmpty()) {
      return Optional.empty();
    }
    Matcher matcher = ERROR.matcher(error.get());
    if (!matcher.matches()) {
      return Optional.empty();
    }
    String host = matcher.group(2).isEmpty() ? source.host() : matcher.group(2);
    return Optional.of(
        new ClusterRedirect(
            matcher.group(1).equals("MOVED"),
            new Endpoint(host, Integer.parseInt(matcher.group(3)))));
  }
}
