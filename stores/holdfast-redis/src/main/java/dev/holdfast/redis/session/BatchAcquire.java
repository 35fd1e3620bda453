package dev.holdfast.redis.session;

import dev.holdfast.redis.layout.LeaseMillis;
import dev.holdfast.redis.layout.PartyText;
import dev.holdfast.redis.script.RequestLocks;
import dev.holdfast.redis.script.RequestLocks.Answer;
import dev.holdfast.redis.script.RequestLocks.Goal;
import dev.holdfast.redis.script.RequestLocks.Part;
import dev.holdfast.spi.Grant;
import dev.holdfast.spi.Request;
import dev.holdfast.spi.RequestAnswer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Acquires several locks in one round trip. One script handles locks that are free or have a live
 * holder. It stops at a lock in any other state; that lock is requested individually, and the
 * script continues with the rest.
 */
final class BatchAcquire {

  private final ShardContext shard;
  private final RedisSession session;

  BatchAcquire(ShardContext shard, RedisSession session) {
    this.shard = shard;
    this.session = session;
  }

  CompletionStage<List<RequestAnswer>> acquire(List<Request> requests, boolean allOrNone) {
    return new Batch(requests, allOrNone ? Goal.ALL : Goal.SOME).acquireRemaining();
  }

  /** The progress of one call. Its steps run sequentially. */
  private final class Batch {

    private final List<Request> requests;
    private final Goal goal;
    // Parallel to requests. The pending indexes are those without an answer, in order.
    private final List<RequestAnswer> answers;
    private final List<Integer> pendingIndexes = new ArrayList<>();

    Batch(List<Request> requests, Goal goal) {
      this.requests = requests;
      this.goal = goal;
      this.answers =
          new ArrayList<>(Collections.nCopies(requests.size(), new RequestAnswer.Refused()));
      for (int i = 0; i < requests.size(); i++) {
        pendingIndexes.add(i);
      }
    }

    CompletionStage<List<RequestAnswer>> acquireRemaining() {
      if (pendingIndexes.isEmpty()) {
        return firstAnswers(requests.size());
      }
      List<Part> entries =
          pendingIndexes.stream().map(index -> toEntry(requests.get(index))).toList();
      String name = requests.get(pendingIndexes.get(0)).resource().name();
      return session.call(
          name,
          List.of(new RequestAnswer.Gone()),
          state ->
              RequestLocks.call(
                      state.connection(), shard.keys.sessions(), state.caller(), goal, entries)
                  .thenCompose(reply -> onReply(state, name, reply)));
    }

    private Part toEntry(Request request) {
      return new Part(
          shard.keys.lock(request.resource()).record(),
          request.id().value(),
          request.leaseTime().map(LeaseMillis::of).orElse(0L),
          PartyText.ofRequest(request.thread(), request.note()));
    }

    private CompletionStage<List<RequestAnswer>> onReply(
        SessionState state, String name, Answer reply) {
      if (reply instanceof Answer.All all) {
        recordGrants(all.sequences());
        return firstAnswers(requests.size());
      }
      if (reply instanceof Answer.Stopped stopped) {
        int index = pendingIndexes.get(stopped.place());
        recordGrants(stopped.sequences());
        return stopped.held() ? stopAt(index) : acquireIndividually(index);
      }
      return switch ((Answer.Plain) reply) {
        case GONE -> {
          session.markGone(state);
          yield CompletableFuture.completedFuture(List.of(new RequestAnswer.Gone()));
        }
        case EXHAUSTED -> throw shard.errors.sequenceExhausted(name);
        case STALE -> throw session.staleConnectionError(name);
      };
    }

    private void recordGrants(List<Long> sequences) {
      for (long sequence : sequences) {
        shard.observeSequence(sequence);
        answers.set(
            pendingIndexes.remove(0), new RequestAnswer.Granted(new Grant(sequence, false)));
      }
    }

    private CompletionStage<List<RequestAnswer>> acquireIndividually(int index) {
      return session
          .request(requests.get(index))
          .thenCompose(
              reply -> {
                if (!(reply instanceof RequestAnswer.Granted)) {
                  return stopAt(index);
                }
                answers.set(index, reply);
                pendingIndexes.remove(Integer.valueOf(index));
                return acquireRemaining();
              });
    }

    /** Stops at a request that was not granted. An all-or-none batch releases its grants. */
    private CompletionStage<List<RequestAnswer>> stopAt(int index) {
      CompletionStage<Boolean> released = CompletableFuture.completedFuture(true);
      for (int i = 0; goal == Goal.ALL && i < requests.size(); i++) {
        if (answers.get(i) instanceof RequestAnswer.Granted) {
          Request granted = requests.get(i);
          answers.set(i, new RequestAnswer.Refused());
          released =
              session
                  .release(granted.resource(), granted.id())
                  .thenCombine(released, (reply, before) -> before);
        }
      }
      return released.thenCompose(all -> firstAnswers(index + 1));
    }

    private CompletionStage<List<RequestAnswer>> firstAnswers(int count) {
      return CompletableFuture.completedFuture(List.copyOf(answers.subList(0, count)));
    }
  }
}
