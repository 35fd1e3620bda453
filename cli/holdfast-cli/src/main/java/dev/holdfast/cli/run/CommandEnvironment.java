package dev.holdfast.cli.run;

import dev.holdfast.Lease;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The environment variables that describe the lock to the command. They override inherited values,
 * so in nested runs they describe the innermost lock.
 *
 * <pre>
 *   HOLDFAST_LOCK        name of the lock
 *   HOLDFAST_TOKEN       fencing token, to be passed to the guarded resource
 *   HOLDFAST_LEASE       name and token, which identify this lease within its store
 *   HOLDFAST_STORE       address of the store, without secrets
 *   HOLDFAST_EXPIRES_IN  milliseconds until the lease expires; unset without a lease time
 *   HOLDFAST_LOCKS       all locks that enclose the command, outermost first: outer=12 inner=14
 * </pre>
 */
final class CommandEnvironment {

  private CommandEnvironment() {}

  static void put(
      Map<String, String> environment, Lease lease, String store, Optional<Duration> expiresIn) {
    String token = Long.toString(lease.fencingToken());
    environment.put("HOLDFAST_LOCK", lease.name());
    environment.put("HOLDFAST_TOKEN", token);
    environment.put("HOLDFAST_LEASE", escape(lease.name()) + "=" + token);
    environment.put("HOLDFAST_STORE", store);
    environment.remove("HOLDFAST_EXPIRES_IN");
    expiresIn.ifPresent(
        remaining -> environment.put("HOLDFAST_EXPIRES_IN", Long.toString(remaining.toMillis())));
    environment.merge("HOLDFAST_LOCKS", escape(lease.name()) + "=" + token, (a, b) -> a + " " + b);
  }

  /**
   * Returns the fencing tokens of the enclosing {@code holdfast run} processes that acquired a lock
   * of this name, in any store.
   */
  static List<String> enclosingTokens(Map<String, String> environment, String name) {
    String prefix = escape(name) + "=";
    return Stream.of(environment.getOrDefault("HOLDFAST_LOCKS", "").split(" ", -1))
        .filter(lease -> lease.startsWith(prefix))
        .map(lease -> lease.substring(prefix.length()))
        .toList();
  }

  /** Percent-encodes a name, so that a list of leases can be split at spaces and equals signs. */
  private static String escape(String name) {
    StringBuilder text = new StringBuilder();
    name.codePoints()
        .forEach(c -> {
          if (Character.isWhitespace(c) || Character.isISOControl(c) || c == '=' || c == '%') {
            text.append("%%%02X".formatted(c));
          } else {
            text.appendCodePoint(c);
          }
        });
    return text.toString();
  }
}
