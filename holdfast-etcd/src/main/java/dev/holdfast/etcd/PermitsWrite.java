package dev.holdfast.etcd;

import dev.holdfast.etcd.layout.Entry;
import dev.holdfast.etcd.layout.Line;
import dev.holdfast.etcd.layout.PermitsText;
import dev.holdfast.etcd.wire.Compare;
import dev.holdfast.etcd.wire.Op;
import dev.holdfast.etcd.wire.Rpcs;
import dev.holdfast.etcd.wire.TxnAnswer;
import dev.holdfast.spi.PermitsChange;
import dev.holdfast.spi.PermitsChange.Action;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * One attempt to write a semaphore's permits, and to remove the waiters that can no longer be
 * served.
 *
 * <p>A holder that leaves after the queue was read can promote a waiter, whose entry must then
 * stay. Range comparisons do not see deletions, so a reduction compares each holder. If they do not
 * fit into one transaction, it writes the number and reads the queue atomically, and then records
 * who held at that moment. In between, a promoted waiter may appear to wait, which is safe because
 * nobody overtakes it and {@link PermitsText#unsettled} protects its entry.
 */
final class PermitsWrite {

  enum Result {
    WRITTEN,
    /** Deleted, but the key remains: without it, every remaining entry would count as a holder. */
    TOMBSTONE,
    /** Nothing was written, because the queue or the session has changed. */
    CONFLICT
  }

  /** Waiters that one transaction removes, if the server allows as many. */
  private static final int BATCH = 100;

  private final Parts parts;
  private final PermitsChange change;
  private final long deadlineNanos;
  private final Look look;
  private final long revision;
  private final Line line;
  private final PermitsText before;
  private final List<Compare> unchanged;
  private final boolean deletes;

  /** Starts from the answer of {@link Look#readWithSession}. */
  PermitsWrite(
      Parts parts, EtcdSession session, PermitsChange change, TxnAnswer seen, long deadlineNanos) {
    this.parts = parts;
    this.change = change;
    this.deadlineNanos = deadlineNanos;
    this.look = new Look(parts, change.semaphore());
    this.revision = seen.revision();
    this.line = look.line(seen.steps(), 1);
    this.before = line.permits().orElse(new PermitsText(0, 0, List.of()));
    this.deletes = change.action() == Action.DELETE;
    this.unchanged =
        List.of(
            Compare.writtenAt(
                parts.keys.session(session.lease()), seen.steps().get(0).modRevision()),
            Compare.unchangedSince(look.range, revision),
            line.permits().isPresent()
                ? Compare.present(look.permitsKey())
                : Compare.absent(look.permitsKey()));
  }

  /** The number after the change. */
  int permits() {
    return switch (change.action()) {
      case SET -> change.permits();
      case ADD -> line.capacity() + change.permits();
      case DELETE -> 0;
    };
  }

  CompletableFuture<Result> run() {
    List<Compare> conditions = new ArrayList<>(unchanged);
    if (permits() < line.capacity() && !line.waiters().isEmpty()) {
      line.holders().forEach(holder -> conditions.add(exists(holder)));
    }
    return parts
        .calls()
        .txnLimit()
        .fit(limit -> conditions.size() <= limit ? inOneStep(conditions, limit) : inTwoSteps());
  }

  private CompletableFuture<Result> inOneStep(List<Compare> conditions, int limit) {
    List<Entry> refused = refused(line);
    int batch = batch(refused, limit);
    boolean removesKey = deletes && batch == line.waiters().size();
    List<Op> ops = new ArrayList<>();
    ops.add(removesKey ? Op.delete(look.permitsKey()) : put(after(line)));
    refused.subList(0, batch).forEach(waiter -> ops.add(Op.delete(waiter.key())));
    return commit(
        conditions,
        ops,
        deletes && !removesKey,
        answer -> remove(refused.subList(batch, refused.size()), answer.revision()));
  }

  private CompletableFuture<Result> inTwoSteps() {
    List<Op> ops = new ArrayList<>(look.whole());
    ops.add(put(after(line).unsettledUpTo(revision)));
    return commit(unchanged, ops, deletes, this::settle);
  }

  private CompletableFuture<Result> commit(
      List<Compare> conditions,
      List<Op> ops,
      boolean tombstone,
      Function<TxnAnswer, CompletableFuture<Void>> followUp) {
    return parts
        .calls()
        .once(Rpcs.txn(conditions, ops, List.of()), deadlineNanos)
        .thenCompose(
            answer ->
                answer.held()
                    ? followUp
                        .apply(answer)
                        .thenApply(done -> tombstone ? Result.TOMBSTONE : Result.WRITTEN)
                    : CompletableFuture.completedFuture(Result.CONFLICT));
  }

  /** If another change comes first, refused waiters remove themselves at their next check. */
  private CompletableFuture<Void> settle(TxnAnswer first) {
    Line exact = look.line(first.steps(), 0);
    return ifStillAt(first.revision(), List.of(put(after(exact))))
        .thenCompose(
            answer -> remove(answer.held() ? refused(exact) : List.of(), answer.revision()));
  }

  /** Each is compared separately: it may have left, and a newer request may have its key. */
  private CompletableFuture<Void> remove(List<Entry> waiters, long written) {
    if (waiters.isEmpty()) {
      return CompletableFuture.completedFuture(null);
    }
    return parts
        .calls()
        .txnLimit()
        .fit(
            limit -> {
              int batch = batch(waiters, limit);
              List<Op> deletions =
                  waiters.stream()
                      .limit(batch)
                      .map(waiter -> Op.onlyIf(exists(waiter), Op.delete(waiter.key())))
                      .toList();
              return ifStillAt(written, deletions)
                  .thenCompose(answer -> remove(waiters.subList(batch, waiters.size()), written));
            });
  }

  /** Applies operations unless the permits were changed again. */
  private CompletableFuture<TxnAnswer> ifStillAt(long written, List<Op> ops) {
    List<Compare> conditions = List.of(Compare.writtenAt(look.permitsKey(), written));
    return parts.calls().repeat(Rpcs.txn(conditions, ops, List.of()), deadlineNanos);
  }

  private List<Entry> refused(Line queue) {
    return queue.waiters().stream()
        .filter(
            waiter -> waiter.units() > permits() && waiter.createRevision() > before.unsettled())
        .toList();
  }

  private PermitsText after(Line queue) {
    List<Entry> holders = queue.holders();
    long holding = holders.isEmpty() ? 0 : holders.get(holders.size() - 1).createRevision();
    return deletes ? before.tombstone(holding) : before.changed(permits(), holding, change.id());
  }

  private Op put(PermitsText text) {
    return Op.put(look.permitsKey(), text.format());
  }

  /** Leaves room for the permits key, or for one level of nesting. */
  private static int batch(List<Entry> waiters, int limit) {
    return Math.min(waiters.size(), Math.min(BATCH, limit - 1));
  }

  private static Compare exists(Entry entry) {
    return Compare.createdAt(entry.key(), entry.createRevision());
  }
}
