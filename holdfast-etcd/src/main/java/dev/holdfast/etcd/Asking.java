package dev.holdfast.etcd;

import dev.holdfast.etcd.EtcdSession.Place;
import dev.holdfast.etcd.connection.CallFailedException;
import dev.holdfast.etcd.connection.Futures;
import dev.holdfast.etcd.layout.Entry;
import dev.holdfast.etcd.layout.EntryText;
import dev.holdfast.etcd.layout.Line;
import dev.holdfast.etcd.wire.Compare;
import dev.holdfast.etcd.wire.Op;
import dev.holdfast.etcd.wire.Rpc;
import dev.holdfast.etcd.wire.Rpcs;
import dev.holdfast.etcd.wire.TxnAnswer;
import dev.holdfast.spi.Request;
import dev.holdfast.spi.RequestAnswer;
import dev.holdfast.spi.ResourceId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * One call for a request. The first time it makes the request's entry and sees in the same
 * transaction who stands before it; asked again, it only reads.
 *
 * <p>A request that may not wait makes its entry only if it holds with it. For all units of a lock
 * that is: if there is no other entry. For fewer it is looked up before, and the entry is made only
 * if nobody has come since.
 */
final class Asking {

  /** When to ask again in case that the watch misses something; the engine asks earlier. */
  private static final Duration CHECK_AGAIN = Duration.ofSeconds(5);

  /** The same where many wait: all of them will ask. */
  private static final Duration CHECK_AGAIN_IF_MANY = Duration.ofSeconds(30);

  /** So often it is begun anew because another call came in between. */
  private static final int TRIES = 20;

  private final Parts parts;
  private final EtcdSession session;
  private final Request request;
  private final ResourceId resource;
  private final Look look;
  private final String key;
  private final String record;
  private final boolean drains;
  private final boolean waits;
  private final long deadlineNanos;

  /** What can be tried again: members that may be asked, and other calls that came in between. */
  private record Left(int attempts, int tries) {}

  /** What makes the entry: for how many units, and under which condition beside the epoch. */
  private record Way(int units, Compare condition) {}

  Asking(Parts parts, EtcdSession session, Request request) {
    this.parts = parts;
    this.session = session;
    this.request = request;
    this.resource = request.resource();
    this.look = new Look(parts, resource);
    this.key = session.slots().take(resource, request.id());
    this.record = parts.keys.session(session.lease());
    this.drains = request.units() == Request.WHAT_IS_FREE;
    this.waits = request.mayWait() && !drains;
    this.deadlineNanos = parts.calls().deadline();
  }

  CompletableFuture<RequestAnswer> ask() {
    return (session.place(request.id()) == null ? begin() : askAgain())
        .thenApply(
            answer -> {
              if (!(answer instanceof RequestAnswer.Granted
                  || answer instanceof RequestAnswer.Queued)) {
                session.slots().free(request.id());
              }
              return answer;
            });
  }

  private CompletableFuture<RequestAnswer> begin() {
    return begin(new Left(parts.calls().attempts(), TRIES));
  }

  private CompletableFuture<RequestAnswer> begin(Left left) {
    if (waits) {
      return enter(new Way(request.units(), Compare.absent(key)), left);
    }
    // In the shared layout the range may have other keys than requests.
    return isForAll() && !parts.keys.isShared()
        ? enter(new Way(request.units(), Compare.noneIn(look.range)), left)
        : enterIfItFits(left);
  }

