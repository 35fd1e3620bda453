package dev.holdfast.spring.held;

import dev.holdfast.DistributedLock;
import dev.holdfast.LockClient;
import dev.holdfast.spring.declaration.LockedMethod;
import dev.holdfast.spring.held.HeldLocks.LockId;
import dev.holdfast.spring.support.Lists;
import java.util.List;

/**
 * The locks that a {@code HoldfastLock} stands for, and their mode.
 *
 * @param names with the key prefix, sorted and distinct; not empty
 */
public record LockNames(LockClient client, List<String> names, boolean exclusive) {

  public LockId id(String name) {
    return new LockId(client, name, /* permit= */ false);
  }

  public List<LockId> ids() {
    return Lists.map(names, this::id);
  }

  /** Each lock by itself. */
  public List<LockNames> members() {
    return names.stream().map(name -> new LockNames(client, List.of(name), exclusive)).toList();
  }

  /** The client's lock, for queries. */
  public DistributedLock lock() {
    return LockedMethod.lock(client, names, exclusive);
  }
}
