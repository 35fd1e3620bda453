package dev.holdfast.engine;

import dev.holdfast.ClientClosedException;
import dev.holdfast.ClientStatus;
import dev.holdfast.DistributedCountDownLatch;
import dev.holdfast.DistributedLock;
import dev.holdfast.DistributedReadWriteLock;
import dev.holdfast.DistributedSemaphore;
import dev.holdfast.LeaderElection;
import dev.holdfast.LockClient;
import dev.holdfast.LockCycle;
import dev.holdfast.LockListener;
import dev.holdfast.LockSummary;
import dev.holdfast.LockView;
import dev.holdfast.PartitionGroup;
import dev.holdfast.PartitionStatus;
import dev.holdfast.RevokeMode;
import dev.holdfast.RevokeOutcome;
import dev.holdfast.StoreFinding;
import dev.holdfast.engine.activity.ActivityMonitor;
import dev.holdfast.engine.activity.CycleQuery;
import dev.holdfast.engine.admin.Diagnosis;
import dev.holdfast.engine.admin.LockAdmin;
import dev.holdfast.engine.election.Candidate;
import dev.holdfast.engine.flow.Backlog;
import dev.holdfast.engine.flow.ErrorDetailLimiters;
import dev.holdfast.engine.flow.ShardFlowControl;
import dev.holdfast.engine.latch.EngineLatch;
import dev.holdfast.engine.latch.LatchRegistry;
import dev.holdfast.engine.lease.LeaseServices;
import dev.holdfast.engine.lease.MinimumHoldWriter;
import dev.holdfast.engine.lock.EngineLock;
import dev.holdfast.engine.lock.EngineReadWriteLock;
import dev.holdfast.engine.lock.Revocations;
import dev.holdfast.engine.multilock.MultiLock;
import dev.holdfast.engine.partition.EngineGroup;
import dev.holdfast.engine.partition.Members;
import dev.holdfast.engine.queue.EngineLease;
import dev.holdfast.engine.queue.ExtensionTimer;
import dev.holdfast.engine.queue.GrantCache;
import dev.holdfast.engine.queue.LeakDetector;
import dev.holdfast.engine.queue.LocalQueue;
import dev.holdfast.engine.queue.LockMode;
import dev.holdfast.engine.queue.LockOptions;
import dev.holdfast.engine.queue.LongHoldDetector;
import dev.holdfast.engine.queue.LostHolds;
import dev.holdfast.engine.queue.QueueServices;
import dev.holdfast.engine.queue.RetryLoops;
import dev.holdfast.engine.queue.ThreadHold;
import dev.holdfast.engine.queue.Waiter;
import dev.holdfast.engine.semaphore.EngineSemaphore;
import dev.holdfast.engine.session.AsyncReleases;
import dev.holdfast.engine.session.ClientSession;
import dev.holdfast.engine.session.ClosingTasks;
import dev.holdfast.engine.session.EngineContext;
import dev.holdfast.engine.session.Failures;
import dev.holdfast.engine.session.SessionManager;
import dev.holdfast.engine.session.StoreHealth;
import dev.holdfast.engine.time.Waits;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.store.codec.MemberNote;
import dev.holdfast.store.support.CallerObserver;
import dev.holdfast.store.support.PausesGrants;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The {@link LockClient} implementation. Creates locks, semaphores, latches and elections, and
 * provides the services that they share. A {@link LocalQueue} tracks this client's holders and
 * waiters of one lock; it exists only while that lock is in use, so idle names use no memory.
 */
