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
 * The stored notice by which an operator revokes a lease.
 *
 * @param resource the held resource
 * @param token the token of the lease, if only one lease is revoked
 * @param force whether the resource is freed without waiting for the holder
 * @param by the operator
 */
public record RevocationText(ResourceId resource, OptionalLong token, boolean force, Party by) {

  /** The text to store. */
  public String format() {
    StringBuilder text = new StringBuilder(160);
    KeyValueText.append(text, "v", "1");
    KeyValueText.append(text, "kind", resource.kind().name().toLowerCase(Locale.ROOT));
    KeyValueText.append(text, "name", resource.name());
    token.ifPresent(number -> KeyValueText.append(text, "token", Long.toString(number)));
    KeyValueText.append(text, "force", Boolean.toString(force));
    KeyValueText.append(text, "client", by.client());
    KeyValueText.append(text, "host", by.host());
    KeyValueText.append(text, "pid", Long.toString(by.pid()));
    return text.toString();
  }

  /** Parses a value; empty if it names no resource. */
  public static Optional<RevocationText> parse(String text) {
    Map<String, String> fields = KeyValueText.parse(text);
    String name = fields.get("name");
    if (name == null) {
      return Optional.empty();
    }
    ResourceKind kind =
        fields.getOrDefault("kind", "").equals("semaphore")
            ? ResourceKind.SEMAPHORE
            : ResourceKind.LOCK;
    return Optional.of(
        new RevocationText(
            new ResourceId(kind, name),
            fields.containsKey("token")
                ? OptionalLong.of(KeyValueText.number(fields, "token"))
                : OptionalLong.empty(),
            fields.getOrDefault("force", "").equals("true"),
            new Party(
                fields.getOrDefault("client", ""),
                fields.getOrDefault("host", ""),
                KeyValueText.number(fields, "pid"),
                "",
                "")));
  }

  /** The revocation of a request. */
  public Revocation toRevocation(RequestId id) {
    return new Revocation(id, resource, token, force, by);
  }
}
