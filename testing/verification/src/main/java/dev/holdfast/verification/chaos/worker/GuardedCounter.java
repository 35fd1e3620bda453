package dev.holdfast.verification.chaos.worker;

import dev.holdfast.guard.StaleTokenException;
import dev.holdfast.guard.redis.RedisGuard;
import dev.holdfast.testing.server.RawRedis;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The guarded resource of a run: one counter for each lock, in a Redis of its own, far from all
 * faults.
 *
 * <p>A worker reads it and writes what it has read plus one, which loses an update whenever two of
 * them do so at once. {@link RedisGuard} refuses tokens lower than one that it has seen, for
 * reading too: otherwise a late write of the last holder could come between reading and writing of
 * the present one. Accepted writes are counted in the same step; a lost update shows as a value
 * that is lower than that count, whoever was killed where.
 *
 * <p>For one thread at a time.
 */
public final class GuardedCounter implements AutoCloseable {

  private static final String SCRIPT = loadScript();

  private final RawRedis redis;
  private final RedisGuard guard = RedisGuard.over(this::evalAndCount);

  /**
   * Connects.
   *
   * @param host where the Redis of the counters is
   * @param port its port
   */
  public GuardedCounter(String host, int port) {
    try {
      this.redis = RawRedis.connect(host, port);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Reads.
   *
   * @param lock name of the lock
   * @param token the holder's token
   * @return the value, or -1 if the token is stale
   */
  public long read(String lock, long token) {
    try {
      return guard.get(key(lock), token).map(Long::parseLong).orElse(0L);
    } catch (StaleTokenException e) {
      return -1;
    }
  }

  /**
   * Writes.
   *
   * @param lock name of the lock
   * @param token the holder's token
   * @param value the new value
   * @return whether it was accepted
   */
  public boolean write(String lock, long token, long value) {
    try {
      guard.set(key(lock), token, Long.toString(value));
      return true;
    } catch (StaleTokenException e) {
      return false;
    }
  }

  private @Nullable Object evalAndCount(String script, List<String> keys, List<String> arguments) {
    String wrapped = "local function guard()\n" + script + "\nend\n" + SCRIPT;
    List<String> words = new ArrayList<>(List.of("EVAL", wrapped, Integer.toString(keys.size())));
    words.addAll(keys);
    words.addAll(arguments);
    return redis.command(words.toArray(String[]::new));
  }

  /**
   * Reads without a token.
   *
   * @param lock name of the lock
   * @return the counter's value
   */
  public long value(String lock) {
    return readNumber("GET", key(lock));
  }

  /**
   * How many writes the guard has accepted.
   *
   * @param lock name of the lock
   * @return the count
   */
  public long accepted(String lock) {
    return readNumber("HGET", key(lock) + ":verdicts", "set done");
  }

  /** Returns how many writes the guard has rejected as stale. Rejected reads are not counted. */
  public long rejected(String lock) {
    return readNumber("HGET", key(lock) + ":verdicts", "set stale");
  }

  private long readNumber(String... command) {
    Object reply = redis.command(command);
    return reply == null ? 0 : Long.parseLong(reply.toString());
  }

  private static String key(String lock) {
    return "counter:" + lock;
  }

  private static String loadScript() {
    try (InputStream in = GuardedCounter.class.getResourceAsStream("guarded-counter.lua")) {
      if (in == null) {
        throw new IllegalStateException("guarded-counter.lua is missing");
      }
      return new String(in.readAllBytes(), StandardCharsets.UTF_8);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public void close() {
    redis.close();
  }
}
