package dev.holdfast.engine;

import dev.holdfast.LockClient;
import dev.holdfast.LockListener;
import dev.holdfast.engine.session.Callbacks;
import dev.holdfast.engine.session.EngineContext;
import dev.holdfast.engine.time.SystemTime;
import dev.holdfast.engine.time.TimerThread;
import dev.holdfast.memory.MemoryStoreProvider;
import dev.holdfast.spi.LockStore;
import dev.holdfast.spi.RequestAnswer;
import dev.holdfast.spi.Scheduler;
import dev.holdfast.spi.StoreAddress;
import dev.holdfast.spi.StoreContext;
import dev.holdfast.spi.StoreSession;
import dev.holdfast.spi.TimeSource;
import dev.holdfast.store.support.ClientThreads;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.UnaryOperator;

/** Creates in-memory clients whose responses to lock requests pass through an interceptor. */
public final class InterceptedClients {

  private InterceptedClients() {}

  /** Creates a client whose listeners run on the thread that raises the event. */
  static LockClient client(
      String storeName,
      Duration ttl,
      UnaryOperator<CompletionStage<RequestAnswer>> interceptor,
      LockListener... listeners) {
    TimerThread timer = new TimerThread(storeName);
    return client(
        storeName, ttl, interceptor, new SystemTime(), timer, List.of(timer::close), listeners);
  }

  static LockClient client(
      String storeName,
      Duration ttl,
      UnaryOperator<CompletionStage<RequestAnswer>> interceptor,
      TimeSource time,
      Scheduler timer,
      List<Runnable> closeActions,
      LockListener... listeners) {
    LockStore store =
        new MemoryStoreProvider()
            .create(
                StoreAddress.parse("memory://" + storeName),
                new StoreContext("a", "host", 42, time, timer));
    var _ = store.connect();
    Callbacks callbacks = new Callbacks(Runnable::run, Runnable::run, time, List.of(listeners));
    EngineContext context =
        new EngineContext(intercept(store, interceptor), time, timer, callbacks);
    return client(context, ttl, /* asyncRelease= */ false, closeActions);
  }

  /** Creates a client of a connected store. Unlike the builder, this adds no threads. */
  public static LockClient client(
      EngineContext context, Duration ttl, boolean asyncRelease, List<Runnable> closeActions) {
    ClientOptions options =
        new ClientOptions(
            Optional.empty(),
            "a",
            ttl,
            ttl,
            1000,
            false,
            false,
            false,
            Duration.ZERO,
            Duration.ZERO,
            Optional.empty(),
            List.of(),
            Optional.empty(),
            Optional.empty(),
            Optional.empty(),
            Optional.empty());
    return new HoldfastClient(
        new ClientComponents(
            context,
            options,
            new ReleaseOptions(asyncRelease, Duration.ZERO),
            ttl,
            closeActions,
            new ClientThreads()));
  }

  private static LockStore intercept(
      LockStore store, UnaryOperator<CompletionStage<RequestAnswer>> interceptor) {
    return intercept(
        LockStore.class,
        intercept(LockStore.class, store, "takesTogether", supported -> false),
        "openSession",
        opened ->
            ((CompletionStage<?>) opened)
                .thenApply(session ->
                    intercept(
                        StoreSession.class,
                        (StoreSession) session,
                        "request",
                        answer -> interceptor.apply(castAnswer(answer)))));
  }

  private static CompletionStage<RequestAnswer> castAnswer(Object answer) {
    return ((CompletionStage<?>) answer).thenApply(RequestAnswer.class::cast);
  }

  private interface Interceptor {
    Object apply(Object result);
  }

  private static <T> T intercept(
      Class<T> type, T delegate, String methodName, Interceptor interceptor) {
    return type.cast(
        Proxy.newProxyInstance(
            type.getClassLoader(),
            new Class<?>[] {type},
            (proxy, invokedMethod, arguments) -> {
              try {
                Object result = invokedMethod.invoke(delegate, arguments);
                return invokedMethod.getName().equals(methodName)
                    ? interceptor.apply(result)
                    : result;
              } catch (InvocationTargetException failed) {
                throw failed.getCause();
              }
            }));
  }
}
