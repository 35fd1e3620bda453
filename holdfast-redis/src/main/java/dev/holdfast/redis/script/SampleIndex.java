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
    return runner
        .list(Script.SAMPLE_INDEX, keys.forClosing())
        .thenApply(due -> due.stream().map(keys::resourceOf).flatMap(Optional::stream).toList());
  }
}
