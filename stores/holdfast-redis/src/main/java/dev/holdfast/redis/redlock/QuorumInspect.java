package dev.holdfast.redis.redlock;

import dev.holdfast.LockView;
import dev.holdfast.redis.script.PlainLockScripts;
import dev.holdfast.spi.Request;
import dev.holdfast.spi.Serial;
import dev.holdfast.spi.Token;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.ToLongFunction;

/**
 * Finds the holder of a lock: the value that is stored on a quorum of the nodes. Confined to its
 * own serial executor.
 */
final class QuorumInspect extends QuorumCall {

  /**
   * A held lock.
   *
   * @param value the value that the holder's lease stored in the lock's key
   * @param sequence the counter value from which the lease's fencing token is derived
   * @param hasMinimumHold whether the lock stays held for a set time even after its lease ends
   * @param leaseEnded whether only that minimum hold remains
   */
  record HeldLock(
      LockView.Holder holder,
      String value,
      long sequence,
      boolean hasMinimumHold,
      boolean leaseEnded) {}

  private final String key;
  private final CompletableFuture<Optional<HeldLock>> done = new CompletableFuture<>();
  private final Map<String, List<PlainLockScripts.Holder>> holders = new HashMap<>();
  private int replies;
  private boolean timedOut;

  QuorumInspect(RedlockContext redlock, String lockName) {
    super(redlock, new Serial(), lockName);
    this.key = redlock.key(lockName);
  }

  CompletableFuture<Optional<HeldLock>> start() {
    serial.run(() -> {
      fanOut(this::send);
      decide();
    });
    return done;
  }

  CompletableFuture<LockView> view() {
    return start()
        .thenApply(found ->
            new LockView(lockName, found.map(HeldLock::holder).stream().toList(), List.of()));
  }

  private void send(RedlockNode node) {
    expectReply(
        node,
        node.track(
            PlainLockScripts.inspect(
                node.connectionWithCapacity(),
                key,
                redlock.counterKey(key),
                redlock.minimumHoldKey(key))),
        (found, failure) -> {
          if (failure == null) {
            onReply(Objects.requireNonNull(found));
          } else {
            addFailure(node, failure);
          }
        });
  }

  private void onReply(Optional<PlainLockScripts.Holder> found) {
    replies++;
    found.ifPresent(holder ->
        holders.computeIfAbsent(holder.leaseValue(), value -> new ArrayList<>()).add(holder));
  }

  /**
   * After the timeout, a quorum of replies suffices. With fewer replies the inspection keeps
   * waiting, which is harmless because it delays no acquisition.
   */
  @Override
  void onTimeout() {
    timedOut = true;
    decide();
  }

  @Override
  void decide() {
    Optional<List<PlainLockScripts.Holder>> majority =
        holders.values().stream().filter(matching -> matching.size() >= redlock.quorum()).findAny();
    boolean quorumAgrees = majority.filter(this::isUnanimous).isPresent();
    boolean quorumRepliedByTimeout = timedOut && replies >= redlock.quorum();
    if (!pending.isEmpty() && !quorumAgrees && !quorumRepliedByTimeout) {
      return;
    }
    markFinished();
    if (replies < redlock.quorum()) {
      done.completeExceptionally(noQuorum(replies));
    } else {
      done.complete(majority.map(this::describe));
    }
  }

  /**
   * Whether these nodes agree on the lease's state. They do not while a minimum hold or a release
   * has reached only some of them.
   */
  private boolean isUnanimous(List<PlainLockScripts.Holder> matching) {
    PlainLockScripts.Holder first = matching.get(0);
    return matching.stream()
        .allMatch(entry ->
            entry.value().equals(first.value()) && entry.leaseEnded() == first.leaseEnded());
  }

  private HeldLock describe(List<PlainLockScripts.Holder> matching) {
    String value = matching.get(0).leaseValue();
    Duration minimumHoldRemaining =
        remainingOnQuorum(matching, PlainLockScripts.Holder::minimumHoldMillis);
    // A minimum hold stores the lease's own sequence, so prefer nodes that have one; the other
    // nodes' counters may be higher.
    long sequence =
        matching.stream()
            .filter(entry -> minimumHoldRemaining.isZero() || entry.minimumHoldMillis() > 0)
            .mapToLong(PlainLockScripts.Holder::sequence)
            .max()
            .orElse(0);
    // A node without the key proves nothing: it may have lost the key of a live lease.
    long endedNodes = matching.stream().filter(PlainLockScripts.Holder::leaseEnded).count();
    boolean ended = redlock.nodes().size() - endedNodes < redlock.quorum();
    Duration remaining =
        remainingOnQuorum(
            matching,
            entry -> entry.millisLeft() < 0 ? Long.MAX_VALUE / 1_000_000 : entry.millisLeft());
    LockView.Holder holder = holder(value, sequence, remaining);
    if (!minimumHoldRemaining.isZero()) {
      holder =
          holder.withMinimumHold(
              Instant.ofEpochMilli(redlock.context().time().wallMillis()),
              minimumHoldRemaining,
              ended);
    }
    return new HeldLock(holder, value, sequence, !minimumHoldRemaining.isZero(), ended);
  }

  /** Returns the longest remaining time that at least a quorum of the nodes reports. */
  private Duration remainingOnQuorum(
      List<PlainLockScripts.Holder> matching, ToLongFunction<PlainLockScripts.Holder> millis) {
    return Duration.ofMillis(
        matching.stream().mapToLong(millis).sorted().toArray()[matching.size() - redlock.quorum()]);
  }

  private LockView.Holder holder(String value, long sequence, Duration remaining) {
    // Only Holdfast's own leases, whose values start with "hf:", have a fencing token.
    boolean hasSequence = value.startsWith("hf:") && sequence > 0 && sequence <= Token.SEQUENCE_MAX;
    long token = hasSequence ? Token.of(sequence, 0) : 0;
    RedlockRequest localRequest = redlock.holder(value);
    if (localRequest == null) {
      // The nodes do not record which client or thread holds a lock.
      return new LockView.Holder(
          LockView.Party.UNKNOWN, Instant.EPOCH, remaining, token, LockView.ALL_UNITS);
    }
    Request request = localRequest.request();
    LockView.Party owner =
        new LockView.Party(
            redlock.context().clientName(),
            redlock.context().host(),
            redlock.context().pid(),
            request.thread(),
            request.note());
    return new LockView.Holder(
        owner,
        Instant.ofEpochMilli(localRequest.acquiredWallMillis()),
        remaining,
        token,
        LockView.ALL_UNITS);
  }
}
