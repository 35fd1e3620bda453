package dev.holdfast.engine.activity;

import dev.holdfast.LockView;
import dev.holdfast.LockView.Party;
import dev.holdfast.engine.activity.Activity.Entry;
import dev.holdfast.engine.activity.Activity.Hold;
import dev.holdfast.engine.activity.Activity.Wait;
import dev.holdfast.engine.activity.Scan.Line;
import dev.holdfast.engine.queue.AcquireSpec;
import dev.holdfast.engine.queue.EngineLease;
import dev.holdfast.engine.queue.LocalQueue;
import dev.holdfast.engine.queue.QueueSample;
import dev.holdfast.engine.queue.QueueSample.Held;
import dev.holdfast.engine.queue.QueueSample.Waiting;
import dev.holdfast.engine.queue.RetryLoops;
import dev.holdfast.engine.queue.RetryLoops.Loop;
import dev.holdfast.spi.TimeSource;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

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
  private static final int CROWD_MIN = 4;
  private static final long CROWD_MEMORY_NANOS = TimeUnit.SECONDS.toNanos(30);
  static final int BYTES_MAX = 16_000;

  /** Matches no request, so that readers count nobody for a thread between attempts. */
  private static final String RETRY_REQUEST = "retry";

  /** Leaves room for the counts of waiters. */
  private static final int BLOCKED_HOLDERS_BYTES_MAX = 12_000;

  /**
   * A thread that holds and waits.
   *
   * @param waiting null if it is between attempts, or its current one is too young to be sampled
   * @param announced whether the store tells the awaited lock's holder of this wait
   */
  private record Blocked(
      Wait entry, @Nullable Waiting waiting, List<Held> holds, boolean announced) {
    List<?> id() {
      return List.of(entry.thread(), entry.name(), entry.since());
    }
  }

  private final Collection<LocalQueue> queues;
  private final RetryLoops loops;
  private final TimeSource time;
  private Iterator<LocalQueue> cursor = Collections.emptyIterator();
  private Set<LocalQueue> remembered = new LinkedHashSet<>();
  // By sampled lease or waiter.
  private final Map<Record, Line> lines = new LinkedHashMap<>();
  // The ids of the blocked holders that may be in a cycle.
  private Set<List<?>> suspectWaits = Set.of();
  private final Set<Long> suspects = new HashSet<>();
  // When a crowd of blocked holders last waited for each lock.
  private final Map<String, Long> crowdedNanos = new HashMap<>();
  private int bytes;
  private boolean hasBlockedHolder;
  private boolean truncated;

  // One reading of both clocks, kept while there are entries so that their times stay constant.
  private long originNanos;
  private long originMillis;

  ActivityScanner(Collection<LocalQueue> queues, RetryLoops loops, TimeSource time) {
    this.loops = loops;
    this.queues = queues;
    this.time = time;
  }

  /** Whether the last scan found a thread that could be part of a cycle. */
  boolean hasBlockedHolder() {
    return hasBlockedHolder;
  }

  /**
   * Returns the entries, the most important first.
   *
   * @param awaited the locks that have waiters in the clients' reports
   */
  Scan scan(Set<String> awaited) {
    loops.expire();
    if (lines.isEmpty()) {
      originNanos = time.nanos();
      originMillis = time.wallMillis();
    }
    QueueSample sample = sample();
    remembered = new LinkedHashSet<>();
    lines.clear();
    suspects.clear();
    bytes = 0;
    hasBlockedHolder = false;
    truncated = sample.isTruncated();
    addBlockedHolders(findBlockedHolders(sample), awaited);
    for (Held held : sample.held()) {
      if (!held.stored()) {
        add(held);
      }
    }
    if (!sample.waiting().isEmpty()) {
      addWaiters(sample);
    }
    return new Scan(List.copyOf(lines.values()), Set.copyOf(suspects), truncated);
  }

  private QueueSample sample() {
    QueueSample sample = new QueueSample(time.nanos(), AGE_NANOS_MIN);
    Set<LocalQueue> sampled = new HashSet<>();
    addSlice(remembered.iterator(), sampled::add, sample);
    if (!cursor.hasNext()) {
      cursor = queues.iterator();
    }
    addSlice(cursor, queue -> !sampled.contains(queue), sample);
    if (!cursor.hasNext()) {
      // An exhausted iterator would retain its last queue.
      cursor = Collections.emptyIterator();
    }
    return sample;
  }

  private static void addSlice(
      Iterator<LocalQueue> source, Predicate<LocalQueue> isNew, QueueSample sample) {
    int end = sample.examined() + EXAMINED_PER_SLICE;
    while (source.hasNext() && sample.examined() < end) {
      LocalQueue queue = source.next();
      if (isNew.test(queue)) {
        sample.add(queue);
      }
    }
  }

  private List<Blocked> findBlockedHolders(QueueSample sample) {
    Map<Thread, Waiting> waits = new HashMap<>();
    for (Waiting waiting : sample.waiting()) {
      if (waiting.blocksCaller()) {
        waits.put(waiting.spec().caller(), waiting);
        if (waits.size() <= REMEMBERED_WAITS_MAX) {
          // The thread's locks may be in a later slice.
          remembered.add(waiting.queue());
        }
      }
    }
    truncated |= waits.size() >= REMEMBERED_WAITS_MAX;
    List<Blocked> blocked = new ArrayList<>();
    sample.held().stream()
        .filter(held -> waits.containsKey(caller(held)) || loops.of(caller(held)) != null)
        .collect(
            Collectors.groupingBy(ActivityScanner::caller, LinkedHashMap::new, Collectors.toList()))
        .forEach((thread, holds) -> {
          Waiting waiting = waits.get(thread);
          Loop loop = loops.of(thread);
          if (waiting != null) {
            blocked.add(inAttempt(waiting, loop, holds));
          } else if (loop != null) {
            inLoop(loop, holds).ifPresent(blocked::add);
          }
        });
    return blocked;
  }

  private static Thread caller(Held held) {
    return held.lease().spec().caller();
  }

  private Blocked inAttempt(Waiting waiting, @Nullable Loop loop, List<Held> holds) {
    Wait entry =
        loop != null && loop.name().equals(waiting.queue().resource().name())
            ? toEntry(waiting, loop.sinceNanos(), loop.polls())
            : toEntry(waiting, waiting.spec().startNanos(), false);
    return new Blocked(entry, waiting, holds, holds.get(0).learnsOfWaiters());
  }

  private Optional<Blocked> inLoop(Loop loop, List<Held> holds) {
    long nowNanos = time.nanos();
    // A lock that was acquired after an attempt was not held during it.
    List<Held> earlier =
        holds.stream().filter(it -> it.lease().acquiredNanos() - loop.sinceNanos() <= 0).toList();
    if (earlier.isEmpty()
        || !loop.isActive(nowNanos)
        || nowNanos - loop.sinceNanos() < AGE_NANOS_MIN) {
      return Optional.empty();
    }
    AcquireSpec spec = loop.spec();
    Wait entry =
        new Wait(
            loop.name(),
            party(spec, spec.options().note()),
            spec.caller().threadId(),
            spec.units() != LockView.ALL_UNITS,
            toMillis(loop.sinceNanos()),
            RETRY_REQUEST,
            1,
            loop.polls());
    return Optional.of(
        new Blocked(entry, null, earlier, spec.mayWait() && earlier.get(0).learnsOfWaiters()));
  }

  /**
   * A crowd behind a deadlock must not displace it. So suspects come first, and the awaited locks
   * take turns.
   */
  private void addBlockedHolders(List<Blocked> all, Set<String> awaited) {
    hasBlockedHolder = !all.isEmpty();
    updateCrowds(all);
    suspectWaits =
        all.stream()
            .filter(it -> isSuspect(it, awaited))
            .map(Blocked::id)
            .collect(Collectors.toSet());
    all.sort(
        Comparator.comparing((Blocked it) -> !suspectWaits.contains(it.id()))
            .thenComparingInt(it -> it.waiting == null ? 0 : it.waiting.rank())
            .thenComparingLong(it -> it.entry.since()));
    for (Blocked blocked : all) {
      if (bytes >= BLOCKED_HOLDERS_BYTES_MAX) {
        truncated = true;
        return;
      }
      if (suspectWaits.contains(blocked.id())) {
        suspects.add(blocked.entry.thread());
      }
      Waiting waiting = blocked.waiting;
      if (waiting == null) {
        add(blocked.entry, null, blocked::entry);
      } else {
        add(waiting, waiting.queue(), blocked::entry);
      }
      truncated |= blocked.holds.size() > HOLDS_PER_THREAD_MAX;
      blocked.holds.stream()
          .sorted(
              Comparator.comparing((Held it) -> !isWanted(it, awaited))
                  .thenComparing(it -> !it.lease().isThreadOwned()))
          .limit(HOLDS_PER_THREAD_MAX)
          .forEach(this::add);
    }
  }

  /** A crowd is remembered for a while, because its threads may all time out at once. */
  private void updateCrowds(List<Blocked> all) {
    long nowNanos = time.nanos();
    crowdedNanos.values().removeIf(nanos -> nowNanos - nanos > CROWD_MEMORY_NANOS);
    Map<String, Integer> counts = new HashMap<>();
    for (Blocked blocked : all) {
      if (counts.merge(blocked.entry.name(), 1, Integer::sum) == CROWD_MIN) {
        crowdedNanos.put(blocked.entry.name(), nowNanos);
      }
    }
  }

  /**
   * A thread can be in a cycle only if its own lock is wanted. If the store does not announce
   * waits, holders learn of them from reports, so such a wait is urgent too. A crowd's is not: its
   * count already names the lock.
   */
  private boolean isSuspect(Blocked blocked, Set<String> awaited) {
    return suspectWaits.contains(blocked.id())
        || blocked.holds.stream().anyMatch(held -> isWanted(held, awaited))
        || (!blocked.announced && !crowdedNanos.containsKey(blocked.entry.name()));
  }

  private static boolean isWanted(Held held, Set<String> awaited) {
    return held.wanted() || awaited.contains(held.lease().queue().resource().name());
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
        () ->
            new Hold(
                lease.queue().resource().name(),
                party(spec, held.note()),
                spec.caller().threadId(),
                !lease.exclusive(),
                lease.token(),
                lease.isThreadOwned()));
  }

  private void add(Waiting waiting) {
    add(waiting, waiting.queue(), () -> toEntry(waiting, waiting.spec().startNanos(), false));
  }

  private void add(Record source, @Nullable LocalQueue queue, Supplier<Entry> entry) {
    if (bytes < BYTES_MAX && !lines.containsKey(source)) {
      Line line = Line.of(entry.get());
      bytes += line.bytes();
      if (bytes <= BYTES_MAX) {
        lines.put(source, line);
        if (queue != null) {
          remembered.add(queue);
        }
      }
    }
    truncated |= !lines.containsKey(source);
  }

  private Wait toEntry(Waiting waiting, long sinceNanos, boolean polls) {
    AcquireSpec spec = waiting.spec();
    return new Wait(
        waiting.queue().resource().name(),
        party(spec, spec.options().note()),
        waiting.blocksCaller() ? spec.caller().threadId() : 0,
        spec.units() != LockView.ALL_UNITS,
        toMillis(sinceNanos),
        waiting.request(),
        waiting.sharers(),
        polls);
  }

  private long toMillis(long nanos) {
    return originMillis + TimeUnit.NANOSECONDS.toMillis(nanos - originNanos);
  }

  /** The client is named in the header. */
  private static Party party(AcquireSpec spec, String note) {
    return new Party("", "", 0, spec.threadName(), note);
  }
}
