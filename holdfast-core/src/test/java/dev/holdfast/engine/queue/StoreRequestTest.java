package dev.holdfast.engine.queue;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.HoldfastException;
import dev.holdfast.LockView;
import dev.holdfast.LossReason;
import dev.holdfast.StoreRefusedException;
import dev.holdfast.StoreUnavailableException;
import dev.holdfast.engine.flow.Backlog;
import dev.holdfast.engine.flow.ErrorDetailLimiters;
import dev.holdfast.engine.flow.ShardFlowControl;
import dev.holdfast.engine.session.AsyncReleases;
import dev.holdfast.engine.session.Callbacks;
import dev.holdfast.engine.session.ClientSession;
import dev.holdfast.engine.session.ClosingTasks;
import dev.holdfast.engine.session.EngineContext;
import dev.holdfast.engine.session.ManualTime;
import dev.holdfast.engine.session.SessionManager;
import dev.holdfast.engine.session.StoreHealth;
import dev.holdfast.engine.time.Waits;
import dev.holdfast.spi.Grant;
import dev.holdfast.spi.HoldAnswer;
import dev.holdfast.spi.LatchAnswer;
import dev.holdfast.spi.LatchRequest;
import dev.holdfast.spi.ListPage;
import dev.holdfast.spi.LockStore;
import dev.holdfast.spi.NamePattern;
import dev.holdfast.spi.Permits;
import dev.holdfast.spi.PermitsAnswer;
import dev.holdfast.spi.PermitsChange;
import dev.holdfast.spi.ReleaseAnswer;
import dev.holdfast.spi.RenewAnswer;
import dev.holdfast.spi.Request;
import dev.holdfast.spi.RequestAnswer;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.spi.RevokeAnswer;
import dev.holdfast.spi.SessionListener;
import dev.holdfast.spi.SessionListener.Known;
import dev.holdfast.spi.SettleAnswer;
import dev.holdfast.spi.ShrinkAnswer;
import dev.holdfast.spi.StoreSession;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReentrantLock;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests the state transitions of a lock request, against a store whose responses the test controls.
 *
 * <p>After a system suspend, leases and new grants are not valid until the session has been
 * renewed.
 */
class StoreRequestTest {

  private static final Duration TTL = Duration.ofMillis(600);

  private static final RequestAnswer GRANT = new RequestAnswer.Granted(new Grant(7, false));

  private final ManualTime time = new ManualTime();
  private final FakeStore store = new FakeStore();
  private final EngineContext context =
      new EngineContext(
          store, time, time, new Callbacks(Runnable::run, Runnable::run, time, List.of()));
  private final SessionManager sessionManager = new SessionManager(context, 0, TTL);
  private final ResourceId lock = new ResourceId(ResourceKind.LOCK, "k");
  private final LocalQueue queue = new LocalQueue(new FakeQueueServices(), lock);

  private EngineLease acquire() {
    AcquireSpec spec =
        AcquireSpec.of(Request.ALL, Waits.NANOS_MAX, time.nanos(), LockOptions.NONE, false);
    Waiter waiter = Waiter.withCallback(spec, () -> {});
    assertThat(queue.addWaiter(waiter)).isTrue();
    assertThat(waiter.state()).isEqualTo(Waiter.State.GRANTED);
    return waiter.lease();
  }

  @Test
  void heldRequest_isNeverResent() {
    EngineLease lease = acquire();
    time.advance(TTL.multipliedBy(2));
    assertThat(store.requested).hasSize(1);
    assertThat(lease.held(time.nanos())).isTrue();
    assertThat(store.released).isEmpty();
  }

  @Test
  void grantThatArrivesAfterARecoveryHasListedItsRequest_isRequestedAgain() {
    sessionManager.session().join();
    store.manual = true;
    AcquireSpec spec =
        AcquireSpec.of(Request.ALL, Waits.NANOS_MAX, time.nanos(), LockOptions.NONE, false);
    Waiter waiter = Waiter.withCallback(spec, () -> {});
    queue.addWaiter(waiter);
    assertThat(store.listener.known()).singleElement().matches(known -> !known.held());

    store.inFlight.complete(GRANT);
    assertThat(waiter.isWaiting()).isTrue();
    assertThat(store.calls).containsExactly("request", "request");

    store.inFlight.complete(GRANT);
    assertThat(waiter.state()).isEqualTo(Waiter.State.GRANTED);
  }

