package dev.holdfast;

import dev.holdfast.engine.ClientFactory;
import dev.holdfast.engine.ClientOptions;
import dev.holdfast.spi.DurationText;
import dev.holdfast.spi.LockStoreProvider;
import dev.holdfast.spi.Scheduler;
import dev.holdfast.spi.TimeSource;
import dev.holdfast.spi.TlsManagers;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Executor;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.TrustManagerFactory;
import org.jspecify.annotations.Nullable;

/** Options of a {@link LockClient}. Not thread-safe; may be used for several clients. */
public final class LockClientBuilder {

  private static final int CLIENT_NAME_MAX = 128;

  private final String uri;
  private final List<LockListener> listeners = new ArrayList<>();
  private final Map<String, String> storeOptions = new LinkedHashMap<>();
  private @Nullable String previousUri;
  private @Nullable Duration sessionTtl;
  private String clientName = "holdfast";
  private Duration defaultWait = Duration.ofSeconds(30);
  private Duration connectWait = Duration.ofSeconds(30);
  private int maxBacklog = ClientOptions.defaultMaxBacklog();
  private boolean interruptOnLoss;
  private boolean lazyConnect;
  private boolean shutdownHook = true;
  private Duration shutdownGrace = Duration.ofSeconds(20);
  private Duration leakThreshold = Duration.ZERO;
  private @Nullable Executor callbackExecutor;
  private @Nullable TlsManagers tls;
  private @Nullable CredentialsSupplier credentials;
  private @Nullable LockStoreProvider provider;
  private @Nullable TimeSource time;
  private @Nullable Scheduler scheduler;

  LockClientBuilder(String uri) {
    this.uri = Objects.requireNonNull(uri, "uri");
  }

  /**
   * Sets the session TTL: how long a session lasts without renewal, and so how long locks outlive a
   * crash of this process. Sessions are renewed every third of the TTL. Default: 30 seconds.
   * Overrides {@code ?ttl=10s} in the address.
   *
   * @param ttl from 500 milliseconds to one hour
   * @return this builder
   * @throws IllegalArgumentException if it is outside of that range
   */
  public LockClientBuilder sessionTtl(Duration ttl) {
    sessionTtl = ClientOptions.checkedTtl(Objects.requireNonNull(ttl, "ttl"));
    return this;
  }

  /**
   * The name under which operators see this client. Default: {@code holdfast}.
   *
   * @param name at most 128 characters, not blank; need not be unique
   * @return this builder
   * @throws IllegalArgumentException if it is blank or too long
   */
  public LockClientBuilder clientName(String name) {
    Objects.requireNonNull(name, "name");
    if (name.isBlank() || name.length() > CLIENT_NAME_MAX) {
      throw new IllegalArgumentException(
          "Client name must have 1 to "
              + CLIENT_NAME_MAX
              + " characters, not all blank: '"
              + name
              + "'");
    }
    clientName = name;
    return this;
  }

  /**
   * How long {@link DistributedLock#acquire()} and {@link DistributedLock#acquireAsync()} wait.
   * Default 30 seconds.
   *
   * @param wait not negative
   * @return this builder
   * @throws IllegalArgumentException if it is negative
   */
  public LockClientBuilder defaultWait(Duration wait) {
    defaultWait = requireNonNegative("Default wait", wait);
    return this;
  }

  /**
   * Sets the longest time that {@link #connect()} waits. Default: 30 seconds. A store's own
   * timeout, such as {@code connectTimeout}, may end the wait earlier, and an outright connection
   * failure is reported immediately. Neither timeout counts the time that a new client spends
   * loading classes and initializing its driver, up to 60 seconds.
   *
   * @param wait not negative
   * @return this builder
   * @throws IllegalArgumentException if it is negative
   */
  public LockClientBuilder connectWait(Duration wait) {
    connectWait = requireNonNegative("Connect wait", wait);
    return this;
  }

  /**
   * Sets how many acquisitions and latch waits may be pending at once. Further ones fail at once
   * with {@link ClientOverloadedException}. Default: one per 8 KiB of the maximum heap, which is
   * 131,072 for 1 GiB. Held leases do not count.
   *
   * @param max at least 1
   * @return this builder
   * @throws IllegalArgumentException if it is less
   */
  public LockClientBuilder maxBacklog(int max) {
    if (max < 1) {
      throw new IllegalArgumentException("The maximum backlog must be at least 1: " + max);
    }
    maxBacklog = max;
    return this;
  }

