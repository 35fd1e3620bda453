package dev.holdfast.guard.fence.call;

import dev.holdfast.Lease;
import java.util.AbstractList;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Objects;
import java.util.RandomAccess;
import org.jspecify.annotations.Nullable;

/**
 * An unmodifiable list of {@linkplain FencedCall fenced calls}, oldest first. It shares its storage
 * with the chain that it extends, so that appending and searching take constant time even if
 * thousands of calls join one transaction. Confined to the calls' thread.
 */
public final class CallChain extends AbstractList<FencedCall> implements RandomAccess {

  /** Append-only. The first {@link #size} elements belong to this chain. */
  private final List<FencedCall> calls;

  // The index in calls of the first call with each lease, and of the first exclusive one.
  private final IdentityHashMap<Lease, Integer> first;
  private final IdentityHashMap<Lease, Integer> firstExclusive;

  private final int size;

  /** Creates an empty chain. */
  CallChain() {
    calls = new ArrayList<>();
    first = new IdentityHashMap<>(2);
    firstExclusive = new IdentityHashMap<>(2);
    size = 0;
  }

  private CallChain(CallChain prefix, FencedCall last) {
    calls = prefix.calls;
    first = prefix.first;
    firstExclusive = prefix.firstExclusive;
    size = prefix.size + 1;
    calls.add(last);
    first.putIfAbsent(last.lease, prefix.size);
    if (last.exclusive) {
      firstExclusive.putIfAbsent(last.lease, prefix.size);
    }
  }

  /** Returns this chain followed by the call. */
  CallChain append(FencedCall call) {
    CallChain prefix = this;
    if (calls.size() > size) {
      // Another chain has already appended to the shared list, so copy this chain's calls first.
      prefix = new CallChain();
      for (FencedCall earlier : this) {
        prefix = new CallChain(prefix, earlier);
      }
    }
    return new CallChain(prefix, call);
  }

  /** Whether the call is in this chain. If so, the call's own chain is a prefix of this one. */
  @SuppressWarnings("ReferenceEquality") // Compares identities.
  public boolean includes(FencedCall call) {
    int index = call.callChain.size - 1;
    return index < size && calls.get(index) == call;
  }

  /**
   * Returns the first call that runs under this lease, or null. If {@code exclusive} is set, calls
   * that hold only a read lock are skipped.
   */
  public @Nullable FencedCall find(Lease lease, boolean exclusive) {
    Integer index = (exclusive ? firstExclusive : first).get(lease);
    return index != null && index < size ? calls.get(index) : null;
  }

  @Override
  public FencedCall get(int index) {
    return calls.get(Objects.checkIndex(index, size));
  }

  @Override
  public int size() {
    return size;
  }
}