final class HoldfastClient
    implements LockClient, QueueServices, LeaseServices, CallerObserver.Source {

  private static final int MUTEX_STRIPES = 256;

  private final ClientComponents components;
  private final EngineContext context;
  private final List<SessionManager> sessionManagers;
  private final ConcurrentHashMap<ResourceId, LocalQueue> queues = new ConcurrentHashMap<>();
  private final List<ReentrantLock> mutexes =
      Stream.generate(ReentrantLock::new).limit(MUTEX_STRIPES).toList();
  private final RequestIds requestIds = new RequestIds();
  private final ErrorDetailLimiters errorDetailLimiters = new ErrorDetailLimiters();
  private final Backlog backlog;
  private final LatchRegistry latches;
  private final LostHolds lostHolds = new LostHolds();
  private final ClosingTasks closingTasks = new ClosingTasks();
  private final Members groupMembers = new Members(closingTasks);
  private final MinimumHoldWriter minimumHoldWriter = new MinimumHoldWriter(this);
  private final RetryLoops retryLoops;
  private final AsyncReleases asyncReleases;
  private final GrantCache grantCache = new GrantCache();
  private final ExtensionTimer extensionTimer;
  private final StoreHealth storeHealth;
  private final LockOptions defaultLockOptions;
  private final ClientLifecycle lifecycle;

  // Written by the thread that configures the client, and read by each caller.
  private volatile @Nullable CallerObserver callerObserver;

  HoldfastClient(ClientComponents components) {
    this.components = components;
    this.context = components.context();
    extensionTimer = new ExtensionTimer(context.time(), context.scheduler());
    this.backlog = new Backlog(components.options().maxBacklog(), store());
    this.latches = new LatchRegistry(this, new Backlog(components.options().maxBacklog(), store()));
    this.retryLoops = new RetryLoops(context.time());
    this.asyncReleases = new AsyncReleases(context);
    this.storeHealth = new StoreHealth(context);
    Duration leakThreshold = components.options().leakThreshold();
    this.defaultLockOptions =
        LockOptions.NONE
            .withCacheTime(components.release().lockCache())
            .withTraced(!leakThreshold.isZero());
    if (defaultLockOptions.traced()) {
      closingTasks.add(new LongHoldDetector(context, leakThreshold, queues.values())::stop);
    }
    List<SessionManager> perShard = new ArrayList<>();
    for (int shard = 0; shard < context.store().shards(); shard++) {
      perShard.add(new SessionManager(context, shard, components.sessionTtl()));
    }
    this.sessionManagers = List.copyOf(perShard);
    Consumer<Duration> onPaused =
        interval -> context.callbacks().notifyListeners(each -> each.onGrantsPaused(interval));
    PausesGrants.of(context.store()).forEach(store -> store.onPaused(onPaused));
    closingTasks.add(new LeakDetector(context, components.sessionTtl(), queues.values())::stop);
    this.lifecycle =
        new ClientLifecycle(
            components,
            queues.values(),
            latches,
            sessionManagers,
            closingTasks,
            grantCache,
            groupMembers);
    closingTasks.add(
        new ActivityMonitor(
                context, sessionManagers, queues.values(), retryLoops, name(), HostName.local())
            ::stop);
  }

  @Override
  public DistributedLock lock(String name) {
    checkName(name);
    return lock(name, LockMode.WRITE);
  }

  private EngineLock lock(String name, LockMode mode) {
    return new EngineLock(this, new ResourceId(ResourceKind.LOCK, name), mode, defaultLockOptions);
  }

  @Override
  public DistributedReadWriteLock readWriteLock(String name) {
    checkName(name);
    requireSharedLocks("shared locks");
    return new EngineReadWriteLock(lock(name, LockMode.READ), lock(name, LockMode.WRITE));
  }

  @Override
  public DistributedSemaphore semaphore(String name) {
    checkName(name);
    requireSharedLocks("semaphores");
    context.store().checkKind(ResourceKind.SEMAPHORE);
    return new EngineSemaphore(
        this,
        new ResourceId(ResourceKind.SEMAPHORE, name),
        LockOptions.NONE.withTraced(defaultLockOptions.traced()));
  }

  private void requireSharedLocks(String feature) {
    boolean supportsSharedAccess = context.store().sharesUnits();
    if (!supportsSharedAccess) {
      String alternative = context.store().elsewhere();
      throw new UnsupportedOperationException(
          "The store "
              + store()
              + " has no "
              + feature
              + ", only exclusive locks"
              + (alternative.isEmpty() ? "" : "; " + alternative));
    }
  }

  @Override
  public DistributedLock multiLock(Collection<? extends DistributedLock> members) {
    return MultiLock.of(this, members);
  }

  @Override
  public LeaderElection election(String name) {
    return newCandidate(name, LockOptions.NONE);
  }

  @Override
  public LeaderElection election(String name, String candidate) {
    if (Objects.requireNonNull(candidate, "candidate").isEmpty()) {
      throw new IllegalArgumentException("A candidate's name must not be empty");
    }
    return newCandidate(name, LockOptions.NONE.withNote(candidate));
  }

  @Override
  public PartitionGroup partitions(String name, int count) {
    checkName(name);
    checkName(MemberNote.memberLock(name));
    requireSharedLocks("partitions");
    return new EngineGroup(
        this, components.threads(), groupMembers, name, count, EngineGroup.DEFAULT_STOP_TIMEOUT);
  }

  private void checkName(String name) {
    LockNames.check(name);
    context.store().checkName(name);
  }

  private LeaderElection newCandidate(String name, LockOptions options) {
    checkName(name);
    return new Candidate(this, new ResourceId(ResourceKind.LOCK, name), options);
  }

  @Override
  public DistributedCountDownLatch countDownLatch(String name) {
    checkName(name);
    requireSharedLocks("latches");
    context.store().checkKind(ResourceKind.LATCH);
    return new EngineLatch(this, latches, new ResourceId(ResourceKind.LATCH, name));
  }

  @Override
  public List<LockView> inspect(String name) {
    checkName(name);
    return new LockAdmin(this).inspect(name);
  }

  @Override
  public Stream<LockSummary> list(String pattern) {
    Objects.requireNonNull(pattern, "pattern");
    return new LockAdmin(this).list(pattern);
  }

  @Override
  public List<LockCycle> cycles() {
    return CycleQuery.run(this, name -> true);
  }

  @Override
  public List<LockCycle> cycles(String name) {
    checkName(name);
    return CycleQuery.run(this, name::equals);
  }

  @Override
  public long highestToken() {
    return new LockAdmin(this).highestToken();
  }

  @Override
  public void raiseTokens(long above) {
    new LockAdmin(this).raiseTokens(above, grantCache());
  }

  @Override
  public RevokeOutcome revoke(String name, long fencingToken, RevokeMode mode, Duration wait)
      throws InterruptedException {
    checkName(name);
    Objects.requireNonNull(mode, "mode");
    RevokeOutcome outcome =
        new LockAdmin(this).revoke(name, fencingToken, mode, Waits.checkedNanos(wait));
    new Revocations(this, name).observeIfOwn(fencingToken, mode, outcome);
    return outcome;
  }

  @Override
  public ClientStatus status() {
    long nowNanos = context.time().nanos();
    List<ClientStatus.Held> held = new ArrayList<>();
    List<ClientStatus.Waiting> waiting = new ArrayList<>();
    if (!closed()) {
      queues.values().forEach(queue -> queue.collectStatus(nowNanos, held, waiting));
    }
    return new ClientStatus(
        held,
        waiting,
        sessionManagers.stream()
            .flatMap(sessionManager -> sessionManager.status(nowNanos).stream())
            .toList());
  }

  @Override
  public List<PartitionStatus> partitionStatus() {
    return groupMembers.status();
  }

  @Override
  public List<String> storeWarnings() {
    return context.store().warnings();
  }

  @Override
  public Optional<String> storeProblem() {
    return closed() ? Optional.empty() : storeHealth.problem();
  }

  @Override
  public List<StoreFinding> diagnose() {
    return new Diagnosis(this).run();
  }

  @Override
  public void addListener(LockListener listener) {
    context.callbacks().add(Objects.requireNonNull(listener, "listener"));
  }

  @Override
  public String name() {
    return components.options().clientName();
  }

  @Override
  public String store() {
    return context.store().address();
  }

  @Override
  public String location() {
    return context.store().location();
  }

  @Override
  public Duration sessionTtl() {
    return components.sessionTtl();
  }

  @Override
  public LocalQueue addWaiter(ResourceId resource, Waiter waiter) {
    if (!lifecycle.admits(resource, waiter.spec())) {
      throw new ClientClosedException(
          Failures.messagePrefix(resource)
              + "' can't be acquired: the lock client is shutting down",
          resource.name(),
          store(),
          null);
    }
    while (true) {
      LocalQueue queue = queues.get(resource);
      if (queue == null) {
        queue = queues.computeIfAbsent(resource, id -> new LocalQueue(this, id));
      }
      if (queue.addWaiter(waiter)) {
        return queue;
      }
      // The queue became empty and no longer accepts waiters, but may not have been removed from
      // the map yet.
      queues.remove(resource, queue);
    }
  }

  @Override
  public @Nullable LocalQueue queue(ResourceId resource) {
    return queues.get(resource);
  }

  @Override
  public ClosingTasks closingTasks() {
    return closingTasks;
  }

  @Override
  public boolean abandoned(EngineLease lease) {
    return lifecycle.abandoned(lease);
  }

  @Override
  public EngineContext context() {
    return context;
  }

  @Override
  public CompletableFuture<ClientSession> session(ResourceId resource) {
    return sessionManagers.get(context.store().shardOf(resource)).session();
  }

  @Override
  public ShardFlowControl flowControl(ResourceId resource) {
    // Skip hashing the name if there is only one shard, as in most stores.
    return sessionManagers
        .get(sessionManagers.size() == 1 ? 0 : context.store().shardOf(resource))
        .flowControl();
  }

  @Override
  public AsyncReleases asyncReleases() {
    return asyncReleases;
  }

  @Override
  public boolean releasesAsynchronously() {
    return components.release().async();
  }

  @Override
  public GrantCache grantCache() {
    return grantCache;
  }

  @Override
  public ExtensionTimer extensionTimer() {
    return extensionTimer;
  }

  @Override
  public StoreHealth storeHealth() {
    return storeHealth;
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
    return requestIds.next();
  }

  @Override
  public boolean closed() {
    return lifecycle.closed();
  }

  @Override
  public ReentrantLock mutex(ResourceId resource) {
    return mutexes.get(Math.floorMod(resource.name().hashCode(), MUTEX_STRIPES));
  }

  @Override
  public boolean interruptOnLoss() {
    return components.options().interruptOnLoss();
  }

  @Override
  public void retire(LocalQueue queue) {
    queues.remove(queue.resource(), queue);
  }

  @Override
  public void trackLostHold(ThreadHold hold) {
    lostHolds.add(hold);
  }

  @Override
  public void untrackLostHold(ThreadHold hold) {
    lostHolds.remove(hold);
  }

  @Override
  public void shutdown(Duration grace) {
    lifecycle.shutdown(Objects.requireNonNull(grace, "grace"));
  }

  @Override
  public void close() {
    lifecycle.close();
  }

  @Override
  public String toString() {
    return "LockClient[%s at %s%s]".formatted(name(), store(), closed() ? ", closed" : "");
  }

  @Override
  public MinimumHoldWriter minimumHoldWriter() {
    return minimumHoldWriter;
  }

  @Override
  public void setCallerObserver(CallerObserver observer) {
    callerObserver = observer;
  }

  @Override
  public @Nullable CallerObserver callerObserver() {
    return callerObserver;
  }

  @Override
  public RetryLoops retryLoops() {
    return retryLoops;
  }

  @Override
  public LockClient asLockClient() {
    return this;
  }

  @Override
  public Duration defaultWait() {
    return components.options().defaultWait();
  }
}
