package dev.holdfast.etcd.wire;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * What one step of a transaction has found; nothing for steps that write.
 *
 * @param keys the keys, as many as the limit allows
 * @param count how many keys are in the range, without limit
 */
public record OpResult(List<KeyValue> keys, long count) {

  /** Whether these are all keys of the range. */
  public boolean isComplete() {
    return count <= keys.size();
  }

  /** The one key that was asked for. */
  public Optional<KeyValue> key() {
    return keys.stream().findFirst();
  }

  /** Whether the one key that was asked for is the one that was created at a revision. */
  public boolean isCreatedAt(long revision) {
    return key().filter(stored -> stored.createRevision() == revision).isPresent();
  }

  /** When the one key that was asked for was written last; 0 if it does not exist. */
  public long modRevision() {
    return keys.isEmpty() ? 0 : keys.get(0).modRevision();
  }

  /** The answer to one step: which kind of step it was stands around it. */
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
