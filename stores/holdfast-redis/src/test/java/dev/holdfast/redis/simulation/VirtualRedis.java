package dev.holdfast.redis.simulation;

import dev.holdfast.testing.server.RawRedis;
import dev.holdfast.testing.server.RedisServer;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BiConsumer;

/**
 * Runs the production scripts on a real Redis, but with a virtual clock and simulated subscribers.
 * Sessions and lease times therefore expire in virtual time, unlike in a {@link RealServer}. Each
 * database holds the data of one {@link RedisProcess}.
 */
final class VirtualRedis implements AutoCloseable {

  /** The result of {@link #dump} for an empty database. */
  static final String NO_DATA = "{}";

  private static final String WRAPPER = resource("virtual-call.lua");
  private static final String DUMP = resource("dump.lua");
  private static final String RESTORE = resource("restore.lua");

  private final RedisServer server = RedisServer.start();
  private final RawRedis redis = server.raw();
  private final Map<String, String> digests = new HashMap<>();

  /** What a script observes besides its keys and arguments. */
  record Environment(int database, long clockMicros, Collection<String> channels) {}

  Object evaluate(
      Environment environment,
      String script,
      List<String> keys,
      List<String> arguments,
      BiConsumer<String, String> publish) {
    List<String> command = new ArrayList<>();
    command.addAll(List.of("EVALSHA", digests.computeIfAbsent(script, this::load)));
    command.add("" + keys.size());
    command.addAll(keys);
    command.addAll(arguments);
    command.add("" + environment.database());
    command.add("" + environment.clockMicros());
    command.add(" " + String.join(" ", environment.channels()) + " ");
    List<?> result =
        (List<?>) Objects.requireNonNull(redis.command(command.toArray(String[]::new)));
    for (Object published : (List<?>) result.get(0)) {
      List<?> message = (List<?>) published;
      publish.accept((String) message.get(0), (String) message.get(1));
    }
    return result.get(1);
  }

  private String load(String script) {
    return (String) redis.command("SCRIPT", "LOAD", WRAPPER.replace("-- SCRIPT", script));
  }

  String dump(int database) {
    return (String) redis.command("EVAL", DUMP, "0", "" + database);
  }

  void restore(int database, String data) {
    redis.command("EVAL", RESTORE, "0", "" + database, data);
  }

  private static String resource(String name) {
    try (InputStream in = VirtualRedis.class.getResourceAsStream(name)) {
      return new String(in.readAllBytes(), StandardCharsets.UTF_8);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public void close() {
    redis.close();
    server.close();
  }
}
