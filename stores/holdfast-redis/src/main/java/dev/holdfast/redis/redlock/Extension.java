package dev.holdfast.redis.redlock;

import dev.holdfast.HoldfastException;
import dev.holdfast.redis.connection.Link;
import dev.holdfast.redis.script.ExtendPlain;
import dev.holdfast.spi.Serial;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Extends a lease on the nodes that still have its key. Ends as soon as a quorum has confirmed, or
 * no longer can.
 *
 * <p>Confined to the serial of its claim.
 */
final class Extension {

  /** How it ended. */
  sealed interface Result {

    /** A quorum holds the lease for its whole time from the start of this on. */
    record Extended() implements Result {}

    /** Too few nodes still have the key: another holder may have come and gone. */
    record Lost() implements Result {}

    /**
     * Neither.
     *
     * @param why what the nodes did
     * @param answered whether a quorum answered at all
     */
    record Failed(HoldfastException why, boolean answered) implements Result {}
  }

  /** As in every store, a renewal gives up after a sixth of the TTL without a reply. */
  private static final int SILENCES_PER_TTL = 6;

  private final RedlockParts parts;
  private final Serial serial;
  private final String lockName;
  private final IntPredicate unverified;
  private final BiConsumer<Node, Link> restore;
  private final Consumer<Result> end;
  private final CompletableFuture<Void> succeeded = new CompletableFuture<>();
  private final List<HoldfastException> failures = new ArrayList<>();
  private int confirmed;
  private int denied;
  private final BitSet pending = new BitSet();
  private NodeTime.Wait limit;
  private long patientUntilNanos;
  private boolean ended;

  /**
   * Starts the node timeout.
   *
   * @param unverified the nodes whose key does not count
   * @param restore called after success for each node whose key is missing or does not count, also
   *     if its reply is late
   */
  Extension(
      RedlockParts parts,
      Serial serial,
      String lockName,
      IntPredicate unverified,
      BiConsumer<Node, Link> restore,
      Consumer<Result> end) {
    this.parts = parts;
    this.serial = serial;
    this.limit = parts.nodeTime().begin(serial, this::overdue);
    this.lockName = lockName;
    this.unverified = unverified;
    this.restore = restore;
    this.end = end;
  }

  /** Asks all nodes. */
  void begin(KeyCommands commands, long millis) {
    patientUntilNanos = parts.now() + TimeUnit.MILLISECONDS.toNanos(millis) / SILENCES_PER_TTL;
    for (Node node : parts.nodes()) {
      try {
        Link link = node.linkForExtension();
        pending.set(node.index());
        node.track(commands.extend(link, millis, /* restore= */ false))
            .whenComplete(
                (answer, failure) -> serial.run(() -> answered(node, link, answer, failure)));
      } catch (HoldfastException none) {
        failures.add(none);
      }
    }
    decide();
  }

  private void answered(
      Node node, Link link, ExtendPlain.@Nullable Answer answer, @Nullable Throwable failure) {
    boolean missing = missing(node, answer);
    if (missing) {
      var unused =
          succeeded.thenRun(
              () -> {
                // The key may have been verified in the meantime.
                if (missing(node, answer)) {
                  restore.accept(node, link);
                }
              });
    }
    if (ended) {
      return;
    }
    pending.clear(node.index());
    if (answer == null) {
      failures.add(
          failure == null
              ? parts.reason(node.name() + " did not answer")
              : parts.failed(node, failure, lockName));
    } else if (missing || answer == ExtendPlain.Answer.OTHER) {
      denied++;
    } else if (node.votes(link)) {
      confirmed++;
    } else {
      failures.add(parts.reason(node.voteless(link)));
    }
    decide();
  }

  private boolean missing(Node node, ExtendPlain.@Nullable Answer answer) {
    return answer == ExtendPlain.Answer.NONE
        || (answer == ExtendPlain.Answer.EXTENDED && unverified.test(node.index()));
  }

  private void overdue() {
    if (ended) {
      return;
    }
    // A failure fails the renewal of every lease, so neither a backlog nor a short stall causes
    // one.
    boolean queued = confirmed + parts.responsive(pending.stream()) >= parts.quorum();
    boolean stalled = confirmed + denied < parts.quorum() && parts.now() - patientUntilNanos < 0;
    if (queued || stalled) {
      limit = parts.nodeTime().begin(serial, this::overdue);
      return;
    }
    pending.clear();
    failures.add(parts.reason("Some nodes did not answer in time"));
    decide();
  }

  private void decide() {
    int quorum = parts.quorum();
    if (ended) {
      return;
    }
    int answered = confirmed + denied;
    if (confirmed >= quorum) {
      finish(new Result.Extended());
      succeeded.complete(null);
    } else if (parts.nodes().size() - denied < quorum) {
      finish(new Result.Lost());
    } else if (confirmed + pending.cardinality() < quorum
        && (answered >= quorum || answered + pending.cardinality() < quorum)) {
      // Whether a quorum answers decides if this lease is lost alone or with its session.
      finish(
          new Result.Failed(
              parts.noQuorum(answered, failures, lockName), answered >= parts.quorum()));
    }
  }

  private void finish(Result result) {
    ended = true;
    limit.end();
    end.accept(result);
  }
}
