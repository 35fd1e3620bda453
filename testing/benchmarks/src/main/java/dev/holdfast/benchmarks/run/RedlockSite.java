package dev.holdfast.benchmarks.run;

import dev.holdfast.benchmarks.measure.ServerUse;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** Five independent redis-servers; a contestant that wants only one takes the first. */
final class RedlockSite implements Site {

  private static final int NODES = 5;

  private final List<RedisSite> nodes = new ArrayList<>();

  RedlockSite(Path program) {
    for (int node = 0; node < NODES; node++) {
      nodes.add(new RedisSite(program));
    }
  }

  @Override
  public String uri() {
    return nodes.stream()
        .map(node -> node.uri().substring(node.uri().indexOf("//") + 2))
        .collect(Collectors.joining(",", "redlock://", ""));
  }

  @Override
  public ServerUse use() {
    return nodes.stream().map(RedisSite::use).reduce(ServerUse.NONE, ServerUse::plus);
  }

  @Override
  public Tap tap() throws IOException {
    List<Tap> taps = new ArrayList<>();
    for (RedisSite node : nodes) {
      taps.add(node.tap());
    }
    return new Tap() {
      @Override
      public Map<String, Long> end() throws InterruptedException {
        Map<String, Long> sent = new TreeMap<>();
        for (Tap tap : taps) {
          tap.end().forEach((name, count) -> sent.merge(name, count, Long::sum));
        }
        return sent;
      }

      @Override
      public void close() throws IOException {
        for (Tap tap : taps) {
          tap.close();
        }
      }
    };
  }

  @Override
  public void close() {
    nodes.forEach(RedisSite::close);
  }
}