  @Test
  void renewalCountedFromBeforeSystemSuspend_doesNotRevalidateSession() {
    store.renewalLag = Duration.ofMillis(50);
    EngineLease lease = acquire();
    time.advance(Duration.ofMillis(100));
    time.suspend(TTL.dividedBy(2));
    Waiter waiterAwaitingRenewal =
        Waiter.withCallback(
            AcquireSpec.of(Request.ALL, Waits.NANOS_MAX, time.nanos(), LockOptions.NONE, false),
            () -> {});
    new LocalQueue(queue.client(), new ResourceId(ResourceKind.LOCK, "other"))
        .addWaiter(waiterAwaitingRenewal);

    time.advance(Duration.ofMillis(1));
    assertThat(lease.held(time.nanos())).isFalse();
    assertThat(waiterAwaitingRenewal.state()).isEqualTo(Waiter.State.WAITING);

    time.advance(TTL.dividedBy(2));
    assertThat(lease.held(time.nanos())).isTrue();
    assertThat(waiterAwaitingRenewal.state()).isEqualTo(Waiter.State.GRANTED);
  }

  @Test
  void timeoutWhileGrantAwaitsRenewal_failsAsUnavailable_notAsBusy() {
    acquire();
    store.renewal = new CompletableFuture<>();
    time.suspend(TTL.dividedBy(2));
    Waiter waiter =
        Waiter.withCallback(
            AcquireSpec.of(Request.ALL, Waits.NANOS_MAX, time.nanos(), LockOptions.NONE, false),
            () -> {});
    LocalQueue freeLockQueue =
        new LocalQueue(queue.client(), new ResourceId(ResourceKind.LOCK, "free"));
    freeLockQueue.addWaiter(waiter);

    assertThat(freeLockQueue.timeOut(waiter)).isTrue();

    assertThat(waiter.failure()).isInstanceOf(StoreUnavailableException.class);
  }

  @Test
  void reconnectSentBeforeSystemSuspend_doesNotRevalidateSession() {
    EngineLease lease = acquire();
    time.advance(Duration.ofMillis(100));
    long sentNanos = time.nanos();
    time.suspend(TTL.dividedBy(2));
    store.renewal = new CompletableFuture<>();

    store.listener.onAttached(sentNanos, false, Set.of());
    assertThat(lease.held(time.nanos())).isFalse();

    store.renewal.complete(RenewAnswer.RENEWED);
    assertThat(lease.held(time.nanos())).as("after a renewal").isTrue();
  }

  @Test
  void queueWithSingleLease_discardsLockState_andRebuildsItOnDemand() {
    EngineLease lease = acquire();
    LockState before = queue.read(queue::lockState);
    assertThat(queue.read(queue::lockState)).isNotSameAs(before);
    assertThat(queue.exclusiveLease()).isSameAs(lease);

    store.listener.onDetached();
    assertThat(queue.read(() -> queue.outage().isAvailable())).isFalse();
    store.listener.onAttached(time.nanos(), false, Set.of());
    Waiter next = Waiter.withCallback(lease.spec(), () -> {});
    queue.addWaiter(next);

    assertThat(queue.release(lease)).isCompletedWithValue(ReleaseOutcome.HANDED_OFF);
    assertThat(queue.exclusiveLease()).isSameAs(next.lease());
  }

  @Test
  void localHandoff_setsYieldHintOnlyWhileAnotherHandoffIsAllowed() {
    EngineLease lease = acquire();
    store.listener.onOthersWait(lease.request().id());
    List<Boolean> yieldHints = new ArrayList<>();

    for (int i = 0; i < 16; i++) {
      queue.addWaiter(
          Waiter.withCallback(
              lease.spec(),
              () ->
                  yieldHints.add(
                      queue.handingOff
                          && queue.read(
                              () -> queue.lockState().exclusive().shouldYieldToPreviousHolder()))));
      assertThat(queue.release(queue.exclusiveLease()))
          .isCompletedWithValue(ReleaseOutcome.HANDED_OFF);
    }

    assertThat(yieldHints).hasSize(16).containsOnlyOnce(false).endsWith(false);
  }

