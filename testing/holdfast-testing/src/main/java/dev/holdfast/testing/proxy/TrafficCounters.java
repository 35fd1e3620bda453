package dev.holdfast.testing.proxy;

import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;

/** Counts the traffic that a proxy has received. Thread-safe. */
final class TrafficCounters {

  private final Map<String, LongAdder> requests = new ConcurrentHashMap<>();
  private final LongAdder replies = new LongAdder();
  private final LongAdder pushes = new LongAdder();
  private final LongAdder bytes = new LongAdder();
  private final AtomicLong connections = new AtomicLong();

  void countRequest(ProxiedRequest request) {
    requests.computeIfAbsent(request.name(), name -> new LongAdder()).increment();
  }

  void countReply() {
    replies.increment();
  }

  void countPush() {
    pushes.increment();
  }

  void countBytes(int length) {
    bytes.add(length);
  }

  long bytes() {
    return bytes.sum();
  }

  long countConnection() {
    return connections.incrementAndGet();
  }

  Map<String, Long> requests() {
    Map<String, Long> counts = new TreeMap<>();
    requests.forEach((name, count) -> counts.put(name, count.sum()));
    return counts;
  }

  long replies() {
    return replies.sum();
  }

  long pushes() {
    return pushes.sum();
  }

  long connections() {
    return connections.get();
  }
}
