package dev.holdfast.testing.proxy;

import java.util.Comparator;
import java.util.PriorityQueue;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;

/**
 * Packets in flight, each with the time at which it is due for delivery.
 *
 * <p>One thread produces and one consumes; any thread may wake, clear or close the queue. Packets
 * are delivered by due time, and in FIFO order if their due times are equal.
 */
final class PacketQueue {

  /** At this size the reader blocks, and the sender's socket buffer fills as on a real network. */
  private static final int PACKETS_MAX = 100_000;

  private record Entry(Packet packet, long dueNanos, long sequence) {}

  private static final Comparator<Entry> ORDER =
      (a, b) -> {
        long difference = a.dueNanos - b.dueNanos;
        return difference == 0 ? Long.compare(a.sequence, b.sequence) : Long.signum(difference);
      };

  private final BooleanSupplier mayDeliver;
  private final ReentrantLock lock = new ReentrantLock();
  private final Condition changed = lock.newCondition();

  // All guarded by the lock.
  private final PriorityQueue<Entry> entries = new PriorityQueue<>(ORDER);
  private long sequence;
  private boolean closed;

  /**
   * Creates a queue.
   *
   * @param mayDeliver whether packets may be delivered now; evaluated again after {@link #wake}
   */
  PacketQueue(BooleanSupplier mayDeliver) {
    this.mayDeliver = mayDeliver;
  }

  /** Adds a packet; waits while the queue is full. No effect once it is closed. */
  void put(Packet packet, long dueNanos) throws InterruptedException {
    lock.lock();
    try {
      while (entries.size() >= PACKETS_MAX && !closed) {
        changed.await();
      }
      if (!closed) {
        entries.add(new Entry(packet, dueNanos, sequence++));
        changed.signalAll();
      }
    } finally {
      lock.unlock();
    }
  }

  /**
   * Waits until the next packet is due. Once the queue is closed, always returns the end of stream.
   */
  Packet take() throws InterruptedException {
    lock.lock();
    try {
      while (!closed) {
        Entry head = entries.peek();
        if (head == null || !mayDeliver.getAsBoolean()) {
          changed.await();
          continue;
        }
        long wait = head.dueNanos - System.nanoTime();
        if (wait <= 0) {
          entries.remove();
          changed.signalAll();
          return head.packet;
        }
        changed.awaitNanos(wait);
      }
      return Packet.END_OF_STREAM;
    } finally {
      lock.unlock();
    }
  }

  void wake() {
    lock.lock();
    try {
      changed.signalAll();
    } finally {
      lock.unlock();
    }
  }

  /** Drops all packets in flight except the end of stream. */
  void clear() {
    lock.lock();
    try {
      entries.removeIf(entry -> entry.packet.kind() != Packet.Kind.END);
      changed.signalAll();
    } finally {
      lock.unlock();
    }
  }

  void close() {
    lock.lock();
    try {
      closed = true;
      entries.clear();
      changed.signalAll();
    } finally {
      lock.unlock();
    }
  }
}
