package dev.holdfast.engine.safety;

import static java.util.concurrent.CompletableFuture.failedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.StoreRefusedException;
import dev.holdfast.StoreUnavailableException;
import dev.holdfast.memory.MemoryStoreProvider;
import dev.holdfast.spi.HoldAnswer;
import dev.holdfast.spi.LockStore;
import dev.holdfast.spi.Request;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.SessionListener;
import dev.holdfast.spi.StoreAddress;
import dev.holdfast.spi.StoreContext;
import dev.holdfast.spi.StoreSession;
import dev.holdfast.store.support.BatchExtender;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * One client's link to an in-memory store. A test can fail, delay or interrupt the calls of {@link
 * LockStore} and {@link StoreSession}, which it selects by method name.
 */
@SuppressWarnings("FutureReturnValueIgnored") // The proxies return the futures as objects.
final class ScriptedStore {

  private interface Script {
    Object run(Supplier<Object> call);
  }

  private final String spaceName;
  private final InlineDelivery delivery;
  private final Map<String, Queue<Script>> nextCalls = new HashMap<>();
  private final Map<String, Script> allCalls = new HashMap<>();
  private final List<Runnable> delayedResponses = new ArrayList<>();
  private SessionListener listener;
  private Request lastRequest;
  private boolean dropsNotifications;
  private boolean extendsInBatches;

  ScriptedStore(String spaceName, InlineDelivery delivery) {
    this.spaceName = spaceName;
    this.delivery = delivery;
  }

  LockStore create(StoreContext context) {
    LockStore store =
        new MemoryStoreProvider()
            .create(
                StoreAddress.parse("memory://" + spaceName),
                new StoreContext("test", "host", 1, context.time(), delivery));
    return proxy(
        LockStore.class,
        (self, method, arguments) ->
            method.getName().equals("openSession")
                ? run("openSession", () -> openSession(store, arguments))
                : forward(store, method, arguments));
  }

  /** The listener of the latest session, to which a test can report the store's events. */
  SessionListener events() {
    return listener;
  }

  Request lastRequest() {
    return lastRequest;
  }

  /** Makes each session that opens from now on a {@link BatchExtender}. */
  void extendInBatches() {
    extendsInBatches = true;
  }

  void dropNotifications() {
    dropsNotifications = true;
  }

  /** Lets the next call take effect, and returns the action that delivers its response. */
  Runnable delayNextResponse(String method) {
    CompletableFuture<Void> gate = new CompletableFuture<>();
    onNext(
        method,
        call -> gate.thenCombine((CompletionStage<?>) call.get(), (open, answer) -> answer));
    Runnable deliver = () -> gate.complete(null);
    delayedResponses.add(deliver);
    return deliver;
  }

  /** Lets the next call take effect, and runs an action before its response arrives. */
  void beforeNextResponse(String method, Runnable action) {
    onNext(
        method,
        call -> {
          Object response = call.get();
          action.run();
          return response;
        });
  }

  void loseNextResponse(String method) {
    loseNextResponse(method, () -> {});
  }

  /** Lets the next call take effect, runs an action, and then fails the call. */
  void loseNextResponse(String method, Runnable action) {
    onNext(
        method,
        call -> {
          var _ = call.get();
          action.run();
          return unavailable();
        });
  }

  /** Returns the action that delivers a copy of the next call. */
  Runnable duplicateNext(String method) {
    CompletableFuture<Void> gate = new CompletableFuture<>();
    onNext(
        method,
        call -> {
          var _ = gate.thenApply(open -> call.get());
          return call.get();
        });
    return () -> gate.complete(null);
  }

  /** Leaves one call alone, so that the following script applies to the call after it. */
  void passNext(String method) {
    onNext(method, Supplier::get);
  }

  void failNext(String method) {
    onNext(method, call -> unavailable());
  }

  void refuseNext(String method) {
    onNext(
        method, call -> failedFuture(new StoreRefusedException("injected", "", spaceName, null)));
  }

