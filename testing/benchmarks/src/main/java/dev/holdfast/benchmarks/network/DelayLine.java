package dev.holdfast.benchmarks.network;

import dev.holdfast.benchmarks.measure.ProxyUsage;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * The data in flight on all connections of a {@link DelayProxy}. All data has the same delay, so a
 * FIFO queue keeps it ordered by due time. The proxy's reader thread adds data, and its writer
 * thread delivers the data once it is due.
 */
final class DelayLine {

  /** At this size the reader blocks, and the senders' socket buffers fill. */
  private static final int CHUNKS_MAX = 8192;

  /** Linux ends a timed wait up to this much later than requested, to batch timers. */
  private static final long TIMER_SLACK_NANOS = TimeUnit.MICROSECONDS.toNanos(50);

  private static final long WRITE_WAIT_MAX_NANOS = TimeUnit.SECONDS.toNanos(30);

  /** The data of one read, or null for the end of the stream. */
  private record Chunk(SocketChannel target, @Nullable ByteBuffer data, long arrivalNanos) {}

  private final BlockingQueue<Chunk> chunks = new LinkedBlockingQueue<>(CHUNKS_MAX);
  private final AtomicLong delivered = new AtomicLong();
  private final AtomicLong totalDelayNanos = new AtomicLong();
  private volatile long delayNanos;

  void setDelayNanos(long oneWay) {
    delayNanos = oneWay;
  }

  ProxyUsage usage(long cpuNanos) {
    return new ProxyUsage(cpuNanos, delivered.get(), totalDelayNanos.get());
  }

  /** Queues bytes for a socket. Null closes the socket after its queued bytes are delivered. */
  void add(SocketChannel target, byte @Nullable [] bytes) {
    try {
      chunks.put(
          new Chunk(target, bytes == null ? null : ByteBuffer.wrap(bytes), System.nanoTime()));
    } catch (InterruptedException closing) {
      Thread.currentThread().interrupt();
    }
  }

  /** Delivers until the thread is interrupted. */
  void deliverLoop() {
    try {
      while (true) {
        Chunk chunk = chunks.take();
        pauseUntil(chunk.arrivalNanos() + delayNanos);
        deliver(chunk);
      }
    } catch (InterruptedException closing) {
      Thread.currentThread().interrupt();
    }
  }

  private void deliver(Chunk chunk) throws InterruptedException {
    ByteBuffer data = chunk.data();
    if (data == null) {
      disconnect(chunk.target());
      return;
    }
    long start = System.nanoTime();
    totalDelayNanos.addAndGet(start - chunk.arrivalNanos());
    delivered.incrementAndGet();
    try {
      // A full socket buffer delays all connections. Lock traffic is too small to fill one.
      for (chunk.target().write(data); data.hasRemaining(); chunk.target().write(data)) {
        if (System.nanoTime() - start > WRITE_WAIT_MAX_NANOS) {
          throw new IOException("The peer does not read");
        }
        pauseUntil(System.nanoTime() + TIMER_SLACK_NANOS);
      }
    } catch (IOException broken) {
      disconnect(chunk.target());
    }
  }

  private static void pauseUntil(long time) throws InterruptedException {
    for (long left = time - System.nanoTime(); left > 0; left = time - System.nanoTime()) {
      LockSupport.parkNanos(Math.max(1, left - TIMER_SLACK_NANOS));
      if (Thread.interrupted()) {
        throw new InterruptedException();
      }
    }
  }

  /** Shuts down both directions. The proxy's reader thread then closes the socket. */
  private static void disconnect(SocketChannel socket) {
    try {
      socket.shutdownOutput().shutdownInput();
    } catch (IOException e) {
      // Already closed or reset.
    }
  }
}
