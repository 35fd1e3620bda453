package dev.holdfast.benchmarks.measure;

/**
 * The measurements of one contestant (lock implementation) in one benchmark round. A cycle is one
 * acquire and one release.
 *
 * @param clients the combined result of its processes
 * @param server the server's resource usage during that time
 * @param proxy the work of the proxy that adds a network delay
 * @param handoffs the handoffs between processes; empty in cases with one process
 */
public record Round(SliceResult clients, ServerUsage server, ProxyUsage proxy, Handoffs handoffs) {

  /** How often per second the lock moved to another process. */
  public double handoffsPerSecond() {
    return handoffs.fromReleaseBegin().getTotalCount() * 1e9 / clients.elapsedNanos();
  }

  /** The server's CPU time in microseconds per cycle. */
  public double serverMicrosPerCycle() {
    return (double) server.cpuMicros() / clients.cycles();
  }

  /** The clients' CPU time in microseconds per cycle. */
  public double clientMicrosPerCycle() {
    return clients.usage().cpuNanos() / 1e3 / clients.cycles();
  }

  /** Returns the total of this round and another round of the same contestant. */
  public Round plus(Round other) {
    Handoffs all = new Handoffs();
    all.add(handoffs);
    all.add(other.handoffs);
    return new Round(
        clients.plus(other.clients, /* sameSlice= */ false),
        server.plus(other.server),
        proxy.plus(other.proxy),
        all);
  }
}
