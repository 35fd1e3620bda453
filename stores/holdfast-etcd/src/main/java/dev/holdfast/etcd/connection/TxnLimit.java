package dev.holdfast.etcd.connection;

import dev.holdfast.etcd.wire.Op;
import dev.holdfast.etcd.wire.OpResult;
import dev.holdfast.etcd.wire.Rpc;
import dev.holdfast.etcd.wire.Rpcs;
import dev.holdfast.etcd.wire.TxnResult;
import dev.holdfast.store.support.Futures;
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

  private static final int ETCD_DEFAULT_LIMIT = 128;
  private static final int MIN_LIMIT = 2;

  private final String hosts;
  private final AtomicInteger limit = new AtomicInteger(ETCD_DEFAULT_LIMIT);

  TxnLimit(String hosts) {
    this.hosts = hosts;
  }

  /**
   * Runs an idempotent operation with the current limit, and retries with half the limit if etcd
   * rejects the transaction as too large.
   */
  public <T> CompletableFuture<T> runWithinLimit(IntFunction<CompletableFuture<T>> operation) {
    int attemptedLimit = limit.get();
    return operation
        .apply(attemptedLimit)
        .exceptionallyCompose(failure -> {
          if (attemptedLimit == MIN_LIMIT || !CallFailedException.isTooManyOps(failure)) {
            return CompletableFuture.failedFuture(failure);
          }
          if (limit.compareAndSet(attemptedLimit, attemptedLimit / 2)
              && attemptedLimit == ETCD_DEFAULT_LIMIT) {
            LOGGER.log(
                Level.WARNING,
                "etcd at {0} has --max-txn-ops below {1}; large transactions are split",
                hosts,
                ETCD_DEFAULT_LIMIT);
          }
          return runWithinLimit(operation);
        });
  }

  /**
   * Runs independent reads in as many transactions as the limit requires. The results are in order,
   * but may come from different revisions.
   */
  public CompletableFuture<List<OpResult>> read(
      List<Op> reads, Function<Rpc<TxnResult>, CompletableFuture<TxnResult>> send) {
    return runWithinLimit(batchSize -> {
      List<CompletableFuture<TxnResult>> batches = new ArrayList<>();
      for (int from = 0; from < reads.size(); from += batchSize) {
        batches.add(
            send.apply(Rpcs.read(reads.subList(from, Math.min(from + batchSize, reads.size())))));
      }
      return CompletableFuture.allOf(batches.toArray(CompletableFuture[]::new))
          .thenApply(done ->
              batches.stream()
                  .flatMap(batch -> Futures.resultOf(batch).results().stream())
                  .toList());
    });
  }
}
