package dev.holdfast.redis.layout;

import dev.holdfast.LockView.Party;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.Revocation;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Formats and parses a stored revocation: {@code REQUEST TOKEN RECORD BY}. The fields are the id of
 * the revoked request, the fencing token of the grant to revoke, the Redis key of the lock or
 * semaphore, and the description of the revoking client.
 *
 * <p>The token {@code *} matches any token; {@code !} does too, and marks a forced revocation.
 * Whitespace, control characters and {@code %} in the last two fields are percent-escaped, because
 * spaces separate the fields and line feeds separate the revocations of a session.
 */
public final class RevocationCodec {

  private static final int FIELDS = 4;
  private static final String ANY_TOKEN = "*";
  private static final String ANY_TOKEN_FORCED = "!";
  private static final Pattern TOKEN = Pattern.compile("[*!]|[0-9]{1,19}");
  private static final Pattern ESCAPED = Pattern.compile("%([0-9A-F]{4})");

  private RevocationCodec() {}

  /**
   * Formats a revocation.
   *
   * @param force whether the lock is released at once, whatever its current token
   * @param recordKey the Redis key of the lock or semaphore
   * @param revoker the description of the operator's client
   */
  public static String of(
      String request, OptionalLong token, boolean force, String recordKey, String revoker) {
    String wildcard = force ? ANY_TOKEN_FORCED : ANY_TOKEN;
    String tokenField = token.isPresent() && !force ? Long.toString(token.getAsLong()) : wildcard;
    return request + " " + tokenField + " " + escape(recordKey) + " " + escape(revoker);
  }

  /** Parses a revocation; returns empty if it is malformed. */
  public static Optional<Revocation> parse(ShardKeys keys, String stored) {
    String[] fields = stored.split(" ", -1);
    if (fields.length != FIELDS || !TOKEN.matcher(fields[1]).matches()) {
      return Optional.empty();
    }
    boolean force = fields[1].equals(ANY_TOKEN_FORCED);
    OptionalLong token =
        fields[1].equals(ANY_TOKEN) || force
            ? OptionalLong.empty()
            : OptionalLong.of(Long.parseUnsignedLong(fields[1]));
    Optional<ResourceId> resource = keys.resourceOf(unescape(fields[2]));
    Party revoker = ClientDescriptionCodec.parse(unescape(fields[3]), "");
    return resource.map(revokedResource ->
        new Revocation(new RequestId(fields[0]), revokedResource, token, force, revoker));
  }

  private static String escape(String text) {
    StringBuilder field = new StringBuilder();
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      if (c == '%' || Character.isISOControl(c) || Character.isWhitespace(c)) {
        field.append("%%%04X".formatted((int) c));
      } else {
        field.append(c);
      }
    }
    return field.toString();
  }

  private static String unescape(String field) {
    return ESCAPED
        .matcher(field)
        .replaceAll(found ->
            Matcher.quoteReplacement(String.valueOf((char) Integer.parseInt(found.group(1), 16))));
  }
}
