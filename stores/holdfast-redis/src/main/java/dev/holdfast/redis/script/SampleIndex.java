package dev.holdfast.redis.script;

import dev.holdfast.redis.layout.ShardKeys;
import dev.holdfast.spi.ResourceId;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/** Calls {@code sample-index-2.lua}. */
public final class SampleIndex {

  private SampleIndex() {}

  /** Returns some of the resources that are due for a sweep. */
  public static CompletionStage<List<ResourceId>> call(ScriptRunner runner, ShardKeys keys) {
    return sample(runner, keys);
  }

  /** Like {@link #call}, but includes resources that were used a moment ago. */
  public static CompletionStage<List<ResourceId>> callIncludingRecent(
      ScriptRunner runner, ShardKeys keys) {
    return sample(runner, keys, "0");
  }

  private static CompletionStage<List<ResourceId>> sample(
      ScriptRunner runner, ShardKeys keys, String... arguments) {
    return runner
        .list(Script.SAMPLE_INDEX, keys.forClosing(), arguments)
        .thenApply(due -> due.stream().map(keys::resourceOf).flatMap(Optional::stream).toList());
  }
}
