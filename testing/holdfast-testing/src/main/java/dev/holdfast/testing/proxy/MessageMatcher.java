package dev.holdfast.testing.proxy;

import java.util.Locale;
import java.util.function.Predicate;

/**
 * Selects the target of a fault: the n-th message from now that passes a filter, counted over all
 * connections of the proxy. For a reply, the filter is applied to the request that it answers.
 *
 * @param nth 1 for the next one
 * @param filter selects the requests that count
 * @param description used in error messages
 */
public record MessageMatcher(int nth, Predicate<ProxiedRequest> filter, String description) {

  /**
   * Validates the position.
   *
   * @throws IllegalArgumentException if nth is below 1
   */
  public MessageMatcher {
    if (nth < 1) {
      throw new IllegalArgumentException("nth must be 1 or more, not " + nth);
    }
  }

  /** Matches the next message. */
  public static MessageMatcher next() {
    return new MessageMatcher(1, request -> true, "any request");
  }

  /** Matches the next request with a command name, such as {@code EVALSHA}. Case-insensitive. */
  public static MessageMatcher command(String name) {
    String upper = name.toUpperCase(Locale.ROOT);
    return new MessageMatcher(1, request -> request.name().equals(upper), upper);
  }

  /** Matches the next request that contains a string, such as a script digest or a key. */
  public static MessageMatcher containing(String text) {
    return new MessageMatcher(1, request -> request.contains(text), "a request with " + text);
  }

  /** Returns a matcher for the n-th message that passes this filter; 1 is the next. */
  public MessageMatcher nth(int n) {
    return new MessageMatcher(n, filter, description);
  }

  @Override
  public String toString() {
    return "number " + nth + " of " + description;
  }
}
