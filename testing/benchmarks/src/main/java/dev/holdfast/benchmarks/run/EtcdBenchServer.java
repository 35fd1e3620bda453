package dev.holdfast.benchmarks.run;

import dev.holdfast.benchmarks.measure.CommandStats;
import dev.holdfast.benchmarks.measure.ServerUsage;
import dev.holdfast.testing.server.EtcdServer;
import dev.holdfast.testing.server.RawEtcd;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** A single-member etcd. Usage comes from its metrics, which count calls but do not time them. */
final class EtcdBenchServer implements BenchServer {

  /** Matches the metric that counts messages from clients, including messages on streams. */
  private static final Pattern RECEIVED =
      Pattern.compile("grpc_server_msg_received_total\\{grpc_method=\"(\\w+)\".*");

  private static final String CPU_SECONDS = "process_cpu_seconds_total";

  private final EtcdServer server = EtcdServer.startOnDisk();
  private final RawEtcd raw = server.raw();

  @Override
  public String uri() {
    return server.uri();
  }

  @Override
  public ServerUsage usage() {
    Map<String, Double> metrics = raw.metrics();
    Map<String, CommandStats> commands = new TreeMap<>();
    metrics.forEach((name, value) -> {
      Matcher received = RECEIVED.matcher(name);
      if (received.matches() && value > 0) {
        commands.merge(
            received.group(1), new CommandStats(value.longValue(), 0), CommandStats::plus);
      }
    });
    return new ServerUsage((long) (metrics.getOrDefault(CPU_SECONDS, 0.0) * 1e6), commands);
  }

  @Override
  public void close() {
    server.close();
  }
}
