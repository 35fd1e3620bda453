package dev.holdfast.jdbc.state;

import static java.util.concurrent.TimeUnit.MICROSECONDS;

import dev.holdfast.spi.RequestId;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A mutable copy of a {@link Row}, which rule classes such as {@link LockRules} edit. All edits use
 * the same reading of the server's clock. No edit or result is valid until the row is written.
 * Times are in microseconds. Not thread-safe.
 */
public final class MutableRow {

  /** The size above which no lines are added, because every write processes the whole row. */
  private static final int SIZE_MAX = 1_000_000;

  private static final long DURATION_MICROS_MAX = Long.MAX_VALUE / 4;

  private final Row base;
  private final long now;
  private final Map<String, Long> sessionExpiries;
  private final Map<RequestId, Entry> entries = new LinkedHashMap<>();
  // The lines after the entries. Those with a "done" field record applied commands.
  private final List<Fields> history;
  private final Set<String> sessionsToNotify = new HashSet<>();
  private final Map<RequestId, Long> reportedSequences = new HashMap<>();
  private final Set<RequestId> releasedRequests = new HashSet<>();
  private Set<RequestId> possiblyReleased = Set.of();
  private Fields header;
  private long fence;
  private long lastSequence;
  private long floor;
  private int size;
  private boolean changed;
  private boolean paused;

  /**
   * Copies a row, and removes the entries that have ended.
   *
   * @param sessionExpiries the expiry of every session that the row or a rule names; 0 for a
   *     session whose row is absent
   * @param sequenceFloor the highest version that this client has seen, so that tokens increase
   *     even if the database has lost writes
   */
  public MutableRow(Row base, long now, Map<String, Long> sessionExpiries, long sequenceFloor) {
    this.base = base;
    this.now = now;
    this.sessionExpiries = sessionExpiries;
    header = base.header();
    history = new ArrayList<>(base.history());
    fence = base.fence();
    lastSequence = Math.max(base.version(), sequenceFloor);
    size = base.state().length;
    base.entries().forEach(entry -> entries.put(entry.id(), entry));
    for (Entry entry : base.entries()) {
      if (!isLive(entry)) {
        endLease(entry);
      }
    }
  }

  /** Makes new sequences, and the next version, exceed the store's floor. */
  public void applyFloor(long raised) {
    floor = raised;
    lastSequence = Math.max(lastSequence, raised);
  }

  /** Says whether grants are paused after a promotion. Afterwards, the pause's line is removed. */
  public void applyPause(boolean running) {
    paused = running;
    changed |= !removeLines(ReclaimRules.BEFORE_PAUSE).isEmpty() && !running;
  }

  public boolean isPaused() {
    return paused;
  }

  /** Makes the next version exceed the sequence of a grant that another server has made. */
  void observeSequence(long sequence) {
    lastSequence = Math.max(lastSequence, sequence);
  }

  /**
   * Forces a write if the version is below the floor. Every later grant then exceeds the floor,
   * even if its client has read the row before the floor was raised.
   */
  void storeFloor() {
    changed |= base.version() < floor;
  }

  public RowKey key() {
    return base.key();
  }

  /** Whether a session's row exists. An expired session is alive until its row is deleted. */
  public boolean isAlive(String session) {
    return expiryOf(session) != 0;
  }

  public boolean hasChanged() {
    return changed;
  }

  /** The sessions whose clients should read the row once it is written. */
  public Set<String> sessionsToNotify() {
    return sessionsToNotify;
  }

  /** The sequence number that each request's call will return; 0 if the request waits. */
  public Map<RequestId, Long> reportedSequences() {
    return reportedSequences;
  }

  /** The requests that their callers have released. */
  public Set<RequestId> releasedRequests() {
    return releasedRequests;
  }

  /** The stored entries that releases have removed. One with a minimum hold is not removed. */
  public List<Entry> removedByRelease() {
    return base.entries().stream()
        .filter(entry -> key().hasQueue() && !entry.released())
        .filter(entry -> releasedRequests.contains(entry.id()) && find(entry.id()) == null)
        .toList();
  }

  /** Whether an entry that was stored as released has been removed. */
  public boolean removesReleasedEntry() {
    return base.entries().stream().anyMatch(entry -> entry.released() && find(entry.id()) == null);
  }

  /**
   * Whether the edits are idempotent, so that they can be retried after a write with an unknown
   * outcome. That is true if only holders and waiters were changed, because they are found by id.
   */
  public boolean isIdempotent() {
    return key().hasQueue()
        && header.equals(base.header())
        && appliedCommands()
            .equals(base.history().stream().filter(line -> line.has("done")).toList());
  }

  /**
   * Sets the requests that an earlier attempt of these calls may already have released, so that
   * releasing them again still reports success.
   */
  public void assumeReleased(Set<RequestId> requests) {
    possiblyReleased = requests;
  }

