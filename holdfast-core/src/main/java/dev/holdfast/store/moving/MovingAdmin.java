package dev.holdfast.store.moving;

import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.holdfast.LockKind;
import dev.holdfast.LockSummary;
import dev.holdfast.LockView;
import dev.holdfast.LockView.Holder;
import dev.holdfast.LockView.Party;
import dev.holdfast.StoreFinding;
import dev.holdfast.spi.ListPage;
import dev.holdfast.spi.LockStore;
import dev.holdfast.spi.NamePattern;
import dev.holdfast.spi.QueueHead;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.spi.RevokeAnswer;
import dev.holdfast.spi.StoreCheck;
import dev.holdfast.spi.Token;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.stream.Stream;

/** Inspects, lists and revokes the locks of both stores of a move. Stateless. */
final class MovingAdmin {

  private static final String IN_PREVIOUS = "p";
  private static final String IN_NEXT = "n";
  private static final int USE_PAGES_MAX = 300;

  private final Both<LockStore> stores;

  MovingAdmin(Both<LockStore> stores) {
    this.stores = stores;
  }

  CompletionStage<LockView> inspect(ResourceId resource) {
    return stores.call(store -> store.inspect(resource)).thenApply(MovingAdmin::merge);
  }

  /** Truncated queues cannot be merged, so the one that a request joins first stands for both. */
  CompletionStage<QueueHead> inspectHead(ResourceId resource) {
    return stores
        .call(store -> store.inspectHead(resource))
        .thenApply(heads -> {
          if (heads.stream().allMatch(QueueHead::isComplete)) {
            return QueueHead.of(merge(heads.map(QueueHead::view)));
          }
          QueueHead first = heads.previous().view().inUse() ? heads.previous() : heads.next();
          return withLeaseTokens(first, merge(heads.map(QueueHead::view)));
        });
  }

  private static QueueHead withLeaseTokens(QueueHead head, LockView merged) {
    return merged.holders().size() != head.view().holders().size()
        ? head
        : new QueueHead(
            new LockView(merged.name(), merged.holders(), head.view().queue()),
            head.omittedHolders(),
            head.omittedUnits(),
            head.omittedWaiters(),
            head.holdersCounted());
  }

  /** Shows a holder of both stores once, with the higher token, which is that of its lease. */
  private static LockView merge(Both<LockView> views) {
    LockView previous = views.previous();
    LockView next = views.next();
    if (next.kind() != LockKind.LOCK || !previous.inUse()) {
      return previous.inUse() && !next.inUse() ? previous : next;
    }
    List<Holder> onlyInNext = new ArrayList<>(next.holders());
    List<Holder> holders = new ArrayList<>();
    for (Holder holder : previous.holders()) {
      Optional<Holder> twin = twinOf(holder, onlyInNext);
      twin.ifPresent(onlyInNext::remove);
      if (twin.isPresent()) {
        holders.add(twin.get().fencingToken() > holder.fencingToken() ? twin.get() : holder);
      } else if (next.queue().stream().noneMatch(it -> isSame(it.party(), holder.party()))) {
        holders.add(holder);
      }
    }
    holders.addAll(onlyInNext);
    return new LockView(
        next.name(),
        holders,
        Stream.concat(next.queue().stream(), previous.queue().stream()).toList());
  }

  private static Optional<Holder> twinOf(Holder holder, List<Holder> others) {
    return others.stream().filter(other -> isSame(other.party(), holder.party())).findFirst();
  }

  /** Whether both describe the same thread. */
  static boolean isSame(Party one, Party other) {
    return one.pid() == other.pid()
        && one.host().equals(other.host())
        && one.client().equals(other.client())
        && one.thread().equals(other.thread());
  }

  /** Lists the next store and then the previous one. The caller drops repeated names. */
  CompletionStage<ListPage> list(NamePattern pattern, String cursor) {
    boolean inPrevious = cursor.startsWith(IN_PREVIOUS);
    return (inPrevious ? stores.previous() : stores.next())
        .list(pattern, cursor.isEmpty() ? "" : cursor.substring(1))
        .thenCompose(page -> {
          Optional<String> following =
              inPrevious
                  ? page.next().map(IN_PREVIOUS::concat)
                  : Optional.of(page.next().map(IN_NEXT::concat).orElse(IN_PREVIOUS));
          return merged(page.found()).thenApply(found -> new ListPage(found, following));
        });
  }

