package dev.holdfast.engine.activity;

import dev.holdfast.LockView;
import dev.holdfast.LockView.Party;
import dev.holdfast.engine.activity.Activity.Hold;
import dev.holdfast.engine.activity.Activity.Wait;
import dev.holdfast.engine.queue.AcquireSpec;
import dev.holdfast.engine.queue.EngineLease;
import dev.holdfast.engine.queue.LocalQueue;
import dev.holdfast.engine.queue.QueueSample;
import dev.holdfast.engine.queue.QueueSample.Held;
import dev.holdfast.engine.queue.QueueSample.Waiting;
import dev.holdfast.spi.TimeSource;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Writes the entries of this client's {@link Activity}. It includes only what the store does not
 * know: threads that hold one lock and wait for another, leases that were handed off, and waiters
 * that share a request.
 *
 * <p>A scan examines the queues that mattered last time and the next slice of all queues, so its
 * cost is bounded. Confined to the monitor's current step.
 */
final class ActivityScanner {
  private static final long AGE_NANOS_MIN = TimeUnit.SECONDS.toNanos(2);
  private static final int EXAMINED_PER_SLICE = 10_000;
  private static final int REMEMBERED_WAITS_MAX = 1_000;
  private static final int HOLDS_PER_THREAD_MAX = 64;
  private static final int NAMED_WAITERS_MAX = 20;
  private static final int BYTES_MAX = 16_000;

  /** Leaves room for the counts of waiters. */
  private static final int BLOCKED_HOLDERS_BYTES_MAX = 12_000;

  private final Collection<LocalQueue> queues;
  private final TimeSource time;
  private Iterator<LocalQueue> cursor = Collections.emptyIterator();
  private Set<LocalQueue> remembered = new LinkedHashSet<>();
  // By sampled lease or waiter.
  private final Map<Record, String> lines = new LinkedHashMap<>();
  private int bytes;
  private boolean hasBlockedHolder;
  private boolean truncated;

  // One reading of both clocks, kept while there are entries so that their times stay constant.
  private long originNanos;
  private long originMillis;

  ActivityScanner(Collection<LocalQueue> queues, TimeSource time) {
    this.queues = queues;
    this.time = time;
  }

  /** Whether the last scan found a thread that could be part of a cycle. */
  boolean hasBlockedHolder() {
    return hasBlockedHolder;
  }

  /** Returns the entries, the most important first; empty if there is nothing to report. */
  String scan() {
    if (lines.isEmpty()) {
      originNanos = time.nanos();
      originMillis = time.wallMillis();
    }
    QueueSample sample = sample();
    remembered = new LinkedHashSet<>();
    lines.clear();
    bytes = 0;
    hasBlockedHolder = false;
    truncated = sample.isTruncated();
    if (!sample.waiting().isEmpty()) {
      addBlockedHolders(sample);
    }
    for (Held held : sample.held()) {
      if (!held.stored()) {
        add(held);
      }
    }
    if (!sample.waiting().isEmpty()) {
      addWaiters(sample);
    }
    return String.join("", lines.values()) + (truncated ? Activity.TRUNCATED : "");
  }

  private QueueSample sample() {
    QueueSample sample = new QueueSample(time.nanos(), AGE_NANOS_MIN);
    Set<LocalQueue> sampled = new HashSet<>();
    addSlice(remembered.iterator(), sampled, sample);
    if (!cursor.hasNext()) {
      cursor = queues.iterator();
    }
    addSlice(cursor, sampled, sample);
    if (!cursor.hasNext()) {
      // An exhausted iterator would retain its last queue.
      cursor = Collections.emptyIterator();
    }
    return sample;
  }

  private static void addSlice(
      Iterator<LocalQueue> source, Set<LocalQueue> sampled, QueueSample sample) {
    int end = sample.examined() + EXAMINED_PER_SLICE;
    while (source.hasNext() && sample.examined() < end) {
      LocalQueue queue = source.next();
      if (sampled.add(queue)) {
        sample.add(queue);
      }
    }
  }