  boolean wasPossiblyReleased(RequestId id) {
    return possiblyReleased.contains(id);
  }

  /** Returns the next version of the row. */
  public Row toRow() {
    long version = nextSequence();
    List<Fields> lines = history;
    if (paused && key().hasQueue()) {
      lines = new ArrayList<>(history);
      lines.add(
          Fields.NONE
              .with(ReclaimRules.VERSION, version)
              .with(
                  ReclaimRules.BEFORE_PAUSE, Long.toString(ReclaimRules.versionBeforePause(base))));
    }
    return Row.format(key(), version, fence, header, List.copyOf(entries.values()), lines);
  }

  /** Removes an entry, or marks it as released if its minimum hold has not ended. */
  public void endLease(Entry entry) {
    if (entry.holdUntil() <= now) {
      remove(entry);
    } else if (!entry.released()) {
      put(entry.asReleased());
      // The waiters must learn when the minimum hold ends.
      entries().stream().filter(other -> !other.granted()).forEach(this::notifyOwner);
    }
  }

  public long now() {
    return now;
  }

  /** Returns the time at which a duration from now ends, rounded up. */
  long timeAfter(Duration duration) {
    return now + Math.min(DURATION_MICROS_MAX, MICROSECONDS.convert(duration)) + 1;
  }

  /** Sequence numbers follow the clock, so they also increase across a deletion of the row. */
  long nextSequence() {
    lastSequence = Math.max(lastSequence + 1, now);
    return lastSequence;
  }

  /** Whether an entry is not released, not past its lease time, and has a live session. */
  boolean isLive(Entry entry) {
    return !entry.released() && !entry.isPastDeadline(now) && isAlive(entry.session());
  }

  /** How long a lease lasts if its session is not renewed. */
  Duration leaseRemaining(Entry entry) {
    long end = entry.released() ? 0 : expiryOf(entry.session());
    return timeUntil(entry.deadline() == 0 ? end : Math.min(end, entry.deadline()));
  }

  Duration timeUntil(long time) {
    return Duration.of(Math.max(0, time - now), ChronoUnit.MICROS);
  }

  private long expiryOf(String session) {
    return Objects.requireNonNull(sessionExpiries.get(session), "The session was not read");
  }

  /** A live view, in arrival order. Replacing an entry during iteration is allowed. */
  Collection<Entry> entries() {
    return entries.values();
  }

  @Nullable Entry find(RequestId id) {
    return entries.get(id);
  }

  /**
   * Appends an entry.
   *
   * @throws RefusedChangeException if the row is full
   */
  void append(Entry entry) {
    reserveSpace(entry.fields());
    put(entry);
  }

  /** Replaces an entry, which keeps its position. */
  void put(Entry entry) {
    changed |= !entry.equals(entries.put(entry.id(), entry));
  }

  void remove(Entry entry) {
    changed |= entries.remove(entry.id()) != null;
  }

  void notifyOwner(Entry entry) {
    sessionsToNotify.add(entry.session());
  }

  Fields header() {
    return header;
  }

  void setHeader(Fields newHeader) {
    changed |= !newHeader.equals(header);
    header = newHeader;
  }

  long fence() {
    return fence;
  }

  void setFence(long newFence) {
    fence = newFence;
  }

  /** The history lines of applied commands, oldest first. */
  List<Fields> appliedCommands() {
    return history.stream().filter(line -> line.has("done")).toList();
  }

  boolean wasApplied(RequestId id) {
    return history.stream().anyMatch(line -> line.get("done").equals(id.value()));
  }

  /**
   * Records a command, so that its retry has no effect.
   *
   * @throws RefusedChangeException if the row is full
   */
  void recordApplied(RequestId id) {
    Fields line = Fields.NONE.with("done", id.value()).with("at", now);
    reserveSpace(line);
    history.add(line);
    changed = true;
  }

  void forgetApplied(Predicate<Fields> condition) {
    changed |= history.removeIf(line -> line.has("done") && condition.test(line));
  }

  /** Removes and returns the history lines that have the given field. */
  List<Fields> removeLines(String field) {
    if (history.isEmpty()) {
      return List.of();
    }
    List<Fields> removed = history.stream().filter(line -> line.has(field)).toList();
    history.removeIf(line -> line.has(field));
    return removed;
  }

  /** Adds a history line, without marking the row as changed. */
  void addLine(Fields line) {
    history.add(line);
  }

  void markChanged() {
    changed = true;
  }

  private void reserveSpace(Fields line) {
    int length = line.text().length() + 1;
    if (size + length > SIZE_MAX) {
      throw new RefusedChangeException(
          "its row is full (1 MB, about 5,000 holders and waiters); use Redis for such a load");
    }
    size += length;
  }
}
