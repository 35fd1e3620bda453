package dev.holdfast.engine.activity;

import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * Decides when to write a report, and how much of it. What could make or break a cycle is written
 * at once. Everything else is paid from a token bucket, because in an incident it changes all the
 * time, and etcd keeps every version. Confined to the monitor's current step.
 */
final class WriteBudget {
  private static final long SECOND = TimeUnit.SECONDS.toNanos(1);
  private static final long SHORTENED_PAUSE_NANOS = 15 * SECOND;
  private static final long REFRESH_NANOS = 60 * SECOND;
  private static final int BYTES_PER_SECOND = 120;

  /** About the size of the header, and of the store's own record. */
  private static final int OVERHEAD_BYTES = 250;

  private static final int BALANCE_MAX = ActivityScanner.BYTES_MAX + OVERHEAD_BYTES;

  /** Lets an urgent report keep a few counts of waiters. */
  private static final int ROOM_MIN = 600;

  // As of the last write.
  private long writtenNanos;
  private long balance = BALANCE_MAX;
  private Scan scanned = Scan.EMPTY;
  private Scan written = Scan.EMPTY;

  WriteBudget(long nowNanos) {
    this.writtenNanos = nowNanos;
  }

  /** Returns the entries to write now, if any, and charges them. */
  Optional<Scan> take(Scan scan, boolean forced, long nowNanos) {
    long elapsedNanos = nowNanos - writtenNanos;
    long earned = TimeUnit.NANOSECONDS.toMillis(elapsedNanos) * BYTES_PER_SECOND / 1_000;
    int room = (int) Math.min(BALANCE_MAX, balance + earned) - OVERHEAD_BYTES;
    boolean fits = scan.lines().isEmpty() || scan.bytes() <= room;
    boolean due =
        fits
            ? !scan.text().equals(written.text())
            : elapsedNanos >= SHORTENED_PAUSE_NANOS && !scan.text().equals(scanned.text());
    if (!(due || forced || elapsedNanos >= REFRESH_NANOS || affectsCycles(scan))) {
      return Optional.empty();
    }
    scanned = scan;
    written = fits ? scan : scan.shortenedTo(Math.max(ROOM_MIN, room));
    writtenNanos = nowNanos;
    balance = Math.max(0, room - written.bytes());
    return Optional.of(written);
  }

  /** An edge that has ended is urgent too: readers could take it for part of a cycle. */
  private boolean affectsCycles(Scan scan) {
    Set<Scan.Edge> published = written.edges();
    Set<Scan.Edge> current = scan.edges();
    return !current.containsAll(published)
        || current.stream()
            .anyMatch(edge ->
                scan.suspects().contains(edge.hold().thread()) && !published.contains(edge));
  }
}