  void failAll(String method) {
    answerAll(method, ScriptedStore::unavailable);
  }

  /** Answers every call that has no other script, without reaching the store. */
  <T> void answerAll(String method, Supplier<T> result) {
    allCalls.put(checked(method), call -> result.get());
  }

  /** Removes all scripts, and delivers the delayed responses. */
  void heal() {
    nextCalls.clear();
    allCalls.clear();
    dropsNotifications = false;
    delayedResponses.forEach(Runnable::run);
  }

  private void onNext(String method, Script script) {
    nextCalls.computeIfAbsent(checked(method), name -> new ArrayDeque<>()).add(script);
  }

  private static String checked(String method) {
    assertThat(
            Stream.of(LockStore.class, StoreSession.class, BatchExtender.class)
                .flatMap(type -> Arrays.stream(type.getMethods()))
                .map(Method::getName))
        .contains(method);
    return method;
  }

  private static Object unavailable() {
    return failedFuture(new StoreUnavailableException("injected", "", "test", null));
  }

  private Object openSession(LockStore store, Object[] options) {
    SessionListener target = (SessionListener) options[2];
    listener = target;
    SessionListener lossy =
        proxy(
            SessionListener.class,
            (self, method, arguments) ->
                dropsNotifications ? null : invoke(target, method, arguments));
    return store
        .openSession((int) options[0], (Duration) options[1], lossy)
        .thenApply(this::scripted);
  }

  private record Batches(StoreSession session) implements BatchExtender {
    private record Held(ResourceId resource, RequestId id) implements Holder {}

    @Override
    public Holder holder(ResourceId resource, RequestId id) {
      return new Held(resource, id);
    }

    @Override
    public CompletionStage<BitSet> extendLeaseTimes(List<Extension> extensions) {
      CompletionStage<BitSet> result = CompletableFuture.completedFuture(new BitSet());
      for (int i = 0; i < extensions.size(); i++) {
        int index = i;
        Held held = (Held) extensions.get(i).holder();
        Duration leaseTime = Duration.ofNanos(extensions.get(i).leaseNanos());
        result =
            result.thenCombine(
                session.extendLeaseTime(held.resource(), held.id(), leaseTime),
                (stored, answer) -> {
                  stored.set(index, answer == HoldAnswer.STORED);
                  return stored;
                });
      }
      return result;
    }
  }

  private StoreSession scripted(StoreSession session) {
    if (extendsInBatches) {
      Batches batches = new Batches(session);
      return (StoreSession)
          Proxy.newProxyInstance(
              StoreSession.class.getClassLoader(),
              new Class<?>[] {StoreSession.class, BatchExtender.class},
              (self, method, arguments) ->
                  forward(
                      method.getDeclaringClass() == BatchExtender.class ? batches : session,
                      method,
                      arguments));
    }
    return proxy(
        StoreSession.class, (self, method, arguments) -> forward(session, method, arguments));
  }

  private Object forward(Object target, Method method, Object[] arguments) {
    if (arguments != null && arguments[0] instanceof Request request) {
      lastRequest = request;
    }
    return run(method.getName(), () -> invoke(target, method, arguments));
  }

  private Object run(String method, Supplier<Object> call) {
    Queue<Script> next = nextCalls.get(method);
    Script script =
        next == null || next.isEmpty()
            ? allCalls.getOrDefault(method, Supplier::get)
            : next.remove();
    return script.run(() -> {
      Object result = call.get();
      if (result instanceof CompletionStage) {
        delivery.deliverAll();
      }
      return result;
    });
  }

  private static Object invoke(Object target, Method method, Object[] arguments) {
    try {
      return method.invoke(target, arguments);
    } catch (ReflectiveOperationException failure) {
      throw new IllegalStateException(failure);
    }
  }

  private static <T> T proxy(Class<T> type, InvocationHandler handler) {
    return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
  }
}
