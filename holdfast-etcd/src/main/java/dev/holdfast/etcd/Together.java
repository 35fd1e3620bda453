package dev.holdfast.etcd;

import dev.holdfast.etcd.EtcdSession.Place;
import dev.holdfast.etcd.connection.CallFailedException;
import dev.holdfast.etcd.connection.Futures;
import dev.holdfast.etcd.layout.Entry;
import dev.holdfast.etcd.layout.EntryText;
import dev.holdfast.etcd.wire.Compare;
import dev.holdfast.etcd.wire.Found;
import dev.holdfast.etcd.wire.KeyRange;
import dev.holdfast.etcd.wire.Op;
import dev.holdfast.etcd.wire.Rpc;
import dev.holdfast.etcd.wire.Rpcs;
import dev.holdfast.etcd.wire.TxnAnswer;
import dev.holdfast.spi.Grant;
import dev.holdfast.spi.Request;
import dev.holdfast.spi.RequestAnswer;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * Takes several locks by one transaction, which makes the entries of all of them if none has
 * another entry. If one has, the same transaction tells who stands first for each; what is free up
 * to the first that is not is then taken by a second one, if that is wanted.
 *
 * <p>All entries that one transaction makes have the same create revision: sequences are compared
 * within a lock only.
 */
final class Together {

  /** So often it is begun anew because another call came in between. */
  private static final int TRIES = 20;

  private final Parts parts;
  private final EtcdSession session;
  private final List<Request> requests;
  private final boolean allOrNone;
  private final String record;
  private final long deadlineNanos;

  /** What can be tried again: members that may be asked, and other calls that came in between. */
  private record Left(int attempts, int tries) {}

  Together(Parts parts, EtcdSession session, List<Request> requests, boolean allOrNone) {
    this.parts = parts;
    this.session = session;
    this.requests = List.copyOf(requests);
    this.allOrNone = allOrNone;
    this.record = parts.keys.session(session.lease());
    this.deadlineNanos = parts.calls().deadline();
  }

  CompletableFuture<List<RequestAnswer>> ask() {
    // One condition and one read are for the session.
    return parts
        .calls()
        .txnLimit()
        .fit(limit -> requests.size() < limit ? askInOne() : askInTwo(limit - 1))
        .thenApply(this::freeOthers);
  }

  /** What was not granted has no entry. */
  private List<RequestAnswer> freeOthers(List<RequestAnswer> answers) {
    for (int i = 0; i < requests.size(); i++) {
      if (i >= answers.size() || !(answers.get(i) instanceof RequestAnswer.Granted)) {
        session.slots().free(requests.get(i).id());
      }
    }
    return answers;
  }

  /** More than one transaction can take: the rest follows, or what was taken is given back. */
  private CompletableFuture<List<RequestAnswer>> askInTwo(int most) {
    Together first = new Together(parts, session, requests.subList(0, most), allOrNone);
    List<Request> rest = requests.subList(most, requests.size());
    return first
        .ask()
        .thenCompose(
            answers -> {
              if (isRefused(answers)) {
                return CompletableFuture.completedFuture(answers);
              }
              return new Together(parts, session, rest, allOrNone)
                  .ask()
                  .thenCompose(
                      more -> {
                        if (allOrNone && isRefused(more)) {
                          Set<Integer> taken = new HashSet<>();
                          for (int i = 0; i < most; i++) {
                            taken.add(i);
                          }
                          return refused(most, taken);
                        }
                        List<RequestAnswer> all = new ArrayList<>(answers);
                        all.addAll(more);
                        return CompletableFuture.completedFuture(List.copyOf(all));
                      });
            });
  }

  private static boolean isRefused(List<RequestAnswer> answers) {
    return answers.get(answers.size() - 1) instanceof RequestAnswer.Refused;
  }

  private CompletableFuture<List<RequestAnswer>> askInOne() {
    return take(requests.size(), Set.of(), new Left(parts.calls().attempts(), TRIES));
  }

  /** Takes the first of the locks, of which the session has some already. */
  private CompletableFuture<List<RequestAnswer>> take(int count, Set<Integer> had, Left left) {
    return session
        .fence()
        .clear(deadlineNanos)
        .thenCompose(
            epoch -> {
              if (epoch == Fence.GONE) {
                throw new SessionGoneException();
              }
              return take(count, had, epoch, left);
            });
  }

  private CompletableFuture<List<RequestAnswer>> take(
      int count, Set<Integer> had, long epoch, Left left) {
    CompletableFuture<List<RequestAnswer>> done = new CompletableFuture<>();
    var unused =
        parts
            .calls()
            .once(entries(count, had, epoch), deadlineNanos)
            .whenComplete(
                (answer, failure) -> {
                  if (failure == null) {
                    Futures.pass(() -> taken(count, had, answer, left), done);
                    return;
                  }
                  boolean unknown = CallFailedException.passes(failure);
                  if (unknown) {
                    session.fence().doubt(epoch);
                  }
                  if (unknown && left.attempts() > 1 && parts.calls().leavesTime(deadlineNanos)) {
                    Left rest = new Left(left.attempts() - 1, left.tries());
                    Futures.pass(() -> take(count, had, rest), done);
                  } else {
                    done.completeExceptionally(Futures.cause(failure));
                  }
                });
    return done;
  }

