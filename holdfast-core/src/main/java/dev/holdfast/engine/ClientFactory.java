package dev.holdfast.engine;

import dev.holdfast.HoldfastException;
import dev.holdfast.LockClient;
import dev.holdfast.engine.queue.GrantCache;
import dev.holdfast.engine.session.CallbackExecutors;
import dev.holdfast.engine.session.Callbacks;
import dev.holdfast.engine.session.EngineContext;
import dev.holdfast.engine.session.Failures;
import dev.holdfast.engine.session.LeaseLogs;
import dev.holdfast.engine.time.SystemTime;
import dev.holdfast.engine.time.TimerThread;
import dev.holdfast.engine.time.Waits;
import dev.holdfast.spi.CredentialsSource;
import dev.holdfast.spi.DurationText;
import dev.holdfast.spi.LinkageErrors;
import dev.holdfast.spi.LockStore;
import dev.holdfast.spi.LockStoreProvider;
import dev.holdfast.spi.Scheduler;
import dev.holdfast.spi.StoreAddress;
import dev.holdfast.spi.StoreContext;
import dev.holdfast.spi.TimeSource;
import dev.holdfast.store.moving.MovingStore;
import dev.holdfast.store.support.Blocking;
import dev.holdfast.store.support.ClientThreads;
import dev.holdfast.store.support.SlowStart;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Creates clients. This is the API's only entry point into the engine. */
public final class ClientFactory {

  private static final Logger LOGGER = System.getLogger(ClientFactory.class.getName());
  private static final Duration DEFAULT_TTL = Duration.ofSeconds(30);

  private ClientFactory() {}

  /**
   * Connects a client.
   *
   * @param previousUri the store from which the application is moving; null if there is none
   * @param storeOptions store options that override those in the address
   * @param givenProvider creates the store; null to find a provider on the class path
   */
  public static LockClient connect(
      String uri,
      @Nullable String previousUri,
      Map<String, String> storeOptions,
      @Nullable LockStoreProvider givenProvider,
      ClientOptions options) {
    StoreAddress given = StoreAddress.parse(uri).with(storeOptions);
    ReleaseOptions release = ReleaseOptions.of(given);
    StoreAddress address = ReleaseOptions.removeFrom(given);
    LockStoreProvider provider = StoreProviders.find(address, givenProvider);
    Function<StoreContext, LockStore> stores = stores(provider, address, previousUri);
    Duration ttl = options.sessionTtl().orElseGet(() -> ttlOf(address));
    List<Runnable> closeActions = new ArrayList<>();
    ClientThreads threads = new ClientThreads();
    boolean connected = false;
    try {
      EngineContext context = createContext(stores, address, options, closeActions, threads);
      connectStore(context, options, !release.lockCache().isZero());
      LockClient client =
          new HoldfastClient(
              new ClientComponents(context, options, release, ttl, closeActions, threads));
      connected = true;
      return client;
    } catch (HoldfastException e) {
      throw previousUri == null
          ? e
          : PreviousStoreErrors.mark(e, StoreAddress.parse(previousUri), address);
    } catch (LinkageError e) {
      throw LinkageErrors.explain(e, "", address.withoutSecrets()).orElseThrow();
    } finally {
      if (!connected) {
        closeActions.forEach(Runnable::run);
        TimeSource time = new SystemTime();
        threads.awaitEnd(time.nanos() + ClientLifecycle.MIN_THREADS_TIMEOUT_NANOS, time);
      }
    }
  }

  private static Function<StoreContext, LockStore> stores(
      LockStoreProvider provider, StoreAddress address, @Nullable String previousUri) {
    if (previousUri == null) {
      return context -> provider.create(address, context);
    }
    StoreAddress previous =
        PreviousStoreErrors.validating(
            () -> ReleaseOptions.removeFrom(StoreAddress.parse(previousUri)));
    LockStoreProvider previousProvider =
        PreviousStoreErrors.validating(() -> StoreProviders.find(previous, null));
    return context -> {
      // The new store's credentials must not be sent to another server.
      StoreContext plain = context.withoutSecrets();
      LockStore previousStore =
          PreviousStoreErrors.validating(() -> previousProvider.create(previous, plain));
      try {
        return new MovingStore(previousStore, provider.create(address, context), context);
      } catch (RuntimeException | Error invalid) {
        var _ = previousStore.close();
        throw invalid;
      }
    };
  }

  /** Returns the address's {@code ttl} option, or the default. */
  private static Duration ttlOf(StoreAddress address) {
    String text = address.options().get("ttl");
    return text == null ? DEFAULT_TTL : ClientOptions.checkedTtl(DurationText.parse("ttl", text));
  }

