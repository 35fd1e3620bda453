package dev.holdfast.engine.queue;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * An intrusive doubly linked FIFO list of waiters, so that removal takes constant time. Guarded by
 * the {@link LocalQueue}'s mutex.
 */
final class WaiterChain {

  private @Nullable Waiter first;
  private @Nullable Waiter last;
  private int size;

  int size() {
    return size;
  }

  @Nullable Waiter first() {
    return first;
  }

  void add(Waiter waiter) {
    waiter.previous = last;
    if (last == null) {
      first = waiter;
    } else {
      last.next = waiter;
    }
    last = waiter;
    size++;
  }

  /** Does nothing if the waiter is not linked. */
  void remove(Waiter waiter) {
    Waiter previous = waiter.previous;
    Waiter next = waiter.next;
    if (previous != null) {
      previous.next = next;
    } else if (first == waiter) {
      first = next;
    } else {
      return;
    }
    if (next == null) {
      last = previous;
    } else {
      next.previous = previous;
    }
    waiter.previous = null;
    waiter.next = null;
    size--;
  }

  List<Waiter> snapshot() {
    List<Waiter> all = new ArrayList<>(size);
    for (Waiter waiter = first; waiter != null; waiter = waiter.next) {
      all.add(waiter);
    }
    return all;
  }

  Stream<Waiter> stream() {
    return Stream.iterate(first, Objects::nonNull, waiter -> waiter.next);
  }
}
