package dev.holdfast.benchmarks.run;

import dev.holdfast.benchmarks.measure.CommandStats;
import dev.holdfast.benchmarks.measure.ServerUsage;
import dev.holdfast.testing.server.RawRedis;
import dev.holdfast.testing.server.RedisServer;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;

/** A single redis-server. */
final class RedisBenchServer implements BenchServer {

  private static final String STAT_PREFIX = "cmdstat_";

  /** Commands that only the benchmark harness sends. */
  private static final Set<String> OWN_COMMANDS = Set.of("info", "monitor");

  private final RedisServer server;
  private final RawRedis raw;

  RedisBenchServer(Path program) {
    this.server = RedisServer.builder().executable(program).start();
    this.raw = server.raw();
  }

  @Override
  public String uri() {
    return server.uri();
  }

  @Override
  public ServerUsage usage() {
    Map<String, CommandStats> commands = new TreeMap<>();
    raw.info("commandstats")
        .forEach((field, value) -> {
          String name = field.substring(STAT_PREFIX.length());
          if (!OWN_COMMANDS.contains(name)) {
            commands.put(name, new CommandStats(number(value, "calls"), number(value, "usec")));
          }
        });
    return new ServerUsage(raw.usedCpuMicros(), commands);
  }

  long keys() {
    return (Long) Objects.requireNonNull(raw.command("DBSIZE"));
  }

  @Override
  public CommandCounter countCommands() throws IOException {
    return MonitorCommandCounter.open(server, raw);
  }

  @Override
  public void close() {
    raw.close();
    server.close();
  }

  /** Extracts one field from a value such as {@code calls=3,usec=5,usec_per_call=1.67}. */
  private static long number(String value, String field) {
    for (String part : value.split(",", -1)) {
      if (part.startsWith(field + "=")) {
        return Long.parseLong(part.substring(field.length() + 1));
      }
    }
    throw new IllegalArgumentException("No '" + field + "' in the server's reply: " + value);
  }
}