  private Rpc<TxnAnswer> entries(int count, Set<Integer> had, long epoch) {
    List<Compare> conditions = new ArrayList<>();
    List<Op> writes = new ArrayList<>();
    List<Op> looks = new ArrayList<>();
    conditions.add(Compare.writtenAt(record, epoch));
    looks.add(Op.look(record));
    for (int i = 0; i < requests.size(); i++) {
      looks.add(Op.oldest(range(i), 2));
    }
    for (int i = 0; i < count; i++) {
      if (had.contains(i)) {
        conditions.add(Compare.present(key(i)));
        writes.add(Op.oldest(range(i), 2));
      } else {
        conditions.add(Compare.noneIn(range(i)));
        writes.add(Op.put(key(i), text(requests.get(i)), session.lease()));
      }
    }
    return Rpcs.txn(conditions, writes, looks);
  }

  private CompletableFuture<List<RequestAnswer>> taken(
      int count, Set<Integer> had, TxnAnswer answer, Left left) {
    if (answer.held()) {
      List<RequestAnswer> answers = new ArrayList<>();
      List<CompletableFuture<?>> bounded = new ArrayList<>();
      for (int i = 0; i < count; i++) {
        Request request = requests.get(i);
        Found found = answer.steps().get(i);
        long created = had.contains(i) ? found.keys().get(0).createRevision() : answer.revision();
        session.remember(request.id(), new Place(created, true));
        answers.add(new RequestAnswer.Granted(new Grant(created, othersWait(found)), Request.ALL));
        if (request.leaseTime().isPresent()) {
          Settling settling = new Settling(parts, session, request.resource(), request.id());
          bounded.add(settling.settle(request.leaseTime().get()));
        }
      }
      if (count < requests.size()) {
        answers.add(new RequestAnswer.Refused());
      }
      return all(bounded).thenApply(settled -> List.copyOf(answers));
    }
    if (answer.steps().get(0).keys().isEmpty()) {
      throw new SessionGoneException();
    }
    return seen(answer.steps().subList(1, answer.steps().size()), left);
  }

  /** One of them was not free: what each is, it has said. */
  private CompletableFuture<List<RequestAnswer>> seen(List<Found> found, Left left) {
    Set<Integer> ours = new HashSet<>();
    int free = 0;
    while (free < requests.size()) {
      List<Entry> first = entries(free, found.get(free));
      if (!first.isEmpty()) {
        if (!first.get(0).id().equals(requests.get(free).id())) {
          break;
        }
        ours.add(free);
      }
      free++;
    }
    if (free < requests.size() && (allOrNone || free == 0)) {
      return refused(free, ours);
    }
    if (left.tries() == 1 || !parts.calls().leavesTime(deadlineNanos)) {
      return CompletableFuture.failedFuture(
          parts.errors.unavailable("is too busy with it", requests.get(0).resource().name(), null));
    }
    return take(free, ours, new Left(left.attempts(), left.tries() - 1));
  }

  /** Nothing was taken; what an earlier copy of this call has taken is given back. */
  private CompletableFuture<List<RequestAnswer>> refused(int free, Set<Integer> ours) {
    List<CompletableFuture<?>> released = new ArrayList<>();
    for (int i : ours) {
      Request request = requests.get(i);
      Releasing releasing = new Releasing(parts, session, request.resource(), request.id());
      released.add(releasing.release().toCompletableFuture());
    }
    List<RequestAnswer> answers = new ArrayList<>();
    for (int i = 0; i <= free; i++) {
      answers.add(new RequestAnswer.Refused());
    }
    return all(released).thenApply(done -> List.copyOf(answers));
  }

  private static CompletableFuture<Void> all(List<CompletableFuture<?>> each) {
    return CompletableFuture.allOf(each.toArray(CompletableFuture[]::new));
  }

  private List<Entry> entries(int i, Found found) {
    return found.keys().stream().map(stored -> Entry.of(range(i), stored)).toList();
  }

  private boolean othersWait(Found found) {
    return found.count() > 2
        || found.keys().stream().anyMatch(stored -> stored.lease() != session.lease());
  }

  private KeyRange range(int i) {
    return parts.keys.requests(requests.get(i).resource());
  }

  private String key(int i) {
    return session.slots().take(requests.get(i).resource(), requests.get(i).id());
  }

  private String text(Request request) {
    return new EntryText(
            request.id(),
            request.units(),
            parts.context.time().wallMillis(),
            parts.party(request.thread(), request.note()))
        .format();
  }
}