  /** Looks first, and makes the entry if it holds with it and nobody comes in between. */
  private CompletableFuture<RequestAnswer> enterIfItFits(Left left) {
    // An earlier copy that arrived after this look would make an entry that nobody knows.
    return session
        .fence()
        .clear(deadlineNanos)
        .thenCompose(
            epoch ->
                parts
                    .calls()
                    .repeat(Rpcs.read(look.whole(Op.get(key), Op.look(record))), deadlineNanos))
        .thenCompose(
            answer -> {
              if (answer.steps().get(1).keys().isEmpty()) {
                throw new SessionGoneException();
              }
              Line line = look.line(answer.steps(), 2);
              Optional<Entry> own = line.find(request.id());
              if (own.isPresent()) {
                return decide(own.get().createRevision(), own, line, true);
              }
              if (!line.isSet() || (!drains && line.inVain(request.units()))) {
                return done(inVain(line));
              }
              long wanted = drains ? Math.max(1, line.free()) : request.units();
              return line.waiters().isEmpty() && wanted <= line.free()
                  ? enter(
                      new Way((int) wanted, Compare.unchangedSince(look.range, answer.revision())),
                      left)
                  : done(new RequestAnswer.Refused());
            });
  }

  private CompletableFuture<RequestAnswer> enter(Way way, Left left) {
    return session
        .fence()
        .clear(deadlineNanos)
        .thenCompose(
            epoch -> {
              if (epoch == Fence.GONE) {
                throw new SessionGoneException();
              }
              return enter(way, epoch, left);
            });
  }

  private CompletableFuture<RequestAnswer> enter(Way way, long epoch, Left left) {
    CompletableFuture<RequestAnswer> done = new CompletableFuture<>();
    var unused =
        parts
            .calls()
            .once(entry(way, epoch), deadlineNanos)
            .whenComplete(
                (answer, failure) -> {
                  if (failure == null) {
                    Futures.pass(() -> entered(way, epoch, answer, left), done);
                    return;
                  }
                  boolean unknown = CallFailedException.passes(failure);
                  if (unknown) {
                    session.fence().doubt(epoch);
                  }
                  if (unknown && left.attempts() > 1 && parts.calls().leavesTime(deadlineNanos)) {
                    Futures.pass(() -> begin(new Left(left.attempts() - 1, left.tries())), done);
                  } else {
                    done.completeExceptionally(Futures.cause(failure));
                  }
                });
    return done;
  }

  private Rpc<TxnAnswer> entry(Way way, long epoch) {
    List<Compare> conditions = new ArrayList<>();
    conditions.add(Compare.writtenAt(record, epoch));
    conditions.add(way.condition());
    if (!waits) {
      conditions.add(Compare.absent(key));
    }
    if (look.isSemaphore()) {
      conditions.add(Compare.present(look.permitsKey()));
    }
    EntryText text =
        new EntryText(
            request.id(),
            way.units(),
            parts.context.time().wallMillis(),
            parts.party(request.thread(), request.note()));
    return Rpcs.txn(
        conditions,
        look.atMostSome(Op.put(key, text.format(), session.lease())),
        look.atMostSome(Op.get(key), Op.look(record)));
  }

  private CompletableFuture<RequestAnswer> entered(
      Way way, long epoch, TxnAnswer answer, Left left) {
    if (answer.held()) {
      Line line = look.line(answer.steps(), 1);
      // What may not wait is written only where it holds.
      return waits
          ? decide(answer.revision(), line.find(request.id()), line, true)
          : hold(answer.revision(), way.units(), line, true);
    }
    if (answer.steps().get(1).keys().isEmpty()) {
      throw new SessionGoneException();
    }
    Line line = look.line(answer.steps(), 2);
    Optional<Entry> own = answer.steps().get(0).key().map(stored -> Entry.of(look.range, stored));
    if (own.isPresent()) {
      return decide(own.get().createRevision(), own, line, true);
    }
    if (!line.isSet()) {
      return done(inVain(line));
    }
    boolean raised = answer.steps().get(1).modRevision() != epoch;
    if (!raised && !waits && isForAll()) {
      return done(new RequestAnswer.Refused());
    }
    // Another call of the session has raised its epoch, or somebody has come in between.
    return left.tries() > 1 && parts.calls().leavesTime(deadlineNanos)
        ? begin(new Left(left.attempts(), left.tries() - 1))
        : CompletableFuture.failedFuture(
            parts.errors.unavailable("is too busy with it", resource.name(), null));
  }

