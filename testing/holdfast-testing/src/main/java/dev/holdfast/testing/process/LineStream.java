package dev.holdfast.testing.process;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Predicate;

/** Collects the lines of one output stream of a process, on a dedicated thread. Thread-safe. */
final class LineStream {

  /** Far more than any test writes, but keeps a runaway process from exhausting the heap. */
  private static final int LINES_MAX = 1_000_000;

  private final ReentrantLock lock = new ReentrantLock();
  private final Condition changed = lock.newCondition();

  // Guarded by the lock.
  private final List<String> lines = new ArrayList<>();
  private int consumed;
  private boolean ended;

  private final Thread thread;

  LineStream(String name, InputStream in) {
    this.thread = new Thread(() -> readAll(in), name);
    thread.setDaemon(true);
  }

  void start() {
    thread.start();
  }

  private void readAll(InputStream in) {
    try (BufferedReader reader =
        new BufferedReader(new InputStreamReader(in, StandardCharsets.UTF_8))) {
      String line = reader.readLine();
      while (line != null) {
        add(line);
        line = reader.readLine();
      }
    } catch (IOException e) {
      add("(reading the output failed: " + e + ")");
    } finally {
      markEnded();
    }
  }

  private void add(String line) {
    lock.lock();
    try {
      if (lines.size() < LINES_MAX) {
        lines.add(line);
        changed.signalAll();
      }
    } finally {
      lock.unlock();
    }
  }

  private void markEnded() {
    lock.lock();
    try {
      ended = true;
      changed.signalAll();
    } finally {
      lock.unlock();
    }
  }

  /**
   * Waits for a matching line that was not consumed yet, and consumes it and all earlier lines. On
   * timeout or end of stream, returns empty and consumes nothing.
   */
  Optional<String> await(Predicate<String> filter, Duration timeout) throws InterruptedException {
    long deadline = System.nanoTime() + timeout.toNanos();
    lock.lock();
    try {
      int next = consumed;
      while (true) {
        for (; next < lines.size(); next++) {
          if (filter.test(lines.get(next))) {
            consumed = next + 1;
            return Optional.of(lines.get(next));
          }
        }
        long remainingNanos = deadline - System.nanoTime();
        if (ended || remainingNanos <= 0) {
          return Optional.empty();
        }
        changed.awaitNanos(remainingNanos);
      }
    } finally {
      lock.unlock();
    }
  }

  /** All lines so far. */
  List<String> lines() {
    lock.lock();
    try {
      return List.copyOf(lines);
    } finally {
      lock.unlock();
    }
  }

  /**
   * Waits for the end of the stream. Another process may keep it open after the child has exited.
   */
  void awaitEnd(Duration timeout) throws InterruptedException {
    thread.join(timeout.toMillis());
  }
}
