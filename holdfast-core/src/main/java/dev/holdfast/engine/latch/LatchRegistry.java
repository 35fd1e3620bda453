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
 * The active latch operations of one client: a {@link LatchWatch} for the local waiters of each
 * latch, and a {@link LatchCommand} for each update in progress. A latch that is not in use has no
 * entry. Thread-safe.
 */
public final class LatchRegistry {

  private final SessionServices client;
  private final Backlog commandBacklog;
  private final ConcurrentHashMap<ResourceId, LatchWatch> watches = new ConcurrentHashMap<>();
  private final Set<LatchCommand> commands = ConcurrentHashMap.newKeySet();

  /**
   * Creates the registry. Commands have a separate backlog, so that waiters cannot fill it and
   * block the countdown that would release them.
   */
  public LatchRegistry(SessionServices client, Backlog commandBacklog) {
    this.client = client;
    this.commandBacklog = commandBacklog;
  }

  public LatchCommand startCommand(ResourceId latch, LatchOperation operation) {
    LatchCommand command = new LatchCommand(client, latch, operation);
    if (!commandBacklog.tryAdd()) {
      command.outcome().completeExceptionally(commandBacklog.fullFailure(latch.name()));
      return command;
    }
    commands.add(command);
    var _ =
        command
            .done()
            .thenRun(() -> {
              commands.remove(command);
              commandBacklog.remove();
            });
    command.start();
    return command;
  }

  LatchWatch addWaiter(ResourceId latch, LatchAwaiter awaiter) {
    while (true) {
      LatchWatch watch =
          watches.computeIfAbsent(latch, id -> new LatchWatch(client, id, this::onRetired));
      if (watch.addWaiter(awaiter)) {
        return watch;
      }
      // The watch lost its last waiter and accepts no more, but may not have been removed from the
      // map yet.
      watches.remove(latch, watch);
    }
  }

  private void onRetired(LatchWatch watch) {
    watches.remove(watch.latch(), watch);
  }

  /**
   * Fails all waiters, because the client is closing.
   *
   * @return the calls still in flight; each completes when the store has responded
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