  /**
   * Sets how long a lock or permits may be held before a warning shows where they were acquired.
   * The lease stays held, and is reported once. Default: zero, which disables the warning.
   *
   * <p>With a threshold, every acquisition records a stack trace. Leases are checked four times per
   * threshold, but at most once a second. The leader of an election is never reported.
   *
   * @param threshold not negative
   * @return this builder
   * @throws IllegalArgumentException if it is negative
   */
  public LockClientBuilder leakThreshold(Duration threshold) {
    leakThreshold =
        requireNonNegative("Leak threshold", Objects.requireNonNull(threshold, "threshold"));
    return this;
  }

  private static Duration requireNonNegative(String label, Duration wait) {
    Objects.requireNonNull(wait, "wait");
    if (wait.isNegative()) {
      throw new IllegalArgumentException(label + " must not be negative: " + DurationText.of(wait));
    }
    return wait;
  }

  /**
   * Whether the thread that owns a lock is interrupted when its lease is lost. Default: no. The
   * interrupt comes from a thread of the client, not from the callback executor, and never arrives
   * after the owner's {@code unlock()} has returned. A {@link Lease} that was acquired as a handle
   * has no owner, so no thread is interrupted for it.
   *
   * @param interrupt true to interrupt
   * @return this builder
   */
  public LockClientBuilder interruptOnLoss(boolean interrupt) {
    interruptOnLoss = interrupt;
    return this;
  }

  /**
   * Whether {@code unlock()} and {@code close()} return without waiting for the store, which saves
   * a round trip. Default: no. Overrides {@code ?release=async} in the address.
   *
   * <p>They still throw {@link LockLostException} if the client already knows of a loss. If the
   * release fails or reveals a loss, that is logged and reported to {@link LockListener}s instead.
   * This client finds the lock free at once, but another process may find it held until the release
   * arrives. Closing the client waits for its releases.
   *
   * @param async true to release asynchronously
   * @return this builder
   */
  public LockClientBuilder asyncRelease(boolean async) {
    storeOptions.put("release", async ? "async" : "sync");
    return this;
  }

  /**
   * Sets how long the client keeps a lock after its release, so that its next acquisition needs no
   * round trip: see {@link DistributedLock#cached}. Default: zero, which disables caching.
   * Overrides {@code ?lockCache=500ms} in the address. A store that cannot notify holders of
   * waiters rejects this option when the client connects.
   *
   * @param time at most one hour
   * @return this builder
   * @throws IllegalArgumentException if it is negative or too long
   */
  public LockClientBuilder lockCache(Duration time) {
    storeOptions.put("lockCache", ClientOptions.checkedCacheTime(time).toString());
    return this;
  }

  /**
   * Whether {@link #connect()} succeeds even if the store is unreachable. Calls then throw {@link
   * StoreUnavailableException} until it is reachable. Default: false.
   *
   * @param lazy true to start without a connection
   * @return this builder
   */
  public LockClientBuilder lazyConnect(boolean lazy) {
    lazyConnect = lazy;
    return this;
  }

  /**
   * Whether the client shuts itself down when the JVM exits. Default: yes. A framework that owns
   * the client's life cycle turns this off, and closes the client once its holders have stopped.
   * Closing the client removes its hook.
   *
   * @param enabled false to register no JVM shutdown hook
   * @return this builder
   */
  public LockClientBuilder shutdownHook(boolean enabled) {
    shutdownHook = enabled;
    return this;
  }

  /**
   * How long {@link LockClient#close} and the shutdown hook wait for holders to finish. A lease
   * that is still in use after that is reported lost and left to expire. Default 20 seconds.
   *
   * @param grace not negative
   * @return this builder
   * @throws IllegalArgumentException if it is negative
   */
  public LockClientBuilder shutdownGrace(Duration grace) {
    shutdownGrace = requireNonNegative("Shutdown timeout", grace);
    return this;
  }

  /**
   * Sets the executor for loss listeners, lock listeners and dependent actions of futures. The
   * client does not close it. Default: the client's own pool, which grows while callbacks block.
   *
   * <p>Callbacks may block. They can delay each other if the executor has too few threads, but
   * never the client: a task that the executor rejects, or would run on the submitting thread
   * ({@code Runnable::run}, a caller-runs policy), runs in the client's own pool.
   *
   * @param executor must eventually run every task
   * @return this builder
   */
  public LockClientBuilder callbackExecutor(Executor executor) {
    callbackExecutor = Objects.requireNonNull(executor, "executor");
    return this;
  }

  /**
   * Adds a listener. It receives one event at a time, and events are dropped if it falls too far
   * behind: see {@link LockListener}.
   *
   * @param listener receives the client's lock events
   * @return this builder
   */
  public LockClientBuilder listener(LockListener listener) {
    listeners.add(Objects.requireNonNull(listener, "listener"));
    return this;
  }

