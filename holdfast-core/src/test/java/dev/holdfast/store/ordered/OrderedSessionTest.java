package dev.holdfast.store.ordered;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.engine.session.ManualTime;
import dev.holdfast.spi.Grant;
import dev.holdfast.spi.HoldAnswer;
import dev.holdfast.spi.Request;
import dev.holdfast.spi.RequestAnswer;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.SessionListener;
import dev.holdfast.spi.SessionListener.Known;
import dev.holdfast.spi.SettleAnswer;
import dev.holdfast.spi.ShrinkAnswer;
import dev.holdfast.spi.StoreContext;
import dev.holdfast.store.codec.EntryValue;
import dev.holdfast.store.support.AbstractSessionListener;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** S1 to S4 in the code that etcd and ZooKeeper share, with stale watch events and failed calls. */
class OrderedSessionTest {

  private static final ResourceId LOCK = ManualEntries.LOCK;
  private static final RequestId OWN = new RequestId("own");
  private static final RequestId OTHER = new RequestId("other");

  private final ManualTime time = new ManualTime();
  private final StoreContext context = new StoreContext("test", "host", 1, time, time);
  private final ManualEntries store = new ManualEntries(context);
  private final List<Long> grants = new ArrayList<>();
  private final List<RequestId> lost = new ArrayList<>();
  private final ManualSession session = new ManualSession(store, context, new Recorder());

  private final class Recorder extends AbstractSessionListener {
    @Override
    protected void forward(Consumer<SessionListener> event) {}

    @Override
    public List<Known> known() {
      return List.of();
    }

    @Override
    public void onGrant(RequestId id, ResourceId resource, Grant grant) {
      grants.add(grant.sequence());
    }

    @Override
    public void onMissing(Set<RequestId> missing) {
      lost.addAll(missing);
    }
  }

  private EntryValue value(RequestId id) {
    return new EntryValue(id, Request.ALL, 0, EntryValue.clientIdentity(context));
  }

  private RequestAnswer request(boolean mayWait) {
    return session
        .request(new Request(OWN, LOCK, mayWait, false, Optional.empty(), "", ""))
        .toCompletableFuture()
        .join();
  }

  private long acquire() {
    return ((RequestAnswer.Granted) request(true)).grant().sequence();
  }

  private QueueEntry waitBehind(EntryValue holder) {
    QueueEntry entry = store.add(2, holder);
    assertThat(request(true)).isInstanceOf(RequestAnswer.Queued.class);
    store.observer.onQueue(store.snapshot(), true);
    assertThat(grants).isEmpty();
    return entry;
  }

  private void releaseOther() {
    store.entries.remove(OTHER);
    store.observer.onQueue(store.snapshot(), false);
  }

  @Test
  void refusedRequest_leavesNoEntry() {
    store.add(2, value(OTHER));
    assertThat(request(false)).isInstanceOf(RequestAnswer.Refused.class);
    assertThat(store.entries).containsOnlyKeys(OTHER);
  }

  @Test
  void staleWatchEvent_doesNotGrantADeletedEntry() {
    waitBehind(value(OTHER));
    store.entries.remove(OTHER);
    QueueSnapshot stale = store.snapshot();
    store.entries.remove(OWN);
    time.advance(ofSeconds(1));
    store.observer.onQueue(stale, false);
    assertThat(grants).isEmpty();
  }

  @Test
  void staleWatchEvent_doesNotGrantARecreatedEntry() {
    waitBehind(value(OTHER));
    store.entries.remove(OTHER);
    QueueSnapshot stale = store.snapshot();
    store.entries.remove(OWN);
    waitBehind(value(OTHER));
    store.observer.onQueue(stale, false);
    assertThat(grants).isEmpty();
  }

  @Test
  void failedConfirmation_delaysTheGrant() {
    waitBehind(value(OTHER));
    time.advance(ofSeconds(1));
    store.failing = true;
    releaseOther();
    assertThat(grants).isEmpty();
    store.failing = false;
    time.advance(ofSeconds(1));
    assertThat(grants).hasSize(1);
  }

  @Test
  void waiter_expiresAHolder_onlyAfterItsLeaseTimeAndAMargin() {
    waitBehind(value(OTHER).withLeaseTime(ofSeconds(10), 0));
    time.advance(ofMillis(10_200));
    assertThat(store.entries).containsKey(OTHER);
    time.advance(ofMillis(100));
    assertThat(store.entries).containsOnlyKeys(OWN);
  }

