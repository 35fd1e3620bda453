package dev.holdfast.engine.partition;

import dev.holdfast.HoldfastException;
import dev.holdfast.engine.lease.LeaseHandle;
import dev.holdfast.store.codec.MemberNote;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** One of this member's entries in the member lock: a reader with a note. Confined to the loop. */
final class MemberEntry {

  private static final int READER_UNITS = 1;
  private static final long WAIT_NANOS = TimeUnit.SECONDS.toNanos(5);

  private final MemberContext context;
  private final LockRequest request;
  private @Nullable LeaseHandle lease;

  MemberEntry(MemberContext context, MemberNote.Kind kind) {
    this.context = context;
    this.request =
        new LockRequest(
            context,
            MemberNote.memberLock(context.group()),
            READER_UNITS,
            context.note().as(kind).text(),
            WAIT_NANOS,
            Thread.currentThread());
  }

  void add(Consumer<LeaseHandle> onAdded, Consumer<@Nullable HoldfastException> onFailure) {
    request.start(
        granted -> {
          LeaseHandle handle = new LeaseHandle(context.client(), granted);
          lease = handle;
          onAdded.accept(handle);
        },
        onFailure);
  }

  boolean isRevoked() {
    return lease != null && MemberContext.isRevoked(lease);
  }

  /** Completes normally, on any thread, once the store has answered or is overdue. */
  CompletableFuture<?> remove() {
    return lease == null ? request.cancel() : lease.startAsyncClose().handle((done, lost) -> true);
  }
}