  /**
   * Requires Redis replicas to acknowledge each grant and renewal, so that a failover to one of
   * them preserves the lock. If too few acknowledge in time, the acquisition fails with {@link
   * StoreRefusedException}. Default: none. Other stores reject this option when the client
   * connects. Overrides {@code ?minReplicas=1&minReplicasTimeout=1s} in the address.
   *
   * @param replicas the required acknowledgements, at most 99; 0 for none
   * @param timeout how long to wait for them, from 50 milliseconds to five minutes, in whole
   *     milliseconds
   * @return this builder
   * @throws IllegalArgumentException if either argument is negative
   */
  public LockClientBuilder minReplicas(int replicas, Duration timeout) {
    requireNonNegative("Replica timeout", timeout);
    if (replicas < 0) {
      throw new IllegalArgumentException("Replicas must not be negative: " + replicas);
    }
    storeOptions.put("minReplicas", Integer.toString(replicas));
    storeOptions.put("minReplicasTimeout", timeout.toMillis() + "ms");
    return this;
  }

  /**
   * Replaces the clocks and the timer, for tests that control time.
   *
   * @param time the clocks
   * @param scheduler the timer; not closed by the client
   * @return this builder
   */
  public LockClientBuilder time(TimeSource time, Scheduler scheduler) {
    this.time = Objects.requireNonNull(time, "time");
    this.scheduler = Objects.requireNonNull(scheduler, "scheduler");
    return this;
  }

  /**
   * Supplies TLS certificates from a key store or framework, overriding {@code ca}, {@code cert}
   * and {@code key} in the address. The factories are consulted for each new connection. The
   * in-process store ignores them.
   *
   * @param keys provides the client's certificate and its key; null for none
   * @param issuers provides the trusted certificates; null for the JVM's defaults
   * @return this builder
   */
  public LockClientBuilder tls(
      @Nullable KeyManagerFactory keys, @Nullable TrustManagerFactory issuers) {
    tls = new TlsManagers(Optional.ofNullable(keys), Optional.ofNullable(issuers));
    return this;
  }

  /**
   * Authenticates with credentials that may change while the client runs. The supplier is consulted
   * for every new connection or login, and overrides the password in the address. The in-process
   * store ignores it.
   *
   * <p>It also overrides the user if it returns one. Redis sentinels never receive its credentials,
   * and open Redis connections are not reauthenticated. ZooKeeper consults it once per TTL. Its
   * time counts towards {@code connectTimeout}, and a Redis Cluster needs two calls in a row, so
   * cache tokens that are slow to obtain.
   *
   * @param supplier returns the current credentials
   * @return this builder
   */
  public LockClientBuilder credentials(CredentialsSupplier supplier) {
    credentials = Objects.requireNonNull(supplier, "supplier");
    return this;
  }

  /**
   * Also takes every lock in the store from which the application is moving. Deploy with both
   * addresses, and then with the new one only. Instances of adjacent steps exclude each other, and
   * a later holder's fencing token is higher. A lease is lost if either store loses it.
   *
   * <p>Semaphores and latches are refused. Store options, {@link #tls}, {@link #credentials} and
   * {@link #store} apply only to the new store, so the previous address must be complete.
   *
   * @param uri the address of the previous store
   * @return this builder
   */
  public LockClientBuilder previousStore(String uri) {
    previousUri = Objects.requireNonNull(uri, "uri");
    return this;
  }

  /**
   * Creates the store with the given provider instead of one from the class path. This is for
   * stores that need more than an address, such as a {@code DataSource}.
   *
   * @param provider must serve the address's scheme
   * @return this builder
   */
  public LockClientBuilder store(LockStoreProvider provider) {
    this.provider = Objects.requireNonNull(provider, "provider");
    return this;
  }

  /**
   * Connects.
   *
   * @return the client
   * @throws IllegalArgumentException if the address is malformed or no store on the class path has
   *     its scheme
   * @throws StoreUnavailableException if the store cannot be reached, unless {@link #lazyConnect}
   * @throws StoreRefusedException if the store refuses, for example a wrong password
   */
  public LockClient connect() {
    ClientOptions options =
        new ClientOptions(
            Optional.ofNullable(sessionTtl),
            clientName,
            defaultWait,
            connectWait,
            maxBacklog,
            interruptOnLoss,
            lazyConnect,
            shutdownHook,
            shutdownGrace,
            leakThreshold,
            Optional.ofNullable(callbackExecutor),
            listeners,
            Optional.ofNullable(tls),
            Optional.ofNullable(credentials),
            Optional.ofNullable(time),
            Optional.ofNullable(scheduler));
    return ClientFactory.connect(uri, previousUri, storeOptions, provider, options);
  }
}
