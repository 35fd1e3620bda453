package dev.holdfast.testing.proxy;

import java.io.IOException;
import java.util.Arrays;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Relays one direction of a proxied connection. A reader thread queues each packet with the time at
 * which the simulated network would deliver it, and a writer thread forwards it at that time.
 */
final class PacketRelay {

  /** Supplies packets. */
  @FunctionalInterface
  interface Source {

    /** Blocks for the next packet; null at the end of the stream. */
    @Nullable Packet next() throws IOException;
  }

  /** Consumes packets. */
  @FunctionalInterface
  interface Sink {

    /** Handles a packet, including the end-of-stream marker. */
    void accept(Packet packet) throws InterruptedException;
  }

  /**
   * A bandwidth-limited link delivers raw bytes in segments of this size, so that they arrive
   * steadily.
   */
  private static final int SEGMENT_BYTES = 1460;

  private final Direction direction;
  private final NetworkConditions conditions;
  private final TrafficCounters traffic;
  private final PacketQueue queue;

  // Confined to the reader thread. These times keep packets in order even if the test reduces the
  // delay. Delayed pushes are ordered separately, so that replies can overtake them.
  private long lastDueNanos = System.nanoTime();
  private long lastPushDueNanos = lastDueNanos;
  private long transmissionEndNanos = lastDueNanos;

  PacketRelay(
      Direction direction,
      ProxyState state,
      ClientOpening client,
      BooleanSupplier ignoreBlackHole) {
    this.direction = direction;
    this.conditions = state.conditions();
    this.traffic = state.traffic();
    this.queue =
        new PacketQueue(() ->
            ignoreBlackHole.getAsBoolean()
                || (conditions.isOpen(direction) && !state.isBlackHoled(client)));
  }

  /**
   * Runs on the reader thread. Returns the exception that ended the stream, or null at a normal
   * end.
   */
  @Nullable IOException readAll(Source source) throws InterruptedException {
    try {
      Packet packet = source.next();
      while (packet != null) {
        traffic.countBytes(packet.bytes().length);
        enqueue(packet);
        packet = source.next();
      }
      return null;
    } catch (IOException e) {
      return e;
    }
  }

  private void enqueue(Packet packet) throws InterruptedException {
    byte[] bytes = packet.bytes();
    if (packet.kind() != Packet.Kind.BYTES || conditions.transmissionNanos(bytes.length) == 0) {
      queue.put(packet, dueNanos(packet));
      return;
    }
    for (int from = 0; from < bytes.length; from += SEGMENT_BYTES) {
      int to = Math.min(from + SEGMENT_BYTES, bytes.length);
      Packet segment = Packet.of(Arrays.copyOfRange(bytes, from, to));
      queue.put(segment, dueNanos(segment));
    }
  }

  /** Queues the end of stream after all packets read so far. Called by the reader thread. */
  void enqueueEndOfStream() throws InterruptedException {
    queue.put(Packet.END_OF_STREAM, later(dueNanos(Packet.END_OF_STREAM), lastPushDueNanos));
  }

  /** Runs on the writer thread. */
  void writeAll(Sink sink) throws InterruptedException {
    Packet packet;
    do {
      packet = queue.take();
      sink.accept(packet);
    } while (packet.kind() != Packet.Kind.END);
  }

  private long dueNanos(Packet packet) {
    transmissionEndNanos =
        later(System.nanoTime(), transmissionEndNanos)
            + conditions.transmissionNanos(packet.bytes().length);
    long due = transmissionEndNanos + conditions.delayNanos(direction);
    long pushDelay = packet.kind() == Packet.Kind.PUSH ? conditions.pushDelayNanos() : 0;
    if (pushDelay > 0) {
      lastPushDueNanos = later(due + pushDelay, lastPushDueNanos);
      return lastPushDueNanos;
    }
    lastDueNanos = later(due, lastDueNanos);
    return lastDueNanos;
  }

  private static long later(long a, long b) {
    return a - b > 0 ? a : b;
  }

  void wake() {
    queue.wake();
  }

  void clear() {
    queue.clear();
  }

  void close() {
    queue.close();
  }
}