  @Test
  void unsentRequest_isNotListedForVerificationAfterFailover() {
    EngineLease lease = acquire();
    store.down = true;
    LockOptions fair = LockOptions.NONE.withFair(true);
    queue.addWaiter(
        Waiter.withCallback(
            AcquireSpec.of(Request.ALL, Waits.NANOS_MAX, time.nanos(), fair, false), () -> {}));

    assertThat(store.listener.known()).extracting(Known::id).containsExactly(lease.request().id());
  }

  @Test
  void secondGrant_losesAndReleasesTheLease() {
    EngineLease lease = acquire();
    store.listener.onGrant(lease.request().id(), lock, new Grant(8, false));
    assertThat(lease.lossReason()).isEqualTo(LossReason.STORE_SAID);
    assertThat(lease.held(time.nanos())).isFalse();
    assertThat(store.released).containsExactly(store.requested.get(0));
    assertThat(queue.exclusiveLease()).isNull();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # events (ok: the call succeeds)    | state      | calls after the first "open"
          ok                                  | REQUESTING | request
          fail backoff ok                     | IN_DOUBT   | open request
          cancel ok                           | DONE       | ''
          cancel fail backoff                 | DONE       | ''
          cancel                              | DONE       | ''
          down ok cancel                      | DONE       | ''
          down ok up backoff                  | IN_DOUBT   | request
          ok fail down backoff                | IN_DOUBT   | request request
          ok ok                               | GRANTED    | request
          ok refused                          | DONE       | request
          ok gone                             | DONE       | request open
          ok denied                           | RELEASING  | request release
          ok fail backoff                     | IN_DOUBT   | request request
          ok fail push backoff                | GRANTED    | request
          ok detach fail backoff              | IN_DOUBT   | request
          ok detach fail attach               | IN_DOUBT   | request request
          ok queued                           | QUEUED     | request
          ok queued poll poll fail            | QUEUED     | request request
          ok queued push                      | GRANTED    | request
          ok push queued                      | GRANTED    | request
          ok suspend ok                       | AWAITING_RENEWAL | request
          ok suspend ok renew                 | GRANTED    | request
          ok suspend ok cancel renew          | RELEASING  | request release
          ok cancel push                      | RELEASING  | request
          ok cancel ok                        | RELEASING  | request release
          ok cancel queued ok                 | DONE       | request release
          ok cancel refused                   | DONE       | request
          ok cancel fail backoff              | RELEASING  | request release
          ok ok release fail backoff ok       | DONE       | request release release
          ok ok shrink ok                     | GRANTED    | request shrink
          ok ok shrink shrink ok              | SHRINKING  | request shrink shrink
          ok ok shrink fail backoff           | SHRINKING  | request shrink shrink
          ok ok shrink notHolding             | DONE       | request shrink
          ok ok shrink release fail           | RELEASING  | request shrink release
          ok push shrink queued               | SHRINKING  | request shrink
          ok ok missing                       | RELEASING  | request release
          ok ok missingOnAttach               | DONE       | request
          ok ok sessionLost                   | DONE       | request
          """)
  void eventSequence_leadsToExpectedStateAndCalls(String events, RequestState state, String calls) {
    store.manual = true;
    LockOptions fair = LockOptions.NONE.withFair(true);
    Waiter waiter =
        Waiter.withCallback(
            AcquireSpec.of(Request.ALL, Waits.NANOS_MAX, time.nanos(), fair, false), () -> {});
    queue.addWaiter(waiter);
    StoreRequest request = waiter.dedicatedRequest();
    store.calls.clear();

    for (String event : events.split(" ", -1)) {
      apply(event, request, waiter);
    }

    assertThat(request.state()).isEqualTo(state);
    assertThat(String.join(" ", store.calls)).isEqualTo(calls);
    assertThat(request.released().isDone()).isEqualTo(state == RequestState.DONE);
  }

  private void apply(String event, StoreRequest request, Waiter waiter) {
    CompletableFuture<Object> call = store.inFlight;
    switch (event) {
      case "ok" -> call.complete(store.defaultResponse);
      case "queued" -> call.complete(new RequestAnswer.Queued(1, TTL));
      case "refused" -> call.complete(new RequestAnswer.Refused());
      case "gone" -> call.complete(new RequestAnswer.Gone());
      case "notHolding" -> call.complete(ShrinkAnswer.NOT_HOLDING);
      case "fail" -> call.completeExceptionally(new TimeoutException());
      case "denied" -> call.completeExceptionally(new StoreRefusedException("no", "k", "", null));
      case "backoff" -> time.advance(Duration.ofMillis(50));
      case "renew" -> time.advance(TTL.dividedBy(3));
      case "suspend" -> time.suspend(TTL);
      case "push" -> store.listener.onGrant(request.id(), lock, new Grant(7, false));
      case "poll" -> store.listener.onRefused(request.id());
      case "down" -> store.down = true;
      case "up" -> store.down = false;
      case "detach" -> store.listener.onDetached();
      case "attach" -> store.listener.onAttached(time.nanos(), false, Set.of());
      case "missing" -> store.listener.onMissing(Set.of(request.id()));
      case "missingOnAttach" -> store.listener.onAttached(time.nanos(), true, Set.of(request.id()));
      case "sessionLost" -> store.listener.onGone();
      case "cancel" -> queue.withdraw(waiter);
      case "release" -> queue.transition(request::withdraw);
      case "shrink" -> {
        var _ =
            queue.transitionAndGet(
                effects -> request.shrink(request.units() == 2 ? 1 : 2, effects));
      }
      default -> throw new AssertionError(event);
    }
  }

  private final class FakeQueueServices implements QueueServices {

    private final ErrorDetailLimiters errorDetailLimiters = new ErrorDetailLimiters();
    private final Backlog backlog = new Backlog(100, "");
    private final AtomicLong ids = new AtomicLong();

    @Override
    public EngineContext context() {
      return context;
    }

    @Override
    public CompletableFuture<ClientSession> session(ResourceId resource) {
      return sessionManager.session();
    }

    @Override
    public ShardFlowControl flowControl(ResourceId resource) {
      return sessionManager.flowControl();
    }

    @Override
    public AsyncReleases asyncReleases() {
      return new AsyncReleases(context);
    }

    @Override
    public GrantCache grantCache() {
      return new GrantCache();
    }

    @Override
    public ExtensionTimer extensionTimer() {
      throw new UnsupportedOperationException();
    }

    @Override
    public StoreHealth storeHealth() {
      return new StoreHealth(context);
    }

    @Override
    public ErrorDetailLimiters errorDetailLimiters() {
      return errorDetailLimiters;
    }

    @Override
    public Backlog backlog() {
      return backlog;
    }

    @Override
    public RequestId nextRequestId() {
      return new RequestId("r" + ids.incrementAndGet());
    }

    @Override
    public boolean closed() {
      return false;
    }

    @Override
    public ReentrantLock mutex(ResourceId resource) {
      return new ReentrantLock();
    }

    @Override
    public boolean interruptOnLoss() {
      return false;
    }

    @Override
    public Duration sessionTtl() {
      return TTL;
    }

    @Override
    public ClosingTasks closingTasks() {
      return new ClosingTasks();
    }

    @Override
    public void retire(LocalQueue retired) {}

    @Override
    public void trackLostHold(ThreadHold hold) {}

    @Override
    public void untrackLostHold(ThreadHold hold) {}
  }

  /** Responds at once, or on demand if {@code manual} is set. */
  private static final class FakeStore implements LockStore, StoreSession {

    private final List<RequestId> requested = new CopyOnWriteArrayList<>();
    private final List<RequestId> released = new CopyOnWriteArrayList<>();
    private final List<String> calls = new ArrayList<>();
    private boolean manual;
    private boolean down;
    private CompletableFuture<RenewAnswer> renewal = completed(RenewAnswer.RENEWED);
    private Duration renewalLag = Duration.ZERO;
    private SessionListener listener;
    private CompletableFuture<Object> inFlight = completed(null);
    private Object defaultResponse;

    // The event table in the test above completes each call with a response of the matching type.
    @SuppressWarnings("unchecked")
    private <T> CompletionStage<T> respond(String call, T response) {
      if (!manual) {
        return completed(response);
      }
      calls.add(inFlight.isDone() ? call : "OVERLAP");
      defaultResponse = response;
      inFlight = new CompletableFuture<>();
      return (CompletionStage<T>) inFlight;
    }

    @Override
    public Optional<HoldfastException> unavailable(String name) {
      return Optional.<HoldfastException>of(new StoreUnavailableException("down", name, "", null))
          .filter(failure -> down);
    }

    private static <T> CompletableFuture<T> completed(T value) {
      return CompletableFuture.completedFuture(value);
    }

    @Override
    public CompletionStage<RequestAnswer> request(Request request) {
      requested.add(request.id());
      return respond("request", GRANT);
    }

    @Override
    public CompletionStage<ReleaseAnswer> release(ResourceId resource, RequestId id) {
      released.add(id);
      return respond("release", new ReleaseAnswer(ReleaseAnswer.Outcome.NOT_HOLDING, false));
    }

    @Override
    public long renewedFrom(long sentNanos) {
      return sentNanos - renewalLag.toNanos();
    }

    @Override
    public CompletionStage<RenewAnswer> renew(List<Known> held) {
      return renewal;
    }

    @Override
    public CompletionStage<HoldAnswer> extendLeaseTime(
        ResourceId resource, RequestId id, Duration leaseTime) {
      throw new UnsupportedOperationException();
    }

    @Override
    public CompletionStage<SettleAnswer> settle(
        ResourceId resource, RequestId id, Duration leaseTime) {
      throw new AssertionError("unexpected call");
    }

    @Override
    public CompletionStage<ShrinkAnswer> shrink(ResourceId resource, RequestId id, int units) {
      return respond("shrink", ShrinkAnswer.SHRUNK);
    }

    @Override
    public CompletionStage<PermitsAnswer> changePermits(PermitsChange change) {
      throw new AssertionError("unexpected call");
    }

    @Override
    public CompletionStage<Optional<Permits>> permits(ResourceId semaphore) {
      throw new AssertionError("unexpected call");
    }

    @Override
    public CompletionStage<LatchAnswer> latch(LatchRequest request) {
      throw new AssertionError("unexpected call");
    }

    @Override
    public CompletionStage<Void> acknowledge(RequestId id) {
      throw new AssertionError("unexpected call");
    }

    @Override
    public CompletionStage<ListPage> list(NamePattern pattern, String cursor) {
      throw new AssertionError("unexpected call");
    }

    @Override
    public CompletionStage<RevokeAnswer> revoke(
        ResourceId resource, long sequence, OptionalLong token, boolean force) {
      throw new AssertionError("unexpected call");
    }

    @Override
    public CompletionStage<Void> close() {
      return CompletableFuture.completedFuture(null);
    }

    @Override
    public String id() {
      return "session";
    }

    @Override
    public Duration ttl() {
      return TTL;
    }

    @Override
    public CompletionStage<StoreSession> openSession(
        int shard, Duration ttl, SessionListener listener) {
      this.listener = listener;
      return respond("open", this);
    }

    @Override
    public String kind() {
      return "test";
    }

    @Override
    public String address() {
      return "test:";
    }

    @Override
    public boolean sharesUnits() {
      return false;
    }

    @Override
    public Duration commandTimeout() {
      return Duration.ofSeconds(2);
    }

    @Override
    public CompletionStage<Void> connect() {
      return CompletableFuture.completedFuture(null);
    }

    @Override
    public CompletionStage<LockView> inspect(ResourceId resource) {
      throw new AssertionError("unexpected call");
    }
  }
}
