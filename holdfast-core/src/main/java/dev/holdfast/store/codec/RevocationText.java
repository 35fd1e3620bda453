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
    Words.append(text, "v", "1");
    Words.append(text, "kind", resource.kind().name().toLowerCase(Locale.ROOT));
    Words.append(text, "name", resource.name());
    token.ifPresent(number -> Words.append(text, "token", Long.toString(number)));
    Words.append(text, "force", Boolean.toString(force));
    Words.append(text, "client", by.client());
    Words.append(text, "host", by.host());
    Words.append(text, "pid", Long.toString(by.pid()));
    return text.toString();
  }

  /** Parses a value; empty if it names no resource. */
  public static Optional<RevocationText> parse(String text) {
    Map<String, String> words = Words.read(text);
    String name = words.get("name");
    if (name == null) {
      return Optional.empty();
    }
    ResourceKind kind =
        words.getOrDefault("kind", "").equals("semaphore")
            ? ResourceKind.SEMAPHORE
            : ResourceKind.LOCK;
    return Optional.of(
        new RevocationText(
            new ResourceId(kind, name),
            words.containsKey("token")
                ? OptionalLong.of(Words.number(words, "token"))
                : OptionalLong.empty(),
            words.getOrDefault("force", "").equals("true"),
            new Party(
                words.getOrDefault("client", ""),
                words.getOrDefault("host", ""),
                Words.number(words, "pid"),
                "",
                "")));
  }

  /** The revocation of a request. */
  public Revocation about(RequestId id) {
    return new Revocation(id, resource, token, force, by);
  }
}
