package dev.holdfast.tck.fault;

import dev.holdfast.LockView;
import dev.holdfast.QueueHead;
import dev.holdfast.spi.ListPage;
import dev.holdfast.spi.LockStore;
import dev.holdfast.spi.NamePattern;
import dev.holdfast.spi.Permits;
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
 * A store behind a connection that loses, delays and breaks, within what the SPI lets a store do:
 * calls stay in order while a connection lasts, what an old connection left behind has no effect
 * once a new one is attached, and every stage completes. Thread-safe.
 */
public final class FaultyStore implements LockStore {

  /** When a call that is lost is given up, if not earlier: tests wait for it. */
  static final Duration LOST_CALL_TIMEOUT = Duration.ofMillis(500);

  private final LockStore delegate;
  private final Faults faults;
  private final StoreContext context;
  private final FaultyConnection connection;
  private final Queue<String> violations = new ConcurrentLinkedQueue<>();
  // Set by tests, to behave like a store that predates StoreSession.holdAtLeast.
  volatile boolean lacksMinimumHolds;

  /**
   * Puts a bad network in front of a store.
   *
   * @param delegate the store
   * @param faults what goes wrong
   * @param context the context that the store was made with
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
  public Optional<Duration> recordTtl() {
    return delegate.recordTtl();
  }

  @Override
  public boolean sharesUnits() {
    return delegate.sharesUnits();
  }

  @Override
  public boolean keepsOrder() {
    return delegate.keepsOrder();
  }

  @Override
  public String elsewhere() {
    return delegate.elsewhere();
  }

  @Override
  public boolean takesTogether() {
    return delegate.takesTogether();
  }

  @Override
  public CompletionStage<Void> connect() {
    // The store has its own connect timeout, which can be far longer than that of a command.
    return call(CallType.CONNECT, "", Duration.ofMinutes(1), delegate::connect);
  }

  @Override
  public CompletionStage<StoreSession> openSession(
      int shard, Duration ttl, SessionListener listener) {
    FaultySession session = new FaultySession(this, listener);
    return call(
            CallType.OPEN,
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
   * The sessions that are open now.
   *
   * @return in the order in which they were opened
   */
  public List<StoreSession> sessions() {
    return connection.sessions();
  }

  /**
   * What the caller did that the SPI forbids.
   *
   * @return one text for each time
   */
  public List<String> violations() {
    return List.copyOf(violations);
  }

  void recordViolation(String violation) {
    violations.add(violation);
  }

  /**
   * Whether the client has the answers to all of its calls. What the store shows may be ahead of
   * them.
   *
   * @return false while one is on its way
   */
  public boolean isIdle() {
    return connection.isIdle();
  }

  /** Breaks the connection. It stays broken until {@link #reconnect}. */
  public void disconnect() {
    connection.disconnect();
  }

  /** Connects again to the same store process, and verifies the sessions. */
  public void reconnect() {
    connection.reconnect();
  }

  /**
   * Breaks the connection for a while.
   *
   * @param duration how long
   */
  public void disconnect(Duration duration) {
    connection.disconnect(duration);
  }

  /**
   * Breaks the connection and connects to a store process that has lost a part of what this client
   * holds and waits for: it is freed in the store, and the sessions hear of it when they have said
   * what they know.
   *
   * @param fraction how likely each request is lost, from 0 to 1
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
