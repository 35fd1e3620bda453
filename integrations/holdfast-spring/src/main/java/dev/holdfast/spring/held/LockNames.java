package dev.holdfast.spring.held;

import dev.holdfast.DistributedLock;
import dev.holdfast.LockClient;
import java.util.List;
import java.util.function.Function;

/**
 * The locks that a {@code HoldfastLock} stands for, and their mode.
 *
 * @param names with the key prefix, sorted and distinct; not empty
 */
public record LockNames(LockClient client, List<String> names, boolean exclusive) {

  LockId id(String name) {
    return new LockId(client, name, /* permit= */ false);
  }

  /** Each lock by itself. */
  List<LockNames> members() {
    return names.stream().map(name -> new LockNames(client, List.of(name), exclusive)).toList();
  }

  /** The client's lock, or the multi-lock of several names, without options. */
  DistributedLock lock() {
    Function<String, DistributedLock> member =
        name -> exclusive ? client.lock(name) : client.readWriteLock(name).readLock();
    return names.size() == 1
        ? member.apply(names.get(0))
        : client.multiLock(names.stream().map(member).toList());
  }
}
