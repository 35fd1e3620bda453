package dev.holdfast.guard.redis;

import dev.holdfast.guard.StaleTokenException;
import dev.holdfast.spi.DurationText;
import dev.holdfast.spi.Token;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Rejects stale fencing tokens for Redis values. One atomic script compares the token, records it
 * and writes the value.
 *
 * <p>The token for the key {@code k} is stored in {@code {k}:fence}, and that for a key with a hash
 * tag, {@code {a}:k}, in {@code fence:{a}:k}, so both are in one Cluster slot. A Cluster rejects
 * the empty key, and keys that contain a closing brace but no hash tag. The token has no TTL and
 * outlives the value: delete it when the value is no longer written. The value can be read with a
 * plain {@code GET}.
 *
 * <p><b>Limits.</b> Tokens can be lost through data loss, failover to a lagging replica, or
 * eviction ({@code maxmemory-policy allkeys-…}). A stale write can then succeed until the next
 * valid one. A plain {@code SET} bypasses the guard.
 *
 * <p>For read-modify-write, read with {@link #get} and the same token; otherwise the previous
 * holder could write in between.
 *
 * <p>Exceptions of the Redis client propagate unchanged. Immutable, and thread-safe if the client
 * is.
 */
public final class RedisGuard {

  private static final String SCRIPT = loadScript();

  private final RedisEval redis;

  private RedisGuard(RedisEval redis) {
    this.redis = redis;
  }

  /**
   * Returns a guard that uses the application's Redis client.
   *
   * @param redis the adapter that runs scripts on that client
   * @return a guard
   */
  public static RedisGuard over(RedisEval redis) {
    return new RedisGuard(Objects.requireNonNull(redis, "redis"));
  }

  /**
   * Writes a value without a TTL.
   *
   * @param key the value's key
   * @param token the fencing token of the writer's lease
   * @param value the value to write
   * @throws StaleTokenException if a higher token was accepted before; nothing was written
   * @throws IllegalArgumentException if the token is not positive
   */
  public void set(String key, long token, String value) {
    requireDone(runScript(key, token, "set", value, ""));
  }

  /**
   * Writes a value with a TTL. Its token does not expire.
   *
   * @param key the value's key
   * @param token the fencing token of the writer's lease
   * @param value the value to write
   * @param ttl the value's TTL, at least 1 millisecond
   * @throws StaleTokenException if a higher token was accepted before; nothing was written
   * @throws IllegalArgumentException if the token is not positive, or the TTL is too short
   */
  public void set(String key, long token, String value, Duration ttl) {
    long millis = ttl.toMillis();
    if (millis < 1) {
      throw new IllegalArgumentException(
          "The TTL of a value must be at least 1ms, not " + DurationText.of(ttl));
    }
    requireDone(runScript(key, token, "set", value, Long.toString(millis)));
  }

  /**
   * Deletes a value. Its token stays.
   *
   * @param key the value's key
   * @param token the fencing token of the lease under which it is deleted
   * @throws StaleTokenException if a higher token was accepted before; nothing was deleted
   * @throws IllegalArgumentException if the token is not positive
   */
  public void delete(String key, long token) {
    requireDone(runScript(key, token, "delete", "", ""));
  }

  /**
   * Reads a value, and rejects lower tokens from now on.
   *
   * @param key the value's key
   * @param token the fencing token of the lease
   * @return the value; empty if there is none
   * @throws StaleTokenException if a higher token was accepted before
   * @throws IllegalArgumentException if the token is not positive
   */
  public Optional<String> get(String key, long token) {
    List<?> reply = runScript(key, token, "get", "", "");
    return switch (stringAt(reply, 0)) {
      case "value" -> Optional.of(stringAt(reply, 1));
      case "none" -> Optional.empty();
      default -> throw unexpectedReply(reply);
    };
  }

  private List<?> runScript(
      String key, long token, String operation, String value, String ttlMillis) {
    Token.requireValid(token);
    List<String> keys = List.of(key, fenceKey(key));
    Object reply = redis.eval(SCRIPT, keys, List.of(zeroPad(token), operation, value, ttlMillis));
    if (!(reply instanceof List<?> list) || list.isEmpty()) {
      throw unexpectedReply(reply);
    }
    if (stringAt(list, 0).equals("stale")) {
      long accepted = Long.parseLong(stringAt(list, 1));
      throw new StaleTokenException(key, "Redis", token, accepted);
    }
    return list;
  }

  private static void requireDone(List<?> reply) {
    if (!stringAt(reply, 0).equals("done")) {
      throw unexpectedReply(reply);
    }
  }

  /**
   * Returns the key that stores the token, in the same Cluster slot as {@code key}. Redis hashes
   * the text between the first opening brace and the next closing one, or the whole key if there is
   * none. A key with braces therefore keeps its hash tag, and any other key becomes the hash tag.
   * Distinct keys get distinct fence keys.
   */
  static String fenceKey(String key) {
    boolean canBeHashTag = !key.isEmpty() && key.indexOf('}') < 0;
    return canBeHashTag ? "{" + key + "}:fence" : "fence:" + key;
  }

  private static String zeroPad(long token) {
    String digits = Long.toString(token);
    return "0".repeat(19 - digits.length()) + digits;
  }

  private static String stringAt(List<?> reply, int index) {
    Object element = index < reply.size() ? reply.get(index) : null;
    if (element instanceof byte[] bytes) {
      return new String(bytes, StandardCharsets.UTF_8);
    }
    if (element == null) {
      throw unexpectedReply(reply);
    }
    return element.toString();
  }

  private static IllegalStateException unexpectedReply(@Nullable Object reply) {
    return new IllegalStateException(
        "The guard's script returns a list of strings, but the Redis client returned: " + reply);
  }

  private static String loadScript() {
    try (InputStream in = RedisGuard.class.getResourceAsStream("guarded-value-2.lua")) {
      if (in == null) {
        throw new IllegalStateException("guarded-value-2.lua is missing");
      }
      return new String(in.readAllBytes(), StandardCharsets.UTF_8);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
