package dev.holdfast.etcd.wire;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The result of one operation of a transaction; empty for writes.
 *
 * @param keys the keys that were read, up to the limit
 * @param count the number of keys in the range, ignoring the limit
 */
public record OpResult(List<KeyValue> keys, long count) {

  /** Whether the read returned every key in the range. */
  public boolean isComplete() {
    return count <= keys.size();
  }

  /** The key of a single-key read, if it exists. */
  public Optional<KeyValue> key() {
    return keys.stream().findFirst();
  }

  /** Whether the key of a single-key read exists with this create revision. */
  public boolean isCreatedAt(long revision) {
    return key().filter(stored -> stored.createRevision() == revision).isPresent();
  }

  /** The mod revision of the key of a single-key read; 0 if it does not exist. */
  public long modRevision() {
    return keys.isEmpty() ? 0 : keys.get(0).modRevision();
  }

  /** Parses a {@code ResponseOp}, in which field 1 is the response to a range read. */
  static OpResult parse(ProtoReader in) {
    OpResult found = new OpResult(List.of(), 0);
    while (in.next()) {
      if (in.field() == 1) {
        found = parseRange(in.message());
      }
    }
    return found;
  }

  private static OpResult parseRange(ProtoReader in) {
    List<KeyValue> keys = new ArrayList<>();
    long count = 0;
    while (in.next()) {
      switch (in.field()) {
        case 2 -> keys.add(KeyValue.parse(in.message()));
        case 4 -> count = in.number();
        default -> {}
      }
    }
    return new OpResult(List.copyOf(keys), count);
  }
}
