package dev.holdfast.tck.moving;

import static dev.holdfast.tck.fixture.Waits.await;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.memory.MemoryStoreProvider;
import dev.holdfast.spi.LockStore;
import dev.holdfast.spi.LockStoreProvider;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.spi.SessionListener;
import dev.holdfast.spi.StoreAddress;
import dev.holdfast.spi.StoreContext;
import dev.holdfast.spi.StoreSession;
import dev.holdfast.store.moving.MovingStore;
import dev.holdfast.tck.memory.MemoryUnderTest;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** One store loses its grant, and gives the lock to a rival, while the other is being called. */
class LossDuringGrantTest {

  private static final Duration WAIT = Duration.ofSeconds(20);
  private static final ResourceId LOCK = new ResourceId(ResourceKind.LOCK, "a");

  private final MemoryUnderTest previous = new MemoryUnderTest();
  private final MemoryUnderTest next = new MemoryUnderTest();
  private final LockClient onlyPrevious = LockClient.connect(previous.uri());
  private final LockClient onlyNext = LockClient.connect(next.uri());

  /** Actions that run once, before the named method of the next store. */
  private final Map<String, Runnable> before = new ConcurrentHashMap<>();

  private volatile SessionListener previousEvents;
  private final LockClient moving = LockClient.builder(next.uri()).store(new Provider()).connect();

  @AfterEach
  void close() {
    List.of(moving, onlyPrevious, onlyNext).forEach(client -> client.shutdown(Duration.ZERO));
    previous.close();
    next.close();
  }

  @Test
  void failoverOfTheLeadingStore_isNoticedBeforeTheGrant() throws Exception {
    onlyPrevious.raiseTokens(4_000_000_000_000_000_000L);
    CompletableFuture<Lease> rival = new CompletableFuture<>();
    before.put(
        "raiseSequences",
        () -> {
          previousEvents.onDetached();
          previous.forget(LOCK);
          previousEvents.onAttached(System.nanoTime(), true, Set.of());
          rival.complete(onlyPrevious.lock("a").acquireAsync(WAIT).join());
        });

    CompletableFuture<Lease> waiting = moving.lock("a").acquireAsync(WAIT);

    await("a grant or a wait")
        .until(() ->
            waiting.isDone()
                || (rival.isDone() && !onlyPrevious.lock("a").inspect().queue().isEmpty()));
    assertThat(waiting).isNotDone();
    rival.get().close();
    assertThat(waiting.get(20, SECONDS).fencingToken()).isGreaterThan(rival.get().fencingToken());
  }

  @Test
  void leaseTime_doesNotRunInOneStore_whileTheRequestWaitsInTheOther() throws Exception {
    CompletableFuture<Lease> rival = new CompletableFuture<>();
    before.put(
        "settle",
        () -> {
          next.forget(LOCK);
          rival.complete(onlyNext.lock("a").acquireAsync(WAIT).join());
        });

    CompletableFuture<Lease> waiting =
        moving.lock("a").leaseTime(Duration.ofSeconds(10)).acquireAsync(WAIT);

    await("the wait")
        .until(() -> rival.isDone() && !onlyNext.lock("a").inspect().queue().isEmpty());
    assertThat(onlyPrevious.lock("a").inspect().holders().get(0).remaining())
        .as("limited by the session only")
        .isGreaterThan(Duration.ofSeconds(10));
    rival.get().close();
    assertThat(waiting.get(20, SECONDS).isHeld()).isTrue();
  }

  private final class Provider implements LockStoreProvider {
    @Override
    public Set<String> schemes() {
      return Set.of("memory");
    }

    @Override
    public LockStore create(StoreAddress address, StoreContext context) {
      MemoryStoreProvider memory = new MemoryStoreProvider();
      LockStore first = memory.create(StoreAddress.parse(previous.uri()), context);
      LockStore second = memory.create(address, context);
      return new MovingStore(
          intercept(LockStore.class, first, false),
          intercept(LockStore.class, second, true),
          context);
    }
  }

  private <T> T intercept(Class<T> type, T target, boolean isNext) {
    return type.cast(
        Proxy.newProxyInstance(
            type.getClassLoader(),
            new Class<?>[] {type},
            (proxy, method, arguments) -> {
              Runnable action = isNext ? before.remove(method.getName()) : null;
              if (action != null) {
                action.run();
              }
              Object result = method.invoke(target, arguments);
              if (!method.getName().equals("openSession")) {
                return result;
              }
              if (!isNext) {
                previousEvents = (SessionListener) arguments[2];
              }
              return ((CompletionStage<?>) result)
                  .thenApply(
                      session -> intercept(StoreSession.class, (StoreSession) session, isNext));
            }));
  }
}
