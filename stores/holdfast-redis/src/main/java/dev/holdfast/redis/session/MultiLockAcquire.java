package dev.holdfast.redis.session;

import dev.holdfast.redis.script.LockScripts;
import dev.holdfast.spi.Grant;
import dev.holdfast.spi.Request;
import dev.holdfast.spi.RequestAnswer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Acquires several locks, usually in one round trip. One Lua script handles the common cases: a
 * lock that is free, or held by a live session. The script stops at a lock in any other state, such
 * as one with a dead holder; that lock is requested individually, and the script is then rerun for
 * the rest.
 */
final class MultiLockAcquire {

  private final ShardContext shard;
  private final RedisSession session;

  MultiLockAcquire(ShardContext shard, RedisSession session) {
    this.shard = shard;
    this.session = session;
  }

  CompletionStage<List<RequestAnswer>> acquire(List<Request> requests, boolean allOrNone) {
    return new Acquisition(requests, allOrNone).acquireRemaining();
  }

  /** The progress of one {@code acquire} call. Its script calls run sequentially. */
  private final class Acquisition {

    private final List<Request> requests;
    private final boolean allOrNone;
    // results is parallel to requests. pendingIndexes lists the requests that have no result yet,
    // in order.
    private final List<RequestAnswer> results;
    private final List<Integer> pendingIndexes = new ArrayList<>();

    Acquisition(List<Request> requests, boolean allOrNone) {
      this.requests = requests;
      this.allOrNone = allOrNone;
      this.results =
          new ArrayList<>(Collections.nCopies(requests.size(), new RequestAnswer.Refused()));
      for (int i = 0; i < requests.size(); i++) {
        pendingIndexes.add(i);
      }
    }

    CompletionStage<List<RequestAnswer>> acquireRemaining() {
      if (pendingIndexes.isEmpty()) {
        return firstResults(requests.size());
      }
      List<Request> pending = pendingIndexes.stream().map(requests::get).toList();
      String name = pending.get(0).resource().name();
      List<RequestAnswer> sessionGone = List.of(new RequestAnswer.Gone());
      return session.call(
          name,
          sessionGone,
          state ->
              LockScripts.requestMany(
                      state.connection(), shard.keys, state.identity(), pending, allOrNone)
                  .thenCompose(result ->
                      session.unwrapResult(
                          state,
                          name,
                          CompletableFuture.completedFuture(sessionGone),
                          result.map(this::onReply))));
    }

    private CompletionStage<List<RequestAnswer>> onReply(LockScripts.MultiGrant reply) {
      if (reply.failedIndex() < 0) {
        recordGrants(reply.sequences());
        return firstResults(requests.size());
      }
      int index = pendingIndexes.get(reply.failedIndex());
      recordGrants(reply.sequences());
      return reply.heldByOther() ? stopAt(index) : acquireIndividually(index);
    }

    private void recordGrants(List<Long> sequences) {
      for (long sequence : sequences) {
        shard.observeSequence(sequence);
        results.set(
            pendingIndexes.removeFirst(),
            new RequestAnswer.Granted(new Grant(sequence, /* othersWait= */ false)));
      }
    }

    private CompletionStage<List<RequestAnswer>> acquireIndividually(int index) {
      return session
          .request(requests.get(index))
          .thenCompose(reply -> {
            if (!(reply instanceof RequestAnswer.Granted)) {
              return stopAt(index);
            }
            results.set(index, reply);
            pendingIndexes.remove(Integer.valueOf(index));
            return acquireRemaining();
          });
    }

    /**
     * Stops at a request that was not granted. With {@code allOrNone}, releases the locks acquired
     * so far.
     */
    private CompletionStage<List<RequestAnswer>> stopAt(int index) {
      CompletionStage<Boolean> released = CompletableFuture.completedFuture(true);
      for (int i = 0; allOrNone && i < requests.size(); i++) {
        if (results.get(i) instanceof RequestAnswer.Granted) {
          Request granted = requests.get(i);
          results.set(i, new RequestAnswer.Refused());
          released =
              session
                  .release(granted.resource(), granted.id())
                  .thenCombine(released, (reply, before) -> before);
        }
      }
      return released.thenCompose(all -> firstResults(index + 1));
    }

    private CompletionStage<List<RequestAnswer>> firstResults(int count) {
      return CompletableFuture.completedFuture(List.copyOf(results.subList(0, count)));
    }
  }
}
