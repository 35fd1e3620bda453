package dev.holdfast.etcd.layout;

import dev.holdfast.etcd.wire.KeyRange;
import dev.holdfast.etcd.wire.KeyValue;
import dev.holdfast.etcd.wire.Op;
import dev.holdfast.etcd.wire.OpResult;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.store.codec.EntryValue;
import dev.holdfast.store.codec.PermitsValue;
import dev.holdfast.store.ordered.QueueEntry;
import dev.holdfast.store.ordered.QueueSnapshot;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;

/**
 * Builds the read operations for one resource's queue, and decodes their results. The queue has one
 * <i>entry</i> (etcd key) per holder or waiter. A semaphore also has a <i>permits key</i>, which
 * stores its number of permits.
 *
 * @param keys the key layout
 * @param resource the lock or semaphore
 * @param range the resource's keys
 */
public record QueueLayout(Keys keys, ResourceId resource, KeyRange range) {
  /** An acquire reads at most this many entries; only the watch reads a longer queue. */
  public static final int READ_LIMIT = 32;

  /** The layout of a resource. */
  public QueueLayout(Keys keys, ResourceId resource) {
    this(keys, resource, keys.rangeOf(resource));
  }

  /** Whether the resource has a permits key. */
  public boolean isSemaphore() {
    return resource.kind() == ResourceKind.SEMAPHORE;
  }

  /** The key of the number of permits. */
  public String permitsKey() {
    return range.first();
  }

  /** Whether a key is the permits key. */
  public boolean isPermitsKey(String key) {
    return isSemaphore() && key.equals(permitsKey());
  }

  /** Whether a key is an entry. In the concurrency layout, the range may contain other keys. */
  public boolean isEntry(KeyValue stored) {
    return !isPermitsKey(stored.key()) && keys.isRequest(range, stored);
  }

  /**
   * Returns the given operations, followed by a read of at most {@link #READ_LIMIT} keys. The read
   * is in key order, because sorting by revision would make etcd read all keys.
   */
  public List<Op> limitedRead(Op... precedingOps) {
    return append(Op.getRange(range, READ_LIMIT), precedingOps);
  }

  /** Returns the given operations, followed by a read of the whole queue. */
  public List<Op> fullRead(Op... precedingOps) {
    return append(Op.getRange(range, 0), precedingOps);
  }

  private static List<Op> append(Op entries, Op... precedingOps) {
    List<Op> ops = new ArrayList<>(List.of(precedingOps));
    ops.add(entries);

    return ops;
  }

  /**
   * Returns an operation that reads an arbitrary entry, to test whether the resource is held: a
   * non-empty queue always has a holder. Appending '!' starts the range just after the permits key.
   */
  public Op readAnyEntry() {
    return Op.getAny(new KeyRange(range.first() + '!', range.end()));
  }

  /**
   * Decodes the result of {@link #limitedRead} or {@link #fullRead}, found at {@code index}. If the
   * read was truncated, the order is unknown, so only the permits are decoded.
   */
  public QueueSnapshot snapshot(List<OpResult> ops, int index) {
    OpResult found = ops.get(index);
    // The permits key sorts first, so a limited read includes it.
    return found.isComplete() ? snapshot(found.keys()) : permitsOnly(found.keys());
  }

  /** Decodes all keys of the resource. */
  public QueueSnapshot snapshot(List<KeyValue> stored) {
    return QueueSnapshot.of(
        resource,
        permits(stored),
        stored.stream()
            .filter(this::isEntry)
            .map(this::entry)
            .sorted(Comparator.comparingLong(QueueEntry::sequence))
            .toList());
  }

  /** Decodes only the permits. */
  public QueueSnapshot permitsOnly(List<KeyValue> stored) {
    return QueueSnapshot.unread(resource, permits(stored));
  }

  private Optional<PermitsValue> permits(List<KeyValue> stored) {
    return stored.stream()
        .filter(each -> isPermitsKey(each.key()))
        .findFirst()
        .map(each -> PermitsValue.parse(each.value()));
  }

  /**
   * Decodes an entry. An entry written by another program has no request id, so an id is derived
   * from its key.
   */
  public QueueEntry entry(KeyValue stored) {
    EntryValue value = EntryValue.parse(stored.value());
    long created = stored.createRevision();
    String id =
        value.request().isEmpty()
            ? Keys.requestIdOf(range, stored.key()).value() + "@" + created
            : value.request();
    return new QueueEntry(
        new RequestId(id), stored.key(), stored.lease(), created, stored.modRevision(), value);
  }

  /** The reads that check whether entries exist. */
  public static List<Op> existenceChecks(List<QueueEntry> entries) {
    return entries.stream().map(entry -> Op.getMetadata(entry.key())).toList();
  }

  /** The entries that {@link #existenceChecks} did not find. */
  public static List<QueueEntry> missing(List<QueueEntry> entries, List<OpResult> found) {
    return IntStream.range(0, entries.size())
        .filter(i -> !found.get(i).isCreatedAt(entries.get(i).sequence()))
        .mapToObj(entries::get)
        .toList();
  }
}
