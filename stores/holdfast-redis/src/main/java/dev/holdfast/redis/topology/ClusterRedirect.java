package dev.holdfast.redis.topology;

import dev.holdfast.redis.error.RedisErrors;
import dev.holdfast.spi.Endpoint;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * What a server of a Cluster answers about a slot that another one keeps.
 *
 * @param permanent whether the slot is there for good; else only keys of it that are not here any
 *     more
 * @param server the other server
 */
public record ClusterRedirect(boolean permanent, Endpoint server) {

  /** The host of an IPv6 address has colons of its own; an empty one is that of who was asked. */
  private static final Pattern ERROR = Pattern.compile("(MOVED|ASK) \\d+ (\\S*):(\\d{1,5})");

  /** Reads the error of a server, if it is a redirection. */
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
