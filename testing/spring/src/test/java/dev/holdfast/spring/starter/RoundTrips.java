package dev.holdfast.spring.starter;

import dev.holdfast.testing.proxy.Direction;
import dev.holdfast.testing.proxy.TcpProxy;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Records the round trips through TCP proxies. A round trip is everything that one connection sends
 * before it receives a reply, so pipelined statements count once. Thread-safe.
 */
public final class RoundTrips implements AutoCloseable {

  /** Long enough for a client to send all of its pipelined requests before the first reply. */
  private static final Duration LATENCY = Duration.ofMillis(10);

  private static final int WARM_UP_CALLS = 20;
  private static final int SAMPLES = 7;

  // PostgreSQL's Parse and Bind messages. A named statement's text is sent only once.
  private static final Pattern PARSE = Pattern.compile("(?s)P\0.{3}(S_\\d+|)\0([^\0]+)\0");
  private static final Pattern BIND = Pattern.compile("(?s)B\0.{3}\0(S_\\d+|)\0");

  /** The SQL store's timer reads the session's own row on MariaDB and MySQL, call or no call. */
  private static final Pattern POLL = Pattern.compile("name IN \\((_binary 'R|x'52)");

  private final List<TcpProxy> proxies = new ArrayList<>();
  private final List<String> trips = new ArrayList<>();

  // The proxies have one thread for the requests of each connection.
  private final Map<Thread, Map<String, String>> statements = new HashMap<>();
  private Thread awaitingReply;

  /** Starts a proxy to a server, and returns its port. */
  public int proxyTo(String server, int port) {
    TcpProxy proxy = TcpProxy.ofBytes("127.0.0.1", port);
    proxy.observeChunks((direction, chunk) -> observe(server, direction, chunk));
    proxies.add(proxy);
    return proxy.port();
  }

  /**
   * Warms up a call, and returns its round trips. These are the fewest of several calls, because a
   * session's renewal or a pool's validation can coincide with any one of them.
   */
  public List<String> of(Runnable call) {
    proxies.forEach(proxy -> proxy.delay(Direction.TO_SERVER, Duration.ZERO));
    for (int i = 0; i < WARM_UP_CALLS; i++) {
      call.run();
    }
    proxies.forEach(proxy -> proxy.delay(Direction.TO_SERVER, LATENCY));
    List<List<String>> samples = new ArrayList<>();
    drain();
    for (int i = 0; i < SAMPLES; i++) {
      call.run();
      samples.add(drain());
    }
    samples.sort(Comparator.comparingInt(List::size));
    return samples.get(0);
  }

  private synchronized List<String> drain() {
    List<String> drained = trips.stream().filter(POLL.asPredicate().negate()).toList();
    trips.clear();
    awaitingReply = null;
    return drained;
  }

  private synchronized void observe(String server, Direction direction, byte[] chunk) {
    if (direction == Direction.TO_CLIENT) {
      awaitingReply = null;
      return;
    }
    String request = describe(new String(chunk, StandardCharsets.ISO_8859_1));
    if (Thread.currentThread().equals(awaitingReply)) {
      trips.add(trips.remove(trips.size() - 1) + "; " + request);
    } else {
      trips.add(server + ": " + request);
      awaitingReply = Thread.currentThread();
    }
  }

  private String describe(String request) {
    Map<String, String> named =
        statements.computeIfAbsent(Thread.currentThread(), connection -> new HashMap<>());
    List<String> texts = new ArrayList<>();
    Matcher parse = PARSE.matcher(request);
    Matcher bind = BIND.matcher(request);
    for (int from = 0; bind.find(); from = bind.end()) {
      for (parse.region(from, bind.start()); parse.find(); ) {
        named.put(parse.group(1), parse.group(2));
      }
      texts.add(named.getOrDefault(bind.group(1), bind.group(1)));
    }
    String text = texts.isEmpty() ? request : String.join("; ", texts);
    return text.replaceAll("[^!-~]+", " ").strip();
  }

  @Override
  public void close() {
    proxies.forEach(TcpProxy::close);
  }
}
