package dev.holdfast.etcd.entry;

import dev.holdfast.etcd.layout.Keys;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import java.util.BitSet;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Assigns etcd keys to a session's lock requests. Each key ends with a <i>slot number</i>, which is
 * reused once the key is known to be deleted. Unique keys would make a lock slower with every
 * acquisition: etcd keeps deleted keys in its index until compaction, and range reads have to scan
 * them.
 *
 * <p>A key alone therefore does not identify a request: every update or deletion also compares a
 * revision.
 *
 * <p>Thread-safe: a lock's slot numbers change only within the map's atomic {@code compute}
 * methods.
 */
public final class KeySlots {

  private record Slot(ResourceId resource, int number) {}

  private final Keys keys;
  private final long lease;
  private final Map<RequestId, Slot> assigned = new ConcurrentHashMap<>();
  private final Map<ResourceId, BitSet> usedNumbers = new ConcurrentHashMap<>();

  KeySlots(Keys keys, long lease) {
    this.keys = keys;
    this.lease = lease;
  }

  /**
   * Returns the request's key, assigning one if necessary. It keeps the key until {@link #release}.
   */
  public String assign(ResourceId resource, RequestId id) {
    return key(assigned.computeIfAbsent(id, first -> new Slot(resource, reserveLowest(resource))));
  }

  private int reserveLowest(ResourceId resource) {
    int[] number = new int[1];
    usedNumbers.compute(
        resource,
        (key, before) -> {
          BitSet used = before == null ? new BitSet() : before;
          number[0] = used.nextClearBit(0);
          used.set(number[0]);
          return used;
        });
    return number[0];
  }

  /** Returns the request's key, if one is assigned. */
  public Optional<String> find(RequestId id) {
    return Optional.ofNullable(assigned.get(id)).map(this::key);
  }

  private String key(Slot slot) {
    return keys.requestKey(slot.resource(), lease, slot.number());
  }

  /**
   * Transfers a key to another request id, so that a retried {@link #release} of the old id cannot
   * free a key that is still in use.
   */
  public void transfer(RequestId from, RequestId to) {
    Slot slot = assigned.remove(from);
    if (slot != null) {
      assigned.put(to, slot);
    }
  }

  /**
   * Makes a request's key reusable. The key must not exist in etcd, and the request must not write
   * it later.
   */
  public void release(RequestId id) {
    Slot slot = assigned.remove(id);
    if (slot != null) {
      usedNumbers.computeIfPresent(
          slot.resource(),
          (key, used) -> {
            used.clear(slot.number());
            return used.isEmpty() ? null : used;
          });
    }
  }
}