  private boolean isForAll() {
    return request.units() == Request.ALL && !look.isSemaphore();
  }

  /**
   * Asks about an entry that was there before. When many wait, all of them ask: of a long line the
   * mirror knows enough.
   */
  private CompletableFuture<RequestAnswer> askAgain() {
    boolean isLong = parts.queues.isLong(resource);
    Op[] looks = {Op.get(key), Op.look(record)};
    return parts
        .calls()
        .repeat(Rpcs.read(isLong ? look.nothing(looks) : look.atMostSome(looks)), deadlineNanos)
        .thenCompose(
            answer -> {
              if (answer.steps().get(1).keys().isEmpty()) {
                throw new SessionGoneException();
              }
              Optional<Entry> own =
                  answer.steps().get(0).key().map(stored -> Entry.of(look.range, stored));
              if (own.isEmpty()) {
                // Somebody has deleted it, or it waited in vain.
                session.forget(request.id());
                return begin();
              }
              Line line = isLong ? look.unread(answer.steps(), 2) : look.line(answer.steps(), 2);
              return decide(own.get().createRevision(), own, line, false);
            });
  }

  /**
   * Says what the request is.
   *
   * @param own its entry as it is stored, if it is among what was read
   * @param atOnce whether this is the call that has made the entry, and so bounds its lease
   */
  private CompletableFuture<RequestAnswer> decide(
      long created, Optional<Entry> own, Line line, boolean atOnce) {
    boolean refused = line.inVain(request.units());
    if (line.holds(request.id()) || !session.unlessGranted(request.id(), created, !refused)) {
      return hold(created, own.map(Entry::units).orElse(request.units()), line, atOnce);
    }
    if (refused) {
      return new Releasing(parts, session, resource, request.id())
          .release()
          .thenApply(released -> inVain(line))
          .toCompletableFuture();
    }
    parts.queues.enter(resource, new Waiter(session, request, key, created));
    tellHolders(line);
    return done(
        new RequestAnswer.Queued(
            line.place(request.id()), line.isCut() ? CHECK_AGAIN_IF_MANY : CHECK_AGAIN));
  }

  private static RequestAnswer inVain(Line line) {
    return line.isSet() ? new RequestAnswer.TooLarge(line.capacity()) : new RequestAnswer.NotSet();
  }

  private static CompletableFuture<RequestAnswer> done(RequestAnswer answer) {
    return CompletableFuture.completedFuture(answer);
  }

  private CompletableFuture<RequestAnswer> hold(
      long created, int units, Line line, boolean atOnce) {
    session.remember(request.id(), new Place(created, true));
    parts.queues.leave(resource, request.id());
    RequestAnswer granted =
        new RequestAnswer.Granted(parts.grant(created, line.othersWait(session.lease())), units);
    if (request.leaseTime().isEmpty() || !atOnce) {
      return done(granted);
    }
    return new Settling(parts, session, resource, request.id())
        .settle(request.leaseTime().get())
        .thenApply(settled -> granted);
  }

  /**
   * The first of another session that waits tells those who hold a lock, and again whenever it asks
   * again. In the shared layout holders expect somebody to wait anyway.
   */
  private void tellHolders(Line line) {
    if (look.isSemaphore() || parts.keys.isShared()) {
      return;
    }
    for (Entry holder : line.holders()) {
      Optional<Entry> first =
          line.waiters().stream().filter(other -> other.session() != holder.session()).findFirst();
      if (first.filter(other -> other.id().equals(request.id())).isPresent()) {
        String wait = parts.keys.waitOf(holder.session());
        parts
            .calls()
            .once(
                Rpcs.txn(
                    List.of(Compare.createdAt(holder.key(), holder.createRevision())),
                    List.of(Op.put(wait, holder.id().value(), holder.session())),
                    List.of()),
                deadlineNanos)
            // Asked again, it tells again.
            .exceptionally(failure -> null);
      }
    }
  }
}
