package dev.holdfast.benchmarks.run;

import dev.holdfast.benchmarks.BenchStore;
import dev.holdfast.benchmarks.Settings;
import dev.holdfast.benchmarks.measure.ServerUse;
import java.io.IOException;
import java.util.Map;
import java.util.TreeMap;

/** The server that keeps the locks of all contestants, and what it has used. For one thread. */
interface Site extends AutoCloseable {

  /** Starts a server of a kind. */
  static Site start(BenchStore store, Settings settings) {
    return switch (store) {
      case REDIS -> new RedisSite(settings.redis());
      case ZOOKEEPER -> new ZooKeeperSite();
      case ETCD -> new EtcdSite();
      case REDLOCK -> new RedlockSite(settings.redis());
    };
  }

  /** Its address for clients. */
  String uri();

  /** What it has used since its start. */
  ServerUse use();

  /**
   * Begins to count what clients send, by default from {@link #use}. It may slow the server down.
   */
  default Tap tap() throws IOException {
    ServerUse before = use();
    return new Tap() {
      @Override
      public Map<String, Long> end() {
        Map<String, Long> sent = new TreeMap<>();
        use().since(before).commands().forEach((name, calls) -> sent.put(name, calls.calls()));
        return sent;
      }

      @Override
      public void close() {}
    };
  }

  @Override
  void close();

  /** Counts the commands that clients send. */
  interface Tap extends AutoCloseable {

    /** Ends the counting; gives the numbers by the names of the commands. */
    Map<String, Long> end() throws InterruptedException;

    @Override
    void close() throws IOException;
  }
}
