package dev.holdfast.etcd;

import dev.holdfast.etcd.layout.Keys;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import java.util.BitSet;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The keys that the requests of one session have. When an entry is surely gone, the next request
 * for the same lock gets its key. etcd remembers each key that ever was until its history is
 * compacted, and whoever reads a line passes them all: with a key for every request, a lock would
 * get slower each time that it is taken.
 *
 * <p>So a key alone says nothing of who has it. Whatever changes or deletes an entry names the
 * revision at which it was created or written, and can't hit the next one, however late it arrives.
 *
 * <p>Thread-safe: the numbers of a lock change within {@code compute} only.
 */
final class Slots {

  private record Slot(ResourceId resource, int number) {}

  private final Keys keys;
  private final long lease;
  private final Map<RequestId, Slot> taken = new ConcurrentHashMap<>();
  private final Map<ResourceId, BitSet> numbers = new ConcurrentHashMap<>();

  Slots(Keys keys, long lease) {
    this.keys = keys;
    this.lease = lease;
  }

  /** The key of a request, which it keeps until it is freed. */
  String take(ResourceId resource, RequestId id) {
    return key(taken.computeIfAbsent(id, first -> new Slot(resource, lowest(resource))));
  }

  private int lowest(ResourceId resource) {
    int[] number = new int[1];
    numbers.compute(
        resource,
        (same, before) -> {
          BitSet used = before == null ? new BitSet() : before;
          number[0] = used.nextClearBit(0);
          used.set(number[0]);
          return used;
        });
    return number[0];
  }

  /** The key of a request that has one. */
  Optional<String> find(RequestId id) {
    return Optional.ofNullable(taken.get(id)).map(this::key);
  }

  private String key(Slot slot) {
    return keys.request(slot.resource(), lease, slot.number());
  }

  /** Passes a key to another id, so that a repeated release of the first cannot free it. */
  void rename(RequestId from, RequestId to) {
    Slot slot = taken.remove(from);
    if (slot != null) {
      taken.put(to, slot);
    }
  }

  /** The store has no entry of a request, and will not get one. */
  void free(RequestId id) {
    Slot slot = taken.remove(id);
    if (slot != null) {
      numbers.computeIfPresent(
          slot.resource(),
          (same, used) -> {
            used.clear(slot.number());
            return used.isEmpty() ? null : used;
          });
    }
  }
}
