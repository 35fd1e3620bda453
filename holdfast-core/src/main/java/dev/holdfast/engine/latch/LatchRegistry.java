package dev.holdfast.engine.latch;

import dev.holdfast.engine.flow.Backlog;
import dev.holdfast.engine.session.SessionServices;
import dev.holdfast.spi.ResourceId;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The latches of one client: those that are awaited here, and what is being asked of any. A latch
 * that is not in use costs nothing. Thread-safe.
 */
public final class LatchRegistry {

  private final SessionServices client;
  private final Backlog commandBacklog;
  private final ConcurrentHashMap<ResourceId, LatchWatch> watches = new ConcurrentHashMap<>();
  private final Set<LatchCommand> commands = ConcurrentHashMap.newKeySet();

  /** Commands have a backlog of their own, so that waiters cannot crowd out their countdown. */
  public LatchRegistry(SessionServices client, Backlog commandBacklog) {
    this.client = client;
    this.commandBacklog = commandBacklog;
  }

  /** Begins to do something to a latch. */
  public LatchCommand startCommand(ResourceId latch, LatchOperation operation) {
    LatchCommand command = new LatchCommand(client, latch, operation);
    if (!commandBacklog.tryAdd()) {
      command.outcome().completeExceptionally(commandBacklog.fullFailure(latch.name()));
      return command;
    }
    commands.add(command);
    var unused =
        command
            .done()
            .thenRun(
                () -> {
                  commands.remove(command);
                  commandBacklog.remove();
                });
    command.start();
    return command;
  }

  /** Begins to await a latch. */
  LatchWatch addWaiter(ResourceId latch, LatchAwaiter awaiter) {
    while (true) {
      LatchWatch watch =
          watches.computeIfAbsent(latch, id -> new LatchWatch(client, id, this::onRetired));
      if (watch.addWaiter(awaiter)) {
        return watch;
      }
      // It retired in this moment; whoever retired it removes it, but need not have done so yet.
      watches.remove(latch, watch);
    }
  }

  private void onRetired(LatchWatch watch) {
    watches.remove(watch.latch(), watch);
  }

  /**
   * The client closes: nobody awaits anything here any more.
   *
   * @return what is still on its way; each completes when the store has answered
   */
  public List<CompletableFuture<Boolean>> close() {
    List<CompletableFuture<Boolean>> pending = new ArrayList<>();
    for (LatchWatch watch : watches.values()) {
      pending.add(watch.done());
      watch.close();
    }
    commands.forEach(command -> pending.add(command.done()));
    return pending;
  }
}
