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
 * The shared resource that the locks of a chaos run protect: one counter per lock, in a separate
 * Redis server that no fault affects.
 *
 * <p>A worker reads the counter and writes back the value plus one, so concurrent holders lose
 * updates. {@link RedisGuard} rejects fencing tokens lower than the highest it has seen, for reads
 * too: otherwise a late write by the previous holder could land between the current holder's read
 * and write. Each accepted write also increments a write count atomically. A lost update therefore
 * leaves the counter below the write count, even if processes are killed at any point.
 *
 * <p>Not thread-safe.
 */
public final class GuardedCounter implements AutoCloseable {

  private static final String SCRIPT = loadScript();

  private final RawRedis redis;
  private final RedisGuard guard = RedisGuard.over(this::evalAndCount);

  /** Connects to the Redis server that holds the counters. */
  public GuardedCounter(String host, int port) {
    try {
      this.redis = RawRedis.connect(host, port);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns a lock's counter, or -1 if the token is stale. */
  public long read(String lock, long token) {
    try {
      return guard.get(key(lock), token).map(Long::parseLong).orElse(0L);
    } catch (StaleTokenException e) {
      return -1;
    }
  }

  /** Writes a lock's counter; false if the token is stale. */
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
    List<String> args = new ArrayList<>(List.of("EVAL", wrapped, Integer.toString(keys.size())));
    args.addAll(keys);
    args.addAll(arguments);
    return redis.command(args.toArray(String[]::new));
  }

  /** Reads a lock's counter without the guard. */
  public long value(String lock) {
    return readNumber("GET", key(lock));
  }

  /** Returns how many writes the guard has accepted, as counted by {@code guarded-counter.lua}. */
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
