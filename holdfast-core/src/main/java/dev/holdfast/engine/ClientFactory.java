package dev.holdfast.engine;

import dev.holdfast.HoldfastException;
import dev.holdfast.LockClient;
import dev.holdfast.engine.session.CallbackLanes;
import dev.holdfast.engine.session.Callbacks;
import dev.holdfast.engine.session.EngineContext;
import dev.holdfast.engine.session.Failures;
import dev.holdfast.engine.time.Blocking;
import dev.holdfast.engine.time.SystemTime;
import dev.holdfast.engine.time.TimerThread;
import dev.holdfast.engine.time.Waits;
import dev.holdfast.spi.CredentialsSource;
import dev.holdfast.spi.DurationText;
import dev.holdfast.spi.LockStore;
import dev.holdfast.spi.LockStoreProvider;
import dev.holdfast.spi.Scheduler;
import dev.holdfast.spi.StoreAddress;
import dev.holdfast.spi.StoreContext;
import dev.holdfast.spi.TimeSource;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/** Makes clients: the one door from the API to the engine. */
public final class ClientFactory {

  private static final Duration TTL = Duration.ofSeconds(30);

  private ClientFactory() {}

  /**
   * Connects a client.
   *
   * @param storeOptions options of the store, which win over those of the address
   */
  public static LockClient connect(
      String uri, Map<String, String> storeOptions, ClientOptions options) {
    StoreAddress address = StoreAddress.parse(uri).with(storeOptions);
    LockStoreProvider provider = StoreProviders.find(address);
    Duration ttl = options.sessionTtl().orElseGet(() -> ttlOf(address));
    List<Runnable> owned = new ArrayList<>();
    boolean connected = false;
    try {
      EngineContext context = context(provider, address, options, owned);
      connectStore(context, options);
      LockClient client = new HoldfastClient(new ClientParts(context, options, ttl, owned));
      connected = true;
      return client;
    } finally {
      if (!connected) {
        owned.forEach(Runnable::run);
      }
    }
  }

  /** The address may name the TTL. */
  private static Duration ttlOf(StoreAddress address) {
    String text = address.options().get("ttl");
    return text == null ? TTL : ClientOptions.checkedTtl(DurationText.parse("ttl", text));
  }

  private static EngineContext context(
      LockStoreProvider provider,
      StoreAddress address,
      ClientOptions options,
      List<Runnable> owned) {
    TimeSource time = options.time().orElseGet(SystemTime::new);
    Scheduler scheduler = options.scheduler().orElseGet(() -> timer("timer", options, owned));
    boolean simulated = options.scheduler().isPresent();
    CallbackPool pool = new CallbackPool(options.clientName(), simulated ? null : scheduler);
    owned.add(pool::close);
    // A test that controls time needs its executor to receive the tasks deterministically.
    Executor dispatch = simulated ? Runnable::run : pool.serialLane();
    CallbackLanes lanes =
        new CallbackLanes(pool.lane(), pool.lane(), pool.urgentLane(), pool.lane(), dispatch);
    Optional<CredentialsSource> credentials =
        options
            .credentials()
            .map(
                supplier ->
                    new CredentialsFetcher(
                        supplier, lanes.interrupts(), scheduler, address.withoutSecrets()));
    LockStore store =
        provider.create(
            address,
            new StoreContext(
                options.clientName(),
                HostName.local(),
                ProcessHandle.current().pid(),
                time,
                scheduler,
                options.tls(),
                credentials));
    Executor executor = options.callbackExecutor().orElse(null);
    Callbacks callbacks = new Callbacks(executor, lanes, time, options.listeners());
    Scheduler waitTimer = simulated ? scheduler : timer("waits", options, owned);
    return new EngineContext(store, time, scheduler, waitTimer, callbacks);
  }

  private static Scheduler timer(String job, ClientOptions options, List<Runnable> owned) {
    TimerThread timer = new TimerThread("holdfast-" + job + "-" + options.clientName());
    owned.add(timer::close);
    return timer;
  }

  private static void connectStore(EngineContext context, ClientOptions options) {
    LockStore store = context.store();
    CompletableFuture<Void> connecting = store.connect().toCompletableFuture();
    if (options.lazyConnect()) {
      return;
    }
    long limit = Waits.checkedNanos(options.connectWait());
    HoldfastException failure;
    try {
      if (Blocking.await(connecting, limit, context.time())) {
        return;
      }
      Optional<HoldfastException> missing = store.missing(options.connectWait());
      if (missing.isEmpty()) {
        return;
      }
      failure = missing.get();
    } catch (RuntimeException cause) {
      failure = Failures.of(cause, store.address());
    }
    CompletableFuture<Void> closing = store.close().toCompletableFuture();
    try {
      var unused = Blocking.await(closing, store.commandTimeout().toNanos(), context.time());
    } catch (RuntimeException closeFailure) {
      failure.addSuppressed(closeFailure);
    }
    throw failure;
  }
}
