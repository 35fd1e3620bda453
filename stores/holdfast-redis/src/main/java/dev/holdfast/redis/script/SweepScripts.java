package dev.holdfast.redis.script;

import dev.holdfast.redis.layout.ShardKeys;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/**
 * Calls the scripts of the sweep, the background cleanup that finds and removes the keys of dead
 * sessions. They need no session.
 */
public final class SweepScripts {

  private SweepScripts() {}

  /** The result of sweeping one lock, semaphore or latch. */
  public enum SweepReply {
    /** Nothing is left to sweep. */
    REMOVED,
    /** The resource is still in use. */
    KEPT,
    /** The call reached its work limit, and dead requests may remain. */
    MORE
  }

  /**
   * Returns a sample of the resources that are due for a sweep.
   *
   * @param includeRecent whether resources that were used a moment ago count as due
   */
  public static CompletionStage<List<ResourceId>> sampleDueResources(
      ScriptRunner runner, ShardKeys keys, boolean includeRecent) {
    String[] minimumAge = includeRecent ? new String[] {"0"} : new String[0];
    return runner
        .runForList(Script.SAMPLE_SWEEP_CANDIDATES, keys.sessionsAndDescriptions(), minimumAge)
        .thenApply(due -> due.stream().map(keys::resourceOf).flatMap(Optional::stream).toList());
  }

  /** Removes the dead requests of a resource, and its keys if it is no longer in use. */
  public static CompletionStage<SweepReply> sweep(
      ScriptRunner runner, ShardKeys keys, ResourceId resource) {
    var parser = ScriptReply.enumParser(SweepReply.class);
    return resource.kind() == ResourceKind.LATCH
        ? ScriptReply.run(runner, Script.SWEEP_LATCH, parser, keys.latch(resource).forUpdate())
        : ScriptReply.run(runner, Script.SWEEP_LOCK, parser, keys.lock(resource).forRequests());
  }
}
