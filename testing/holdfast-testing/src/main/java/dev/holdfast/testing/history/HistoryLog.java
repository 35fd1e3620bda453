package dev.holdfast.testing.history;

import dev.holdfast.testing.history.HistoryEvent.Kind;
import dev.holdfast.testing.history.HistoryEvent.Outcome;
import dev.holdfast.testing.history.HistoryEvent.ReleaseStatus;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;

/**
 * Records one process's lock events for {@link HistoryChecker}.
 *
 * <p>Timestamps come from {@link System#nanoTime()}. On Linux that is CLOCK_MONOTONIC, which all
 * processes of a machine share (a test compares two JVMs), so timestamps of different logs are
 * comparable. The clock keeps running while a process is stopped.
 *
 * <p>Each event is a single write to the file, which the operating system keeps even if the process
 * is killed right afterwards. The checker ignores a truncated last line.
 *
 * <pre>{@code
 * long request = log.request(name);
 * Lease lease = lock.acquire();               // on failure, call log.outcome(...)
 * log.granted(name, request, lease.fencingToken());
 * while (log.isHeld(name, request, lease.fencingToken(), lease::isHeld) && more()) work();
 * long releaseNanos = log.now();
 * lease.close();
 * log.released(name, request, lease.fencingToken(), releaseNanos, ReleaseStatus.RELEASED);
 * }</pre>
 *
 * <p>Thread-safe.
 */
public final class HistoryLog implements AutoCloseable {

  /**
   * Placeholder for leases without a token, such as permits. They are checked only for exclusion.
   */
  public static final long UNKNOWN_TOKEN = -1;

  static final String SUFFIX = ".log";

  private final OutputStream out;
  private final AtomicLong requests = new AtomicLong();

  /** Keeps lines from interleaving. Held during a write to a local file. */
  private final ReentrantLock lock = new ReentrantLock();

  private HistoryLog(OutputStream out) {
    this.out = out;
  }

  /**
   * Creates a log file.
   *
   * @param folder an existing folder that all processes of the run share
   * @param client the process name, unique within the run; also the file name
   */
  public static HistoryLog create(Path folder, String client) {
    Path file = folder.resolve(client + SUFFIX);
    try {
      return new HistoryLog(
          Files.newOutputStream(file, StandardOpenOption.CREATE_NEW, StandardOpenOption.APPEND));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns the current time on the shared clock, in nanoseconds. */
  public long now() {
    return System.nanoTime();
  }

  /**
   * Records that the calling thread is about to request a lock. Exactly one {@link #granted} or
   * {@link #outcome} must follow.
   *
   * @return the request number, to pass to the other methods
   */
  public long request(String name) {
    return request(name, RequestSpec.of(Primitive.LOCK));
  }

  /** Like {@link #request(String)}, for any primitive. */
  public long request(String name, RequestSpec spec) {
    long request = requests.incrementAndGet();
    write(now(), Kind.REQUEST, name, request, 0, spec.toString());
    return request;
  }

  /** Records that a request ended without a lease. For a grant, call {@link #granted}. */
  public void outcome(String name, long request, Outcome outcome) {
    write(now(), Kind.OUTCOME, name, request, 0, outcome.name());
  }

  /**
   * Records that a request was granted. Call it immediately after the acquire call has returned.
   *
   * @param token the lease's fencing token, or {@link #UNKNOWN_TOKEN}
   */
  public void granted(String name, long request, long token) {
    long nanos = now();
    write(nanos, Kind.OUTCOME, name, request, token, Outcome.GRANTED.name());
    write(nanos, Kind.ENTER, name, request, token, "");
  }

  /** Checks whether a lease is held, and records and returns the result. */
  public boolean isHeld(String name, long request, long token, BooleanSupplier isHeld) {
    long nanos = now();
    boolean held = isHeld.getAsBoolean();
    write(nanos, held ? Kind.HELD : Kind.LOST, name, request, token, "");
    return held;
  }

  /**
   * Records that the calling thread has been working under a lease until now.
   *
   * @param deadlineNanos the end of the lease's validity: {@link #now} plus the lease's remaining
   *     time, read in that order before the work
   */
  public void worked(String name, long request, long token, long deadlineNanos) {
    write(now(), Kind.WORKED, name, request, token, Long.toString(deadlineNanos));
  }

  /**
   * Records the result of a release.
   *
   * @param releaseNanos {@link #now} before the release was called
   */
  public void released(
      String name, long request, long token, long releaseNanos, ReleaseStatus outcome) {
    write(releaseNanos, Kind.LEAVE, name, request, token, outcome.name());
  }

  private void write(long nanos, Kind kind, String name, long request, long token, String detail) {
    String thread = Thread.currentThread().getName();
    HistoryEvent event = new HistoryEvent("", nanos, kind, thread, name, request, token, detail);
    byte[] line = HistoryLine.format(event).getBytes(StandardCharsets.UTF_8);
    lock.lock();
    try {
      out.write(line);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } finally {
      lock.unlock();
    }
  }

  /** Records a normal exit, after all requests have completed, and closes the file. */
  @Override
  public void close() {
    write(now(), Kind.END, "", 0, 0, "");
    try {
      out.close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
