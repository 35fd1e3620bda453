package dev.holdfast.engine.queue;

import dev.holdfast.engine.flow.Priority;
import dev.holdfast.engine.session.ClientSession;
import dev.holdfast.store.support.BatchExtender;
import dev.holdfast.store.support.BatchExtender.Extension;
import dev.holdfast.store.support.CallBurst;
import dev.holdfast.store.support.CallLimiter;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * Sends the extensions of one round of the {@link ExtensionTimer}. For a {@link BatchExtender}, a
 * batch is a single call with one slot in the call queue, so it costs little for each lease. An
 * extension that its batch has not confirmed is repeated alone, with its own retries and result.
 *
 * <p>Confined to the timer thread. Responses are handled on store threads.
 */
final class ExtensionBatches {

  /**
   * For each session. This bounds the work ahead of a renewal. It also gives the later batches
   * later deadlines, which splits a round that is too large for the store to serve at once.
   */
  private static final int IN_FLIGHT_MAX = 8;

  private final Map<ClientSession, CallLimiter> limiters = new HashMap<>();
  private final Map<ClientSession, Batch> unsent = new LinkedHashMap<>();
  // One instance, so that a burst runs it once.
  private final Runnable flush = this::flush;

  /** Sends an extension by the end of this thread's {@link CallBurst}. Needs no mutex. */
  void add(LeaseKeeper keeper) {
    ClientSession session = keeper.lease().request().session();
    if (!(session.store() instanceof BatchExtender store)) {
      keeper.extendAlone();
      return;
    }
    Batch batch = unsent.get(session);
    if (batch == null) {
      batch = new Batch(session, store);
      unsent.put(session, batch);
    }
    batch.keepers.add(keeper);
    if (batch.keepers.size() == BatchExtender.BATCH_MAX) {
      unsent.remove(session);
      submit(batch);
    } else {
      CallBurst.flush(flush);
    }
  }

  private void flush() {
    unsent.values().forEach(this::submit);
    unsent.clear();
  }

  private void submit(Batch batch) {
    if (batch.keepers.size() == 1) {
      batch.keepers.getFirst().extendAlone();
    } else {
      limiters
          .computeIfAbsent(batch.session, _ -> new CallLimiter(IN_FLIGHT_MAX))
          .submit(batch, batch::call);
    }
  }

  /** Passes from the timer to the thread that sends it, and then to that of the response. */
  private static final class Batch {
    private final ClientSession session;
    private final BatchExtender store;
    private final List<LeaseKeeper> keepers = new ArrayList<>();
    private long sentNanos;
    private int serverChanges;

    Batch(ClientSession session, BatchExtender store) {
      this.session = session;
      this.store = store;
    }

    /** Never completes exceptionally. */
    CompletionStage<Boolean> call() {
      return session
          .calls()
          .submit(Priority.LEASE, this::send)
          .handle((stored, _) -> {
            onResponse(stored);
            return true;
          });
    }

    private CompletionStage<BitSet> send() {
      sentNanos = keepers.getFirst().lease().queue().client().nanos();
      serverChanges = session.serverChanges();
      // A lease may have ended while the batch was queued. Its keeper then has no more work.
      keepers.removeIf(keeper -> !keeper.lease().isOpen());
      List<Extension> extensions = new ArrayList<>(keepers.size());
      keepers.forEach(keeper -> extensions.add(keeper.extensionFor(store)));
      return extensions.isEmpty()
          ? CompletableFuture.completedFuture(new BitSet())
          : store.extendLeaseTimes(extensions);
    }

    /** The argument is null after a failure. */
    private void onResponse(@Nullable BitSet stored) {
      CallBurst.run(() -> {
        for (int i = 0; i < keepers.size(); i++) {
          if (stored != null && stored.get(i)) {
            keepers.get(i).onStoredInBatch(sentNanos, serverChanges);
          } else {
            keepers.get(i).extendAlone();
          }
        }
      });
    }
  }
}