  /**
   * A wrong prefix excludes nobody, but looks like an idle store. So this only says what it sees.
   */
  CompletionStage<List<StoreFinding>> describePrevious() {
    StoreCheck check = new StoreCheck("previous", "");
    String location = stores.previous().location();
    return previousIsUsed("", USE_PAGES_MAX)
        .thenApply(used ->
            used
                ? "locks are in use at " + location
                : "found no lock in use at "
                    + location
                    + "; if the application holds one now, this address or prefix is wrong")
        .thenApply(detail -> List.of(check.ok(detail)))
        .exceptionally(unlisted -> List.of());
  }

  private CompletionStage<Boolean> previousIsUsed(String cursor, int pagesLeft) {
    if (pagesLeft == 0) {
      return CompletableFuture.failedFuture(new IllegalStateException("Too many pages"));
    }
    return stores
        .previous()
        .list(NamePattern.of("*"), cursor)
        .thenCompose(page ->
            page.found().isEmpty() && page.next().isPresent()
                ? previousIsUsed(page.next().get(), pagesLeft - 1)
                : completedFuture(!page.found().isEmpty()));
  }

  /** Reads one lock at a time, so that a page does not flood the stores. */
  private CompletionStage<List<LockSummary>> merged(List<LockSummary> page) {
    List<LockSummary> merged = new ArrayList<>();
    CompletionStage<Boolean> done = completedFuture(true);
    for (LockSummary summary : page) {
      ResourceId lock = new ResourceId(ResourceKind.LOCK, summary.name());
      done =
          summary.kind() == LockKind.LOCK
              ? done.thenCompose(it -> inspect(lock))
                  .thenApply(view -> view.inUse() && merged.add(LockSummary.of(view)))
              : done.thenApply(it -> merged.add(summary));
    }
    return done.thenApply(it -> merged);
  }

  /**
   * One store's revocation is enough, because the holder then releases in both. But a minimum hold
   * outlasts the release, and the other store knows it by another sequence.
   */
  CompletionStage<RevokeAnswer> revoke(
      ResourceId resource, long sequence, OptionalLong token, boolean force) {
    Function<LockStore, CompletionStage<RevokeAnswer>> revoke =
        store -> store.revoke(resource, sequence, token, force);
    return stores
        .call(store -> store.inspectHead(resource).thenApply(QueueHead::view))
        .thenCompose(views -> {
          boolean inNext = holderOf(views.next(), sequence).isPresent();
          LockStore own = inNext ? stores.next() : stores.previous();
          LockStore other = inNext ? stores.previous() : stores.next();
          Holder holder = holderOf(inNext ? views.next() : views.previous(), sequence).orElse(null);
          Holder twin =
              holder == null || holder.minimumHoldUntil().isEmpty()
                  ? null
                  : twinOf(holder, (inNext ? views.previous() : views.next()).holders())
                      .orElse(null);
          if (holder == null || twin == null) {
            // The head of a queue may omit the holder.
            return revoke
                .apply(own)
                .thenCompose(answer ->
                    answer instanceof RevokeAnswer.NotHeld
                        ? revoke.apply(other)
                        : completedFuture(answer));
          }
          OptionalLong twinToken = token.isEmpty() ? token : OptionalLong.of(twin.fencingToken());
          return other
              .revoke(resource, Token.sequence(twin.fencingToken()), twinToken, force)
              .thenCompose(first ->
                  // The caller's retries find the twin only through this holder.
                  isPending(first) && holder.minimumHoldOnly() && !force
                      ? completedFuture(first)
                      : revoke
                          .apply(own)
                          .thenApply(
                              second -> isPending(first) && !isPending(second) ? first : second));
        });
  }

  private static boolean isPending(RevokeAnswer answer) {
    return answer instanceof RevokeAnswer.Noted;
  }

  private static Optional<Holder> holderOf(LockView view, long sequence) {
    return view.holders().stream()
        .filter(holder -> Token.sequence(holder.fencingToken()) == sequence)
        .findFirst();
  }
}
