package dev.holdfast.engine.safety;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockKind;
import dev.holdfast.LockListener;
import dev.holdfast.LockView;
import dev.holdfast.LossReason;
import dev.holdfast.engine.InterceptedClients;
import dev.holdfast.engine.session.Callbacks;
import dev.holdfast.engine.session.EngineContext;
import dev.holdfast.engine.session.ManualTime;
import dev.holdfast.memory.MemorySpaceView;
import dev.holdfast.spi.LockStore;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.spi.StoreContext;
import dev.holdfast.spi.Token;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import org.junit.jupiter.api.AfterEach;

/**
 * Two clients of one in-memory store, on one thread and in virtual time. The test scripts the calls
 * of {@link #client}, while {@link #rival} is undisturbed. Sessions are renewed every 10 s.
 */
abstract class SafetyFixture {

  /** The default TTL of 30 s, less 1% for clock drift and 500 ms for an undetected suspend. */
  static final Duration VALIDITY = ofMillis(29_200);

  static final Duration WAIT = ofMinutes(10);
  static final ResourceId LOCK = new ResourceId(ResourceKind.LOCK, "k");

  private final List<LockClient> clients = new ArrayList<>();
  private final List<ScriptedStore> links = new ArrayList<>();
  private final InlineDelivery delivery = new InlineDelivery();

  /** The releases and losses that the clients' listener has seen. */
  final List<String> endings = new ArrayList<>();

  private final LockListener listener =
      new LockListener() {
        @Override
        public void onRelease(LockKind kind, String name, Duration held, boolean handedOff) {
          endings.add("released");
        }

        @Override
        public void onLost(
            LockKind kind, String name, long fencingToken, Duration held, LossReason reason) {
          endings.add(reason.name());
        }
      };

  final String spaceName = UUID.randomUUID().toString();
  final ManualTime time = new ManualTime();
  final MemorySpaceView space = MemorySpaceView.open(spaceName, time);
  final ScriptedStore store = linkTo(spaceName);
  final LockClient client = connect(store::create);
  final LockClient rival = connect(linkTo(spaceName)::create);
  final DistributedLock lock = client.lock("k");

  @AfterEach
  void closeClients() {
    links.forEach(ScriptedStore::heal);
    runRetries();
    clients.forEach(each -> each.shutdown(Duration.ZERO));
    space.close();
  }

  final ScriptedStore linkTo(String name) {
    ScriptedStore link = new ScriptedStore(name, delivery);
    links.add(link);
    return link;
  }

  final LockClient connectWithAsyncRelease() {
    return connect(store::create, Runnable::run, true);
  }

  /** Its callbacks run only when the test advances the time. */
  final LockClient connectWithDeferredCallbacks() {
    return connect(store::create, task -> time.schedule(task, 0), false);
  }

  final LockClient connect(Function<StoreContext, LockStore> factory) {
    return connect(factory, Runnable::run, false);
  }

  private LockClient connect(
      Function<StoreContext, LockStore> factory, Executor executor, boolean asyncRelease) {
    LockStore created = factory.apply(new StoreContext("test", "host", 1, time, time));
    resultOf(created.connect().toCompletableFuture());
    EngineContext context =
        new EngineContext(
            created,
            time,
            time,
            new Callbacks(/* executor= */ null, executor, time, List.of(listener)));
    LockClient connected =
        InterceptedClients.client(context, ofSeconds(30), asyncRelease, List.of());
    clients.add(connected);
    return connected;
  }

  /** Advances beyond the delay of a retry, but far less than the interval of renewals and polls. */
  final void runRetries() {
    time.advance(ofSeconds(1));
  }

  final List<LockView.Holder> holders() {
    return space.inspect(LOCK).holders();
  }

  final List<LockView.Waiter> queueInStore() {
    return space.inspect(LOCK).queue();
  }

  final void endSessions() {
    space.sessions().forEach(space::endSession);
  }

  final void reconnectToAnotherServer() {
    store.events().onAttached(time.nanos(), /* processChanged= */ true, Set.of());
  }

  static Lease acquire(DistributedLock target) {
    return resultOf(target.acquireAsync(WAIT));
  }

  /** The number of the store's grant, which is equal for leases that share or reuse one. */
  static long grantOf(Lease lease) {
    return Token.sequence(lease.fencingToken());
  }

  static <T> T resultOf(CompletableFuture<T> future) {
    assertThat(future).isDone();
    return future.join();
  }

  static void assertFailed(CompletableFuture<?> future, Class<? extends Throwable> type) {
    assertThat(future).isCompletedExceptionally();
    assertThatThrownBy(future::join).hasCauseInstanceOf(type);
  }
}