  private static EngineContext createContext(
      Function<StoreContext, LockStore> stores,
      StoreAddress address,
      ClientOptions options,
      List<Runnable> closeActions,
      ClientThreads threads) {
    TimeSource time = options.time().orElseGet(SystemTime::new);
    Scheduler scheduler =
        options.scheduler().orElseGet(() -> createTimer("timer", options, closeActions, threads));
    boolean simulated = options.scheduler().isPresent();
    CallbackPool pool =
        new CallbackPool(options.clientName(), simulated ? null : scheduler, threads);
    closeActions.add(pool::close);
    // With an injected scheduler, submit callbacks to the application's executor directly instead
    // of through a pool thread, so that tests are deterministic.
    Executor dispatch = simulated ? Runnable::run : pool.newSerialSubPool();
    CallbackExecutors executors =
        new CallbackExecutors(
            pool.newSubPool(),
            pool.newSubPool(),
            pool.newUrgentSubPool(),
            pool.newSubPool(),
            dispatch);
    Optional<CredentialsSource> credentials =
        options
            .credentials()
            .map(supplier ->
                new CredentialsFetcher(
                    supplier, executors.interrupts(), scheduler, address.withoutSecrets()));
    Scheduler waitTimer =
        simulated ? scheduler : createTimer("waits", options, closeActions, threads);
    SlowStart slowStart = simulated ? SlowStart.NONE : new SlowStart(time, waitTimer, threads);
    LockStore store =
        stores.apply(
            new StoreContext(
                options.clientName(),
                HostName.local(),
                ProcessHandle.current().pid(),
                time,
                scheduler,
                threads,
                slowStart,
                options.tls(),
                credentials));
    Executor executor = options.callbackExecutor().orElse(null);
    Callbacks callbacks = new Callbacks(executor, executors, time, options.listeners());
    LeaseLogs logs =
        LeaseLogs.of(time, scheduler, simulated ? Runnable::run : pool.newSerialSubPool());
    return new EngineContext(store, time, scheduler, waitTimer, callbacks, logs, slowStart);
  }

  private static Scheduler createTimer(
      String purpose, ClientOptions options, List<Runnable> closeActions, ClientThreads threads) {
    TimerThread timer =
        new TimerThread("holdfast-" + purpose + "-" + options.clientName(), threads);
    closeActions.add(timer::close);
    return timer;
  }

  private static void connectStore(
      EngineContext context, ClientOptions options, boolean cachingEnabled) {
    LockStore store = context.store();
    context.slowStart().observe();
    CompletableFuture<Void> connecting = store.connect().toCompletableFuture();
    context.slowStart().continueUntil(connecting);
    RuntimeException failure =
        options.lazyConnect() ? null : awaitConnection(context, connecting, options.connectWait());
    if (failure == null && cachingEnabled) {
      failure = checkCaching(store, connecting);
    }
    if (failure == null) {
      return;
    }
    CompletableFuture<Void> closing = store.close().toCompletableFuture();
    try {
      var _ = Blocking.await(closing, store.commandTimeout().toNanos(), context.time());
    } catch (RuntimeException closeFailure) {
      failure.addSuppressed(closeFailure);
    }
    throw failure;
  }

  /**
   * Waits for the first connection. Returns null if the store is usable, and otherwise the failure.
   * After a timeout, {@link LockStore#missing} tells why the store is not usable yet, or is empty
   * if it is.
   */
  private static @Nullable HoldfastException awaitConnection(
      EngineContext context, CompletableFuture<Void> connecting, Duration wait) {
    try {
      return context.slowStart().await(connecting, Waits.checkedNanos(wait), context.time())
          ? null
          : context.store().missing(wait).orElse(null);
    } catch (RuntimeException cause) {
      return Failures.of(cause, context.store().address());
    }
  }

  /**
   * Returns an exception if the store is known not to support lock caching, and otherwise null. If
   * that becomes known only once it has connected, logs a warning instead.
   */
  private static @Nullable IllegalArgumentException checkCaching(
      LockStore store, CompletableFuture<Void> connecting) {
    if (!store.notifiesHolders()) {
      return new IllegalArgumentException(
          GrantCache.unsupportedMessage(store)
              + "; remove lockCache (in Spring Boot, holdfast.lock-cache)");
    }
    var _ =
        connecting.thenRun(() -> {
          if (!store.notifiesHolders()) {
            LOGGER.log(
                Level.WARNING,
                "{0}; lockCache has no effect",
                GrantCache.unsupportedMessage(store));
          }
        });
    return null;
  }
}
