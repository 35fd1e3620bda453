package dev.holdfast.store.ordered;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import dev.holdfast.spi.StoreContext;
import dev.holdfast.spi.Token;
import dev.holdfast.store.codec.FloorValue;
import dev.holdfast.store.support.CallLimiter;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;

/**
 * Reads and raises the {@link FloorValue} of a store whose sequences derive from its revisions.
 *
 * <p>A holder adds the offset of a version that is no older than its becoming a holder. That offset
 * is at least its predecessors', so sequences increase along each queue. An entry that was created
 * before a raise may still be at or below the floor, and then increases the offset for everyone. If
 * that write loses to another, the holder takes the sequence of a new revision instead, which needs
 * no successful write of the floor. Frequent raises therefore cannot starve a slow client.
 *
 * <p>Thread-safe: any thread reads and writes the volatile and atomic fields. Concurrent callers
 * share one write, so only different clients conflict.
 */
public abstract class SequenceFloor {

  /** Ends each session record. Release 0.9 refuses to raise tokens while a session lacks it. */
  public static final String SESSION_MARKER = " floor=1";

  /** A revision at which no entry was created, and a version that was read at or after it. */
  public record Ticket(long revision, FloorValue value) {}

  private final StoreContext context;
  private final CallLimiter tickets = new CallLimiter();
  private final Duration timeout;
  private final SharedReads<String, FloorValue> writes = new SharedReads<>();
  // What the next write has to achieve; 0 if nothing.
  private final AtomicLong requestedFloor = new AtomicLong();
  private final AtomicLong oldestRevision = new AtomicLong();
  // Only a hint: it may be outdated, or even ahead of a restored store.
  private volatile FloorValue lastSeen = FloorValue.NONE;

  /** Creates an instance that retries conflicting writes for up to {@code timeout}. */
  protected SequenceFloor(StoreContext context, Duration timeout) {
    this.context = context;
    this.timeout = timeout;
  }

  /** Reads a version that is no older than anything that this connection has seen so far. */
  protected abstract CompletableFuture<FloorValue> read();

  /** Writes the text if the expected version is current, and returns the version afterwards. */
  protected abstract CompletableFuture<FloorValue> replace(FloorValue expected, String text);

  /** Uses up a revision in the given session, and reads the floor as soon as possible after it. */
  protected abstract CompletableFuture<Ticket> drawTicket(long session);

  /** The error for a request that retrying does not help. */
  protected abstract RuntimeException refused(String reason);

  /** The error for a request that may succeed later. */
  protected abstract RuntimeException unavailable(String reason);

  /**
   * Reads the version for an entry that has become a holder. May return {@link FloorValue#NONE} if
   * all earlier holders of its queue got that too.
   *
   * @param heldAt a revision at which the entry held; 0 if unknown
   */
  protected CompletableFuture<FloorValue> readFor(long heldAt) {
    return read();
  }

  /** Records a version that was read or written, and returns it. */
  protected final FloorValue observe(FloorValue value) {
    lastSeen = value;
    return value;
  }

  /** The offset that a new entry will probably get. */
  final long expectedOffset() {
    return lastSeen.offset();
  }

  /** Determines a holder's offset, starting from a version that is no older than its holding. */
  final CompletableFuture<Long> offsetFor(QueueEntry holder, boolean exclusive, FloorValue seen) {
    long revision = holder.sequence();
    // Only the current floor keeps concurrent holders from getting the same sequence. An exclusive
    // holder has no such peers, so it need not catch up with raises that happen meanwhile.
    Predicate<FloorValue> isAbove =
        value -> revision + value.offset() > (exclusive ? seen : value).floor();
    long deadlineNanos = deadline();
    return (isAbove.test(seen) ? completedFuture(seen) : joinWrite(0, revision))
        .thenCompose(value ->
            isAbove.test(value)
                ? completedFuture(revision + value.offset())
                : newSequence(holder, deadlineNanos))
        .thenApply(sequence -> {
          if (sequence > Token.SEQUENCE_MAX) {
            throw refused("its fencing tokens are exhausted; use another prefix and new names");
          }
          return sequence - revision;
        });
  }

  /**
   * Takes the sequence that an entry created now would get. The entries behind the holder are
   * older, so the floor must cover it. Every later version does, whoever writes it.
   */
  private CompletableFuture<Long> newSequence(QueueEntry holder, long deadlineNanos) {
    return tickets
        .submit(() -> drawTicket(holder.session()))
        .thenCompose(ticket -> {
          long sequence = ticket.revision() + ticket.value().offset();
          if (sequence <= ticket.value().floor()) {
            return hasPassed(deadlineNanos) ? tooManyRaises() : newSequence(holder, deadlineNanos);
          }
          return writeUntil(
                  value -> value.floor() >= sequence, ticket.value(), sequence, deadline())
              .thenApply(covering -> sequence);
        });
  }

  /** Implements {@link dev.holdfast.spi.LockStore#raiseSequences}. */
  public final CompletableFuture<Void> raise(long floor) {
    Predicate<FloorValue> inForce = value -> value.exists() && value.floor() >= floor;
    return read()
        .thenCompose(seen -> writeUntil(inForce, seen, floor, deadline()))
        .thenAccept(value -> {});
  }

  private long deadline() {
    return context.time().nanos() + timeout.toNanos();
  }

  private boolean hasPassed(long deadlineNanos) {
    return context.time().nanos() - deadlineNanos >= 0;
  }

  private <T> CompletableFuture<T> tooManyRaises() {
    return failedFuture(unavailable("has too many concurrent raises of its tokens; try again"));
  }

  private CompletableFuture<FloorValue> writeUntil(
      Predicate<FloorValue> goal, FloorValue seen, long floor, long deadlineNanos) {
    if (goal.test(seen)) {
      return completedFuture(seen);
    }
    return hasPassed(deadlineNanos)
        ? tooManyRaises()
        : joinWrite(floor, 0).thenCompose(next -> writeUntil(goal, next, floor, deadlineNanos));
  }

  private CompletableFuture<FloorValue> joinWrite(long floor, long revision) {
    requestedFloor.accumulateAndGet(floor, Math::max);
    if (revision != 0) {
      oldestRevision.updateAndGet(oldest -> oldest == 0 ? revision : Math.min(oldest, revision));
    }
    return writes.read("", this::write);
  }

  private CompletableFuture<FloorValue> write() {
    FloorValue expected = lastSeen;
    return replace(
        expected, expected.formatNext(requestedFloor.getAndSet(0), oldestRevision.getAndSet(0)));
  }
}
