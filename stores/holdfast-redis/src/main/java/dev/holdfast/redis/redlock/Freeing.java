package dev.holdfast.redis.redlock;

import dev.holdfast.HoldfastException;
import dev.holdfast.redis.script.FreePlain;
import dev.holdfast.spi.ReleaseAnswer;
import dev.holdfast.spi.Serial;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Frees a value on every node that may have it. It is confirmed when a quorum surely has it no
 * more, so that whoever is told of it finds the lock free. Where fewer can answer, it is enough
 * that the others are too few to be in anybody's way; they are left to {@link Node}.
 *
 * <p>Confined to the serial of its claim.
 */
final class Freeing {

  private final RedlockParts parts;
  private final Serial serial;
  private final String lockName;
  private final IntPredicate unverified;
  private final CompletableFuture<ReleaseAnswer> done = new CompletableFuture<>();
  private final List<HoldfastException> failures = new ArrayList<>();
  private int asked;
  private int freed;
  private int others;
  private int missing;
  private final BitSet pending = new BitSet();
  private NodeTime.Wait limit;

  Freeing(RedlockParts parts, Serial serial, String lockName, IntPredicate unverified) {
    this.parts = parts;
    this.serial = serial;
    this.limit = parts.nodeTime().begin(serial, this::overdue);
    this.lockName = lockName;
    this.unverified = unverified;
  }

  /** Begins; completes when it is confirmed, or exceptionally when it can't be in time. */
  CompletableFuture<ReleaseAnswer> begin(
      BitSet nodes, Function<Node, CompletionStage<FreePlain.Answer>> free) {
    for (Node node : parts.nodes()) {
      if (nodes.get(node.index())) {
        asked++;
        pending.set(node.index());
        free.apply(node)
            .whenComplete((answer, failure) -> serial.run(() -> answered(node, answer, failure)));
      }
    }
    decide(false);
    return done;
  }

  private void answered(Node node, FreePlain.@Nullable Answer answer, @Nullable Throwable failure) {
    pending.clear(node.index());
    if (answer == FreePlain.Answer.FREED && !unverified.test(node.index())) {
      freed++;
    } else if (answer == FreePlain.Answer.OTHER) {
      others++;
    } else if (answer != null) {
      missing++;
    } else if (failure != null) {
      failures.add(parts.failed(node, failure, lockName));
    }
    decide(false);
  }

  private int surelyFree() {
    return freed + others + missing;
  }

  private void decide(boolean overdue) {
    int nodes = parts.nodes().size();
    boolean all = overdue || surelyFree() + failures.size() == asked;
    if (surelyFree() >= parts.quorum() || (all && nodes - asked + surelyFree() >= parts.quorum())) {
      // Had it not been on a quorum, somebody else could have got one.
      boolean lost = asked - others - missing < parts.quorum();
      if (!lost && freed < parts.quorum() && !all) {
        // The remaining replies decide whether the lease was lost.
        return;
      }
      limit.end();
      done.complete(
          lost
              ? new ReleaseAnswer(ReleaseAnswer.Outcome.NOT_HOLDING, others > 0)
              : new ReleaseAnswer(ReleaseAnswer.Outcome.RELEASED, false));
    } else if (all || nodes - failures.size() < parts.quorum()) {
      limit.end();
      done.completeExceptionally(parts.noQuorum(surelyFree(), failures, lockName));
    }
  }

  private void overdue() {
    if (done.isDone()) {
      return;
    }
    int missingReplies = parts.quorum() - (parts.nodes().size() - asked + surelyFree());
    if (missingReplies > 0 && parts.responsive(pending.stream()) >= missingReplies) {
      // The engine would repeat a failed release, which only lengthens the nodes' backlog.
      limit = parts.nodeTime().begin(serial, this::overdue);
      return;
    }
    failures.add(parts.reason("Some nodes did not answer in time"));
    decide(true);
  }
}
