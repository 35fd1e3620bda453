package dev.holdfast.redis.redlock;

import dev.holdfast.HoldfastException;
import dev.holdfast.LockView;
import dev.holdfast.redis.script.LookPlain;
import dev.holdfast.spi.Request;
import dev.holdfast.spi.Serial;
import dev.holdfast.spi.Token;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/** Looks who holds a lock: whoever has the same value on a quorum of the nodes. */
final class Looking {

  /** The holder, with the value and number of its lease. */
  record Found(
      LockView.Holder holder, String value, long number, boolean hasHold, boolean leaseEnded) {}

  private final RedlockParts parts;
  private final String lockName;
  private final String key;
  private final Serial serial = new Serial();
  private final NodeTime.Wait limit;
  private final CompletableFuture<Optional<Found>> done = new CompletableFuture<>();
  private final Map<String, List<LookPlain.Holder>> holders = new HashMap<>();
  private final List<HoldfastException> failures = new ArrayList<>();
  private int answered;
  private int pending;
  private boolean late;

  Looking(RedlockParts parts, String lockName) {
    this.parts = parts;
    this.limit = parts.nodeTime().begin(serial, this::overdue);
    this.lockName = lockName;
    this.key = parts.key(lockName);
  }

  CompletableFuture<Optional<Found>> begin() {
    serial.run(
        () -> {
          for (Node node : parts.nodes()) {
            try {
              pending++;
              node.track(
                      LookPlain.call(
                          node.linkWithCapacity(), key, parts.counter(key), parts.holdState(key)))
                  .whenComplete(
                      (found, failure) -> serial.run(() -> answered(node, found, failure)));
            } catch (HoldfastException none) {
              pending--;
              failures.add(none);
            }
          }
          decide();
        });
    return done;
  }

  CompletableFuture<LockView> view() {
    return begin()
        .thenApply(
            found -> new LockView(lockName, found.map(Found::holder).stream().toList(), List.of()));
  }

  private void answered(Node node, Optional<LookPlain.Holder> found, @Nullable Throwable failure) {
    pending--;
    if (failure != null) {
      failures.add(parts.failed(node, failure, lockName));
    } else {
      answered++;
      found.ifPresent(
          holder ->
              holders.computeIfAbsent(holder.leaseValue(), same -> new ArrayList<>()).add(holder));
    }
    decide();
  }

  /** A quorum is enough then. Nobody waits for a lock here, so that fewer are still waited for. */
  private void overdue() {
    late = true;
    decide();
  }

  private void decide() {
    Optional<List<LookPlain.Holder>> majority =
        holders.values().stream().filter(same -> same.size() >= parts.quorum()).findAny();
    boolean certain = majority.filter(this::unanimous).isPresent();
    boolean enough = late && answered >= parts.quorum();
    if (done.isDone() || (pending > 0 && !certain && !enough)) {
      return;
    }
    limit.end();
    if (answered < parts.quorum()) {
      done.completeExceptionally(parts.noQuorum(answered, failures, lockName));
    } else {
      done.complete(majority.map(this::found));
    }
  }

  /** False while a minimum hold or a release has reached only some of these nodes. */
  private boolean unanimous(List<LookPlain.Holder> same) {
    LookPlain.Holder first = same.get(0);
    return same.stream()
        .allMatch(
            one -> one.value().equals(first.value()) && one.leaseEnded() == first.leaseEnded());
  }

  private Found found(List<LookPlain.Holder> same) {
    String value = same.get(0).leaseValue();
    Duration hold = onQuorum(same, LookPlain.Holder::holdMillis);
    // A hold stores the lease's own number; a node's counter may be higher.
    long number =
        same.stream()
            .filter(one -> hold.isZero() || one.holdMillis() > 0)
            .mapToLong(LookPlain.Holder::number)
            .max()
            .orElse(0);
    // A node without the key proves nothing: it may have lost the key of a live lease.
    long endedOn = same.stream().filter(LookPlain.Holder::leaseEnded).count();
    boolean ended = parts.nodes().size() - endedOn < parts.quorum();
    Duration remaining =
        onQuorum(same, one -> one.millisLeft() < 0 ? Long.MAX_VALUE / 1_000_000 : one.millisLeft());
    LockView.Holder holder = holder(value, number, remaining);
    if (!hold.isZero()) {
      holder =
          holder.withMinimumHold(
              Instant.ofEpochMilli(parts.context().time().wallMillis()), hold, ended);
    }
    return new Found(holder, value, number, !hold.isZero(), ended);
  }

  private Duration onQuorum(List<LookPlain.Holder> same, ToLongFunction<LookPlain.Holder> millis) {
    return Duration.ofMillis(
        same.stream().mapToLong(millis).sorted().toArray()[same.size() - parts.quorum()]);
  }

  private LockView.Holder holder(String value, long number, Duration remaining) {
    boolean numbered = value.startsWith("hf:") && number > 0 && number <= Token.SEQUENCE_MAX;
    long token = numbered ? Token.of(number, 0) : 0;
    Claim own = parts.holder(value);
    if (own == null) {
      return new LockView.Holder(LockView.Party.UNKNOWN, Instant.EPOCH, remaining, token);
    }
    Request request = own.request();
    LockView.Party party =
        new LockView.Party(
            parts.context().clientName(),
            parts.context().host(),
            parts.context().pid(),
            request.thread(),
            request.note());
    return new LockView.Holder(
        party, Instant.ofEpochMilli(own.sinceWallMillis()), remaining, token);
  }
}