  @Test
  void waiter_sparesAHolderWhoseExtensionItHasNotSeen() {
    QueueEntry holder = waitBehind(value(OTHER).withLeaseTime(ofSeconds(10), 0));
    store.replace(holder, holder.value().withLeaseTime(ofMinutes(1), 0));
    time.advance(ofSeconds(20));
    assertThat(store.entries).containsKey(OTHER);
  }

  @Test
  void extension_isStored_andNotUndoneByDelayedCalls() {
    acquire();
    session.settle(LOCK, OWN, ofSeconds(5));
    session.extendLeaseTime(LOCK, OWN, ofSeconds(20));
    session.extendLeaseTime(LOCK, OWN, ofSeconds(10));
    session.settle(LOCK, OWN, ofSeconds(5));
    time.advance(ofSeconds(19));
    assertThat(store.entries).containsKey(OWN);
    assertThat(store.entries.get(OWN).value().leaseTime()).contains(ofSeconds(20));
    time.advance(ofSeconds(1));
    assertThat(store.entries).isEmpty();
  }

  @Test
  void deletedHolder_isReportedByEveryCall() {
    acquire();
    store.entries.clear();
    assertThat(session.settle(LOCK, OWN, ofSeconds(5)))
        .isCompletedWithValue(SettleAnswer.NOT_HOLDING);
    assertThat(session.extendLeaseTime(LOCK, OWN, ofSeconds(5)))
        .isCompletedWithValue(HoldAnswer.NOT_HOLDING);
    assertThat(session.shrink(LOCK, OWN, Request.ALL))
        .isCompletedWithValue(ShrinkAnswer.NOT_HOLDING);
    session.renew(List.of(new Known(OWN, LOCK, true)));
    assertThat(lost).containsExactly(OWN);
  }

  @Test
  void waiter_isNotConfirmedAsAHolder() {
    waitBehind(value(OTHER));
    assertThat(session.shrink(LOCK, OWN, Request.ALL))
        .isCompletedWithValue(ShrinkAnswer.NOT_HOLDING);
  }

  @Test
  void delayedShrink_takesNoUnitsBack() {
    acquire();
    session.shrink(LOCK, OWN, 1);
    session.shrink(LOCK, OWN, 2);
    assertThat(store.entries.get(OWN).units()).isOne();
  }

  @Test
  void release_reportsAFailure_andFindsAnEntryWhoseResponseWasLost() {
    store.add(2, value(OTHER));
    store.add(1, value(OWN));
    store.failing = true;
    assertThat(session.release(LOCK, OWN)).isCompletedExceptionally();
    store.failing = false;
    session.release(LOCK, OWN);
    assertThat(store.entries).containsOnlyKeys(OTHER);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1})
  void waiterFromBeforeARaise_getsASequenceAboveTheFloor_andBelowItsSuccessor(int conflicts) {
    waitBehind(value(OTHER));
    store.floor.raiseByAnotherClient(1000);
    QueueEntry successor = store.add(2, value(new RequestId("successor")));
    store.floor.conflicts = conflicts;
    releaseOther();
    long nextSequence =
        successor.sequence() + store.floor.offsetFor(successor, true, store.floor.stored).join();
    assertThat(grants).containsExactly(store.entries.get(OWN).grantSequence());
    assertThat(grants.get(0)).isStrictlyBetween(1000L, nextSequence);
  }

  @Test
  void unreadableFloor_withholdsTheGrant() {
    waitBehind(value(OTHER));
    store.floor.raiseByAnotherClient(1000);
    store.floor.failsReads = true;
    releaseOther();
    assertThat(grants).isEmpty();
    store.floor.failsReads = false;
    assertThat(acquire()).isGreaterThan(1000);
  }

  @Test
  void repeatedRequest_keepsItsSequence_despiteARaise() {
    long sequence = acquire();
    store.floor.raiseByAnotherClient(1000);
    assertThat(acquire()).isEqualTo(sequence);
  }

  @Test
  void raiseThatLosesARace_isRepeated() {
    store.floor.conflicts = 2;
    assertThat(store.floor.raise(1000)).isCompleted();
    assertThat(acquire()).isGreaterThan(1000);
  }

  @Test
  void waiterThatDrawsANewRevision_staysBelowAnEntryCreatedBeforeThatRevision() {
    waitBehind(value(OTHER));
    store.floor.raiseByAnotherClient(1000);
    store.floor.conflicts = 1;
    store.floor.beforeTicket = () -> store.add(2, value(OTHER));
    releaseOther();
    QueueEntry successor = store.entries.get(OTHER);
    assertThat(
            successor.sequence()
                + store.floor.offsetFor(successor, true, store.floor.stored).join())
        .isGreaterThan(grants.get(0));
  }
}
