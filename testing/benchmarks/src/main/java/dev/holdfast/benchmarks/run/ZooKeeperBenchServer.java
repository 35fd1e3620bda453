package dev.holdfast.benchmarks.run;

import dev.holdfast.benchmarks.measure.CommandStats;
import dev.holdfast.benchmarks.measure.ServerUsage;
import dev.holdfast.testing.server.ZooKeeperNode;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/** A standalone ZooKeeper. It counts requests, but not by type. */
final class ZooKeeperBenchServer implements BenchServer {

  private static final String RECEIVED = "Received: ";

  private final ZooKeeperNode server = ZooKeeperNode.startOnDisk();

  @Override
  public String uri() {
    return server.uri();
  }

  @Override
  public ServerUsage usage() {
    long requests =
        server
            .command("srvr")
            .lines()
            .filter(line -> line.startsWith(RECEIVED))
            .mapToLong(line -> Long.parseLong(line.substring(RECEIVED.length())))
            .findFirst()
            .orElseThrow();
    Duration cpu =
        ProcessHandle.of(server.pid())
            .flatMap(process -> process.info().totalCpuDuration())
            .orElse(Duration.ZERO);
    return new ServerUsage(
        TimeUnit.MICROSECONDS.convert(cpu), Map.of("request", new CommandStats(requests, 0)));
  }

  @Override
  public void close() {
    server.close();
  }
}
