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
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.UnaryOperator;

/** Clients of the store in memory that hear other answers to their requests. */
final class ChangedAnswers {

  private ChangedAnswers() {}

  /** A client whose listeners are called on the thread that has news for them. */
  static LockClient client(
      String space,
      Duration ttl,
      UnaryOperator<CompletionStage<RequestAnswer>> change,
      LockListener... listeners) {
    TimerThread timer = new TimerThread(space);
    return client(space, ttl, change, new SystemTime(), timer, List.of(timer::close), listeners);
  }

  static LockClient client(
      String space,
      Duration ttl,
      UnaryOperator<CompletionStage<RequestAnswer>> change,
      TimeSource time,
      Scheduler timer,
      List<Runnable> closers,
      LockListener... listeners) {
    LockStore store =
        new MemoryStoreProvider()
            .create(
                StoreAddress.parse("memory://" + space),
                new StoreContext("a", "host", 42, time, timer));
    var unused = store.connect();
    Callbacks callbacks = new Callbacks(Runnable::run, Runnable::run, time, List.of(listeners));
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
            Optional.empty(),
            List.of(),
            Optional.empty(),
            Optional.empty(),
            Optional.empty(),
            Optional.empty());
    EngineContext context = new EngineContext(changed(store, change), time, timer, callbacks);
    return new HoldfastClient(new ClientParts(context, options, ttl, closers));
  }

  private static LockStore changed(
      LockStore store, UnaryOperator<CompletionStage<RequestAnswer>> change) {
    return changed(
        LockStore.class,
        changed(LockStore.class, store, "takesTogether", takes -> false),
        "openSession",
        opened ->
            ((CompletionStage<?>) opened)
                .thenApply(
                    session ->
                        changed(
                            StoreSession.class,
                            (StoreSession) session,
                            "request",
                            answer -> change.apply(answered(answer)))));
  }

  private static CompletionStage<RequestAnswer> answered(Object answer) {
    return ((CompletionStage<?>) answer).thenApply(RequestAnswer.class::cast);
  }

  private interface Change {
    Object to(Object result);
  }

  private static <T> T changed(Class<T> type, T real, String method, Change change) {
    return type.cast(
        Proxy.newProxyInstance(
            type.getClassLoader(),
            new Class<?>[] {type},
            (proxy, called, arguments) -> {
              try {
                Object result = called.invoke(real, arguments);
                return called.getName().equals(method) ? change.to(result) : result;
              } catch (InvocationTargetException failed) {
                throw failed.getCause();
              }
            }));
  }
}
