package dev.holdfast.redis.redlock;

import dev.holdfast.redis.script.FreePlain;
import dev.holdfast.redis.script.TakePlain;
import dev.holdfast.spi.Serial;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionStage;

/**
 * Tracks the deletions that a claim has in flight, over all its rounds, so that "not acquired" is
 * reported only after partial grants are released.
 *
 * <p>Confined to the serial of its claim.
 */
final class Cleanup {

  private final RedlockParts parts;
  private final Serial serial;
  private final List<Runnable> waiting = new ArrayList<>();
  private int inFlight;

  Cleanup(RedlockParts parts, Serial serial) {
    this.parts = parts;
    this.serial = serial;
  }

  /** Deletes the key on a node if it has the value of a round. */
  CompletionStage<FreePlain.Answer> free(Node node, Round round, Node.Release release) {
    inFlight++;
    CompletionStage<FreePlain.Answer> freed = freeAfterRequest(node, round, release);
    freed.whenComplete((answer, failure) -> serial.run(this::answered));
    return freed;
  }

  /**
   * A deletion can overtake the request that it undoes: an unknown script is sent again, and Netty
   * writes a command from its own thread ahead of those that other threads have queued.
   */
  private CompletionStage<FreePlain.Answer> freeAfterRequest(
      Node node, Round round, Node.Release release) {
    String value = round.value();
    CompletionStage<TakePlain.Answer> request = round.inFlight(node);
    CompletionStage<FreePlain.Answer> first = node.free(release, value);
    if (request == null) {
      return first;
    }
    return request
        .handle((answer, failure) -> answer instanceof TakePlain.Answer.Held)
        .thenCombine(first, (refused, answer) -> refused || answer == FreePlain.Answer.FREED)
        .thenCompose(gone -> gone ? first : node.free(release, value));
  }

  private void answered() {
    if (--inFlight == 0) {
      runWaiting();
    }
  }

  /** Runs a task once no deletion is in flight, at the latest after {@code nodeTimeout}. */
  void whenDone(Runnable task) {
    if (inFlight == 0) {
      task.run();
      return;
    }
    NodeTime.Wait limit = parts.nodeTime().begin(serial, this::runWaiting);
    waiting.add(limit::end);
    waiting.add(task);
  }

  private void runWaiting() {
    List<Runnable> tasks = List.copyOf(waiting);
    waiting.clear();
    tasks.forEach(Runnable::run);
  }
}
