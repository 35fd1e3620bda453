package dev.holdfast.benchmarks.run;

import dev.holdfast.benchmarks.BenchStore;
import dev.holdfast.benchmarks.Settings;
import dev.holdfast.benchmarks.measure.ServerUsage;
import java.io.IOException;
import java.util.Map;
import java.util.TreeMap;

/** The server that keeps the locks of all contestants, and what it has used. For one thread. */
interface BenchServer extends AutoCloseable {

  /** Starts a server of a kind. */
  static BenchServer start(BenchStore store, Settings settings) {
    return switch (store) {
      case REDIS -> new RedisBenchServer(settings.redis());
      case ZOOKEEPER -> new ZooKeeperBenchServer();
      case ETCD -> new EtcdBenchServer();
      case REDLOCK -> new RedlockBenchServer(settings.redis());
    };
  }

  /** Its address for clients. */
  String uri();

  /** What it has used since its start. */
  ServerUsage usage();

  /**
   * Begins to count what clients send, by default from {@link #usage}. It may slow the server down.
   */
  default CommandCounter countCommands() throws IOException {
    ServerUsage before = usage();
    return new CommandCounter() {
      @Override
      public Map<String, Long> finish() {
        Map<String, Long> sent = new TreeMap<>();
        usage().since(before).commands().forEach((name, calls) -> sent.put(name, calls.calls()));
        return sent;
      }

      @Override
      public void close() {}
    };
  }

  @Override
  void close();

  /** Counts the commands that clients send. */
  interface CommandCounter extends AutoCloseable {

    /** Ends the counting; gives the numbers by the names of the commands. */
    Map<String, Long> finish() throws InterruptedException;

    @Override
    void close() throws IOException;
  }
}
