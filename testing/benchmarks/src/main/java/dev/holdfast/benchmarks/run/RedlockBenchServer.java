package dev.holdfast.benchmarks.run;

import dev.holdfast.benchmarks.measure.ServerUsage;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** Five independent redis-servers. A contestant that needs only one server uses the first. */
final class RedlockBenchServer implements BenchServer {

  private static final int NODES = 5;

  private final List<RedisBenchServer> nodes = new ArrayList<>();

  RedlockBenchServer(Path program) {
    for (int node = 0; node < NODES; node++) {
      nodes.add(new RedisBenchServer(program));
    }
  }

  @Override
  public String uri() {
    return nodes.stream()
        .map(node -> node.uri().substring(node.uri().indexOf("//") + 2))
        .collect(Collectors.joining(",", "redlock://", ""));
  }

  @Override
  public ServerUsage usage() {
    return nodes.stream().map(RedisBenchServer::usage).reduce(ServerUsage.NONE, ServerUsage::plus);
  }

  @Override
  public CommandCounter countCommands() throws IOException {
    List<CommandCounter> counters = new ArrayList<>();
    for (RedisBenchServer node : nodes) {
      counters.add(node.countCommands());
    }
    return new CommandCounter() {
      @Override
      public Map<String, Long> finish() throws InterruptedException {
        Map<String, Long> sent = new TreeMap<>();
        for (CommandCounter counter : counters) {
          counter.finish().forEach((name, count) -> sent.merge(name, count, Long::sum));
        }
        return sent;
      }

      @Override
      public void close() throws IOException {
        for (CommandCounter counter : counters) {
          counter.close();
        }
      }
    };
  }

  @Override
  public void close() {
    nodes.forEach(RedisBenchServer::close);
  }
}
