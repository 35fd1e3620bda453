package dev.holdfast.redis.script;

import dev.holdfast.redis.layout.LeaseMillis;
import dev.holdfast.redis.layout.LockKeys;
import dev.holdfast.redis.layout.ShardKeys;
import dev.holdfast.spi.RequestId;
import dev.holdfast.store.support.BatchExtender;
import dev.holdfast.store.support.BatchExtender.Extension;
import java.time.Duration;
import java.util.BitSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletionStage;

/** One call of {@code batch-extensions-1.lua} for a {@link BatchExtender}. */
public record ExtensionBatch(List<Extension> extensions) {

  /** A request with the names of its keys, which all of its extensions share. */
  public record Holder(RequestId id, String record, String waiters, String holders)
      implements BatchExtender.Holder {

    public static Holder of(LockKeys keys, RequestId id) {
      return new Holder(id, keys.record(), keys.waiters(), keys.holders());
    }
  }

  /** Whether it extends any of these requests. */
  public boolean includesAny(Set<RequestId> ids) {
    return extensions.stream().anyMatch(it -> ids.contains(((Holder) it.holder()).id()));
  }

  /** Returns the indexes of the extensions that the server has stored. */
  public CompletionStage<BitSet> call(
      ScriptRunner runner, ShardKeys shard, SessionIdentity caller) {
    String[] keys = new String[1 + 3 * extensions.size()];
    String[] arguments = new String[2 + 2 * extensions.size()];
    keys[0] = shard.sessions();
    arguments[0] = caller.session();
    arguments[1] = caller.epoch();
    for (int i = 0; i < extensions.size(); i++) {
      Holder holder = (Holder) extensions.get(i).holder();
      long leaseNanos = extensions.get(i).leaseNanos();
      keys[3 * i + 1] = holder.record();
      keys[3 * i + 2] = holder.waiters();
      keys[3 * i + 3] = holder.holders();
      arguments[2 * i + 2] = holder.id().value();
      arguments[2 * i + 3] =
          i > 0 && leaseNanos == extensions.get(i - 1).leaseNanos()
              ? arguments[2 * i + 1]
              : Long.toString(LeaseMillis.of(Duration.ofNanos(leaseNanos)));
    }
    return runner.run(Script.BATCH_EXTENSIONS, keys, arguments).thenApply(ExtensionBatch::stored);
  }

  private static BitSet stored(String letters) {
    BitSet stored = new BitSet(letters.length());
    for (int i = 0; i < letters.length(); i++) {
      stored.set(i, letters.charAt(i) == 's');
    }
    return stored;
  }
}
