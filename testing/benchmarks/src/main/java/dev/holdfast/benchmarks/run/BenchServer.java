package dev.holdfast.benchmarks.run;

import dev.holdfast.benchmarks.BenchStore;
import dev.holdfast.benchmarks.Settings;
import dev.holdfast.benchmarks.measure.ServerUsage;
import java.io.IOException;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * The lock store that all contestants of a case share, with its usage statistics. Not thread-safe.
 */
public interface BenchServer extends AutoCloseable {

  /** Starts a server for the given store. */
  static BenchServer start(BenchStore store, Settings settings) {
    return switch (store) {
      case REDIS -> new RedisBenchServer(settings.redis());
      case ZOOKEEPER -> new ZooKeeperBenchServer();
      case ETCD -> new EtcdBenchServer();
      case POSTGRESQL -> new PostgresBenchServer();
      case MARIADB -> new MariadbBenchServer();
      case REDLOCK -> new RedlockBenchServer(settings.redis());
    };
  }

  /** The server's address for clients. */
  String uri();

  /** The server's version; empty if the report's header already lists it. */
  default Optional<String> version() {
    return Optional.empty();
  }

  /** The server's resource usage since it started. */
  ServerUsage usage();

  /**
   * Starts counting the commands that clients send, which may slow the server down. The default
   * implementation compares two samples of {@link #usage}.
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

    /** Stops counting, and returns the counts by command name. */
    Map<String, Long> finish() throws InterruptedException;

    @Override
    void close() throws IOException;
  }
}
