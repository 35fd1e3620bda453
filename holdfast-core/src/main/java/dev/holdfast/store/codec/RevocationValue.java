package dev.holdfast.store.codec;

import dev.holdfast.LockView.Party;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.spi.Revocation;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * The value that a store keeps to notify a holder that an operator has revoked its lease.
 *
 * @param resource the held resource
 * @param token the token of the lease, if only one lease is revoked
 * @param force whether the resource is freed without waiting for the holder
 * @param operator the identity of the client that revokes the lease
 */
public record RevocationValue(
    ResourceId resource, OptionalLong token, boolean force, Party operator) {

  /** The text to store. */
  public String format() {
    StringBuilder text = new StringBuilder(160);
    KeyValueCodec.append(text, "v", "1");
    KeyValueCodec.append(text, "kind", resource.kind().name().toLowerCase(Locale.ROOT));
    KeyValueCodec.append(text, "name", resource.name());
    token.ifPresent(number -> KeyValueCodec.append(text, "token", Long.toString(number)));
    KeyValueCodec.append(text, "force", Boolean.toString(force));
    KeyValueCodec.append(text, "client", operator.client());
    KeyValueCodec.append(text, "host", operator.host());
    KeyValueCodec.append(text, "pid", Long.toString(operator.pid()));
    return text.toString();
  }

  /** Parses a value; empty if it names no resource. */
  public static Optional<RevocationValue> parse(String text) {
    Map<String, String> fields = KeyValueCodec.parse(text);
    String name = fields.get("name");
    if (name == null) {
      return Optional.empty();
    }
    ResourceKind kind =
        fields.getOrDefault("kind", "").equals("semaphore")
            ? ResourceKind.SEMAPHORE
            : ResourceKind.LOCK;
    return Optional.of(
        new RevocationValue(
            new ResourceId(kind, name),
            fields.containsKey("token")
                ? OptionalLong.of(KeyValueCodec.numberOrZero(fields, "token"))
                : OptionalLong.empty(),
            fields.getOrDefault("force", "").equals("true"),
            new Party(
                fields.getOrDefault("client", ""),
                fields.getOrDefault("host", ""),
                KeyValueCodec.numberOrZero(fields, "pid"),
                "",
                "")));
  }

  /** Converts this value into the revocation of the given request. */
  public Revocation toRevocation(RequestId id) {
    return new Revocation(id, resource, token, force, operator);
  }
}
