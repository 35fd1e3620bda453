package dev.holdfast.tck.fault;

import dev.holdfast.LockView;
import dev.holdfast.spi.ListPage;
import dev.holdfast.spi.LockStore;
import dev.holdfast.spi.NamePattern;
import dev.holdfast.spi.Permits;
import dev.holdfast.spi.QueueHead;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.RevokeAnswer;
import dev.holdfast.spi.SessionListener;
import dev.holdfast.spi.StoreContext;
import dev.holdfast.spi.StoreSession;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Supplier;

/**
 * Decorates a store with message loss, delays and disconnects. It still obeys the SPI: calls on one
 * connection stay in order, calls from an old connection have no effect after a reconnect, and
 * every returned {@code CompletionStage} completes. Thread-safe.
 */
public final class FaultyStore implements LockStore {

  /**
   * The maximum timeout for a call whose request or response is lost. It is short because tests
   * wait for it.
   */
  static final Duration LOST_CALL_TIMEOUT = Duration.ofMillis(500);

  private final LockStore delegate;
  private final Faults faults;
  private final StoreContext context;
  private final FaultyConnection connection;
  private final Queue<String> violations = new ConcurrentLinkedQueue<>();
  // Set by tests, to simulate a store that does not implement minimum hold times
  // (StoreSession.holdAtLeast).
  volatile boolean lacksMinimumHolds;

  /**
   * Wraps a store.
   *
   * @param delegate the store
   * @param faults the faults to inject
   * @param context the context that the store was created with
   */
  public FaultyStore(LockStore delegate, Faults faults, StoreContext context) {
    this.delegate = delegate;
    this.faults = faults;
    this.context = context;
    this.connection = new FaultyConnection(faults, context, delegate.address());
  }

  @Override
  public String kind() {
    return delegate.kind();
  }

  @Override
  public String address() {
    return delegate.address();
  }

  @Override
  public String description() {
    return delegate.description();
  }

  @Override
  public int shards() {
    return delegate.shards();
  }

  @Override
  public void checkName(String name) {
    delegate.checkName(name);
  }

  @Override
  public int shardOf(ResourceId resource) {
    return delegate.shardOf(resource);
  }

  @Override
  public Duration commandTimeout() {
    return delegate.commandTimeout();
  }

  @Override
  public boolean notifiesHolders() {
    return delegate.notifiesHolders();
  }

  /** Whether the store supports read locks, semaphores and latches. */
  @Override
  public boolean sharesUnits() {
    return delegate.sharesUnits();
  }

  /** Whether the store supports fair locks. */
  @Override
  public boolean keepsOrder() {
    return delegate.keepsOrder();
  }

  /** Advice on which store to use for a feature that this store lacks. */
  @Override
  public String elsewhere() {
    return delegate.elsewhere();
  }

  /** Whether the store can acquire several locks in one call. */
  @Override
  public boolean takesTogether() {
    return delegate.takesTogether();
  }

  @Override
  public CompletionStage<Void> connect() {
    // The store applies its own connect timeout, which can far exceed the command timeout, so allow
    // a full minute.
    return call(CallType.CONNECT, "", Duration.ofMinutes(1), delegate::connect);
  }

  @Override
  public CompletionStage<StoreSession> openSession(
      int shard, Duration ttl, SessionListener listener) {
    FaultySession session = new FaultySession(this, listener);
    return call(
            CallType.OPEN_SESSION,
            "",
            commandTimeout(),
            () -> delegate.openSession(shard, ttl, session.storeListener()))
        .thenApply(opened -> connection.register(session, opened));
  }

  @Override
  public CompletionStage<LockView> inspect(ResourceId resource) {
    return call(
        CallType.INSPECT, resource.name(), commandTimeout(), () -> delegate.inspect(resource));
  }

  @Override
  public CompletionStage<QueueHead> inspectHead(ResourceId resource) {
    return call(
        CallType.INSPECT, resource.name(), commandTimeout(), () -> delegate.inspectHead(resource));
  }

  @Override
  public CompletionStage<Optional<Permits>> permits(ResourceId semaphore) {
    return call(
        CallType.INSPECT, semaphore.name(), commandTimeout(), () -> delegate.permits(semaphore));
  }

  @Override
  public CompletionStage<Long> highestSequence() {
    return call(CallType.INSPECT, "", commandTimeout(), delegate::highestSequence);
  }

  @Override
  public CompletionStage<Void> raiseSequences(long floor) {
    return delegate.raiseSequences(floor);
  }

  @Override
  public CompletionStage<ListPage> list(NamePattern pattern, String cursor) {
    return call(CallType.LIST, "", commandTimeout(), () -> delegate.list(pattern, cursor));
  }

  @Override
  public CompletionStage<RevokeAnswer> revoke(
      ResourceId resource, long sequence, OptionalLong token, boolean force) {
    return call(
        CallType.REVOKE,
        resource.name(),
        commandTimeout(),
        () -> delegate.revoke(resource, sequence, token, force));
  }

  @Override
  public CompletionStage<Void> close() {
    connection.close();
    return delegate.close();
  }

  /**
   * Returns the open sessions.
   *
   * @return the sessions in the order in which they were opened
   */
  public List<StoreSession> sessions() {
    return connection.sessions();
  }

  /**
   * Returns the violations of the SPI contract that the client has committed.
   *
   * @return a description of each
   */
  public List<String> violations() {
    return List.copyOf(violations);
  }

  void recordViolation(String violation) {
    violations.add(violation);
  }

  /**
   * Checks whether the client has received a response to every call. The store may apply a call
   * some time before its response arrives.
   *
   * @return false while a call is in flight
   */
  public boolean isIdle() {
    return connection.isIdle();
  }

  /** Breaks the connection until {@link #reconnect}. */
  public void disconnect() {
    connection.disconnect();
  }

  /** Reconnects to the same server process, and verifies the sessions. */
  public void reconnect() {
    connection.reconnect();
  }

  /**
   * Breaks the connection temporarily.
   *
   * @param duration the time until the reconnect
   */
  public void disconnect(Duration duration) {
    connection.disconnect(duration);
  }

  /**
   * Simulates a reconnect to a server that has lost some of this client's requests. Those requests
   * are released in the real store. After the reconnect, the client learns which of its held
   * requests are missing.
   *
   * @param fraction the probability that each request is lost, from 0 to 1
   */
  public void loseData(double fraction) {
    connection.loseData(fraction);
  }

  <T> CompletableFuture<T> call(
      CallType type, String lockName, Duration timeout, Supplier<CompletionStage<T>> send) {
    return connection.call(type, lockName, timeout, send);
  }

  FaultyConnection connection() {
    return connection;
  }

  Faults faults() {
    return faults;
  }

  StoreContext context() {
    return context;
  }
}
