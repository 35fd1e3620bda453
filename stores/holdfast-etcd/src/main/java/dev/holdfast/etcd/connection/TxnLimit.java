package dev.holdfast.etcd.connection;

import dev.holdfast.etcd.wire.Op;
import dev.holdfast.etcd.wire.OpResult;
import dev.holdfast.etcd.wire.Rpc;
import dev.holdfast.etcd.wire.Rpcs;
import dev.holdfast.etcd.wire.TxnResult;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.IntFunction;

/**
 * Sizes transactions to the server's {@code --max-txn-ops}. etcd does not publish that limit, so
 * this starts at the default and halves it on each refusal. Thread-safe.
 */
public final class TxnLimit {

  private static final Logger LOGGER = System.getLogger(TxnLimit.class.getName());

  private static final int DEFAULT = 128;
  private static final int MIN = 2;

  private final String hosts;
  private final AtomicInteger limit = new AtomicInteger(DEFAULT);

  TxnLimit(String hosts) {
    this.hosts = hosts;
  }

  /**
   * Runs an idempotent operation with the current limit, and retries with half the limit if etcd
   * rejects the transaction as too large.
   */
  public <T> CompletableFuture<T> runWithinLimit(IntFunction<CompletableFuture<T>> operation) {
    int tried = limit.get();
    return operation
        .apply(tried)
        .exceptionallyCompose(
            failure -> {
              if (tried == MIN || !CallFailedException.isTooManyOps(failure)) {
                return CompletableFuture.failedFuture(failure);
              }
              if (limit.compareAndSet(tried, tried / 2) && tried == DEFAULT) {
                LOGGER.log(
                    Level.WARNING,
                    "etcd at {0} has --max-txn-ops below {1}; large transactions are split",
                    hosts,
                    DEFAULT);
              }
              return runWithinLimit(operation);
            });
  }

  /** The results of independent reads, in order. They may come from different revisions. */
  public CompletableFuture<List<OpResult>> read(
      List<Op> reads, Function<Rpc<TxnResult>, CompletableFuture<TxnResult>> send) {
    return runWithinLimit(
        batchSize -> {
          List<CompletableFuture<TxnResult>> batches = new ArrayList<>();
          for (int from = 0; from < reads.size(); from += batchSize) {
            batches.add(
                send.apply(
                    Rpcs.read(reads.subList(from, Math.min(from + batchSize, reads.size())))));
          }
          return CompletableFuture.allOf(batches.toArray(CompletableFuture[]::new))
              .thenApply(
                  done ->
                      batches.stream().flatMap(batch -> batch.join().results().stream()).toList());
        });
  }
}