  /**
   * A crowd behind a deadlock must not displace it. So threads whose own locks are wanted come
   * first, and the awaited locks take turns.
   */
  private void addBlockedHolders(QueueSample sample) {
    Map<Thread, List<Held>> byThread =
        sample.held().stream().collect(Collectors.groupingBy(held -> held.lease().spec().caller()));
    Set<Thread> wanted =
        sample.held().stream()
            .filter(Held::wanted)
            .map(held -> held.lease().spec().caller())
            .collect(Collectors.toSet());
    List<Waiting> blocked =
        sample.waiting().stream()
            .filter(Waiting::blocksCaller)
            .sorted(
                Comparator.comparing((Waiting it) -> !wanted.contains(it.spec().caller()))
                    .thenComparingInt(Waiting::rank)
                    .thenComparingLong(this::sinceMillis))
            .limit(REMEMBERED_WAITS_MAX)
            .toList();
    truncated |= blocked.size() == REMEMBERED_WAITS_MAX;
    for (Waiting waiting : blocked) {
      // The thread's locks may be in a later slice.
      remembered.add(waiting.queue());
      List<Held> holds = byThread.get(waiting.spec().caller());
      if (holds != null && bytes >= BLOCKED_HOLDERS_BYTES_MAX) {
        truncated = true;
      } else if (holds != null) {
        hasBlockedHolder = true;
        truncated |= holds.size() > HOLDS_PER_THREAD_MAX;
        add(waiting);
        holds.stream()
            .sorted(
                Comparator.comparing((Held it) -> !it.wanted())
                    .thenComparing(it -> !it.lease().isThreadOwned()))
            .limit(HOLDS_PER_THREAD_MAX)
            .forEach(this::add);
      }
    }
  }

  /** Each queue's first waiter comes first, because one entry suffices for the count. */
  private void addWaiters(QueueSample sample) {
    sample.waiting().stream()
        .filter(waiting -> !waiting.stored() && waiting.rank() < NAMED_WAITERS_MAX)
        .sorted(Comparator.comparingInt(Waiting::rank))
        .forEach(this::add);
  }

  private void add(Held held) {
    EngineLease lease = held.lease();
    AcquireSpec spec = lease.spec();
    add(
        held,
        lease.queue(),
        name ->
            new Hold(
                    name,
                    party(spec, held.note()),
                    spec.caller().getId(),
                    !lease.exclusive(),
                    lease.token(),
                    lease.isThreadOwned())
                .format());
  }

  private void add(Waiting waiting) {
    AcquireSpec spec = waiting.spec();
    add(
        waiting,
        waiting.queue(),
        name ->
            new Wait(
                    name,
                    party(spec, spec.options().note()),
                    waiting.blocksCaller() ? spec.caller().getId() : 0,
                    spec.units() != LockView.ALL_UNITS,
                    sinceMillis(waiting),
                    waiting.request(),
                    waiting.sharers())
                .format());
  }

  private void add(Record entry, LocalQueue queue, Function<String, String> lineOfName) {
    if (bytes < BYTES_MAX && !lines.containsKey(entry)) {
      String line = lineOfName.apply(queue.resource().name());
      bytes += line.getBytes(StandardCharsets.UTF_8).length;
      if (bytes <= BYTES_MAX) {
        lines.put(entry, line);
        remembered.add(queue);
      }
    }
    truncated |= !lines.containsKey(entry);
  }

  private long sinceMillis(Waiting waiting) {
    return originMillis + TimeUnit.NANOSECONDS.toMillis(waiting.sinceNanos() - originNanos);
  }

  /** The client is named in the header. */
  private static Party party(AcquireSpec spec, String note) {
    return new Party("", "", 0, spec.threadName(), note);
  }
}
