package dev.holdfast.redis.session;

import dev.holdfast.StoreUnavailableException;
import dev.holdfast.redis.admin.ShardAdmin;
import dev.holdfast.redis.admin.ShardSweeper;
import dev.holdfast.redis.connection.ShardConnection;
import dev.holdfast.redis.connection.ShardSubscriptions;
import dev.holdfast.redis.error.RedisErrors;
import dev.holdfast.redis.grace.CrashDetector;
import dev.holdfast.redis.grace.GracePeriod;
import dev.holdfast.redis.layout.ClientDescriptionCodec;
import dev.holdfast.redis.layout.ShardKeys;
import dev.holdfast.redis.options.RedisOptions;
import dev.holdfast.redis.session.SessionState.Phase;
import dev.holdfast.spi.StoreContext;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The configuration and state that the sessions of a shard (a partition of the store) share.
 * Thread-safe.
 */
public final class ShardContext {

  public final ShardKeys keys;
  public final String commonChannel;
  public final RedisErrors errors;
  public final StoreContext storeContext;
  final Duration timeout;

  /** Whether replicas must confirm grants and renewals. */
  final boolean requiresReplicas;

  /** Whether the client begins grace periods and reclaims lost leases. */
  public final boolean reclaims;

  /** Whether a session counts as extended only once others confirm the primary. */
  final boolean confirmsPrimary;

  final ClockStepDetector clockStepDetector;
  public final ShardAdmin admin;
  final ShardSweeper sweeper;
  final OutOfMemoryRetry outOfMemoryRetry;
  final SharedByShards shared;
  public final ClosedSessionCleanup closedSessionCleanup = new ClosedSessionCleanup();
  public final SessionIds sessionIds = new SessionIds();
  public final CrashDetector crashDetector;
  public final GracePeriod grace;

  /** Every session that has not ended, by the name of its channel. */
  public final Map<String, RedisSession> sessionsByChannel = new ConcurrentHashMap<>();

  private final Supplier<CompletionStage<ShardConnection>> currentConnection;
  private final AtomicLong highestSequence = new AtomicLong();

  public ShardContext(
      ShardKeys keys,
      RedisErrors errors,
      StoreContext storeContext,
      RedisOptions options,
      ClockStepDetector clockStepDetector,
      SharedByShards shared,
      Supplier<CompletionStage<ShardConnection>> currentConnection) {
    this.keys = keys;
    this.errors = errors;
    this.storeContext = storeContext;
    this.timeout = options.timeout();
    this.requiresReplicas = options.minReplicas() > 0;
    this.reclaims = options.reclaims();
    this.confirmsPrimary = options.confirmsPrimary();
    this.commonChannel = keys.commonChannel(options.database());
    this.crashDetector = new CrashDetector(commonChannel, options, storeContext.time());
    this.grace =
        new GracePeriod(
            keys, options, storeContext, errors, new LiveSessions(), shared.pauseMeter());
    this.clockStepDetector = clockStepDetector;
    this.sweeper = new ShardSweeper(keys, errors, storeContext);
    this.admin = new ShardAdmin(keys, errors, storeContext, sweeper, currentConnection);
    this.outOfMemoryRetry = shared.outOfMemoryRetry();
    this.shared = shared;
    this.currentConnection = currentConnection;
  }

  private final class LiveSessions implements GracePeriod.Sessions {

    /** The one that was joined after the last flush. */
    private final AtomicReference<@Nullable String> recoveryChannel = new AtomicReference<>();

    @Override
    public Optional<List<String>> attachedTo(ShardConnection connection) {
      List<SessionState> live =
          sessionsByChannel.values().stream()
              .map(RedisSession::state)
              .filter(state -> state.phase() != Phase.OPENING && !state.isEnded())
              .toList();
      return live.stream()
              .allMatch(
                  state -> state.phase() == Phase.ATTACHED && state.connection() == connection)
          ? Optional.of(live.stream().map(SessionState::id).toList())
          : Optional.empty();
    }

    @Override
    public void onRecoveredFromFlush(ShardConnection connection, String channel) {
      ShardSubscriptions subscriptions = connection.subscriptions();
      // Any other client would be counted in place of one that is awaited.
      if (subscriptions.contains(commonChannel) && !subscriptions.contains(channel)) {
        String earlier = recoveryChannel.getAndSet(channel);
        if (earlier != null && subscriptions.contains(earlier)) {
          subscriptions.unsubscribe(earlier);
        }
        var _ = subscriptions.subscribeOrDefer(channel, () -> {});
      }
    }

    @Override
    public void retryRequests() {
      sessionsByChannel.values().forEach(session -> session.subscription().retryRequests());
    }
  }

  /**
   * Whether a lease time is so long that nobody accepts its lock from an old primary when it ends.
   */
  public boolean leaseTimeOutlastsOldPrimary(Duration remaining, Duration ttl) {
    return GracePeriod.outlastsOldPrimary(remaining)
        && (!confirmsPrimary || outlastsConfirmations(remaining, ttl));
  }

  /**
   * The same for a session. Either limit is enough here, because giving up a session ends all its
   * leases.
   */
  public boolean sessionOutlastsOldPrimary(Duration remaining, Duration ttl) {
    return GracePeriod.outlastsOldPrimary(remaining)
        || (confirmsPrimary && outlastsConfirmations(remaining, ttl));
  }

  /** A client that stays with an old primary accepts its grants until its session is suspect. */
  private static boolean outlastsConfirmations(Duration remaining, Duration ttl) {
    return remaining.compareTo(ttl.dividedBy(2)) > 0;
  }

  /**
   * Follows each write that opens or renews a session.
   *
   * @param patience how long the caller can wait for a cheaper proof
   */
  public CompletionStage<Void> confirmPrimary(ShardConnection connection, Duration patience) {
    return confirmsPrimary
        ? shared.confirmPrimary().apply(connection, patience)
        : CompletableFuture.completedFuture(null);
  }

  /** To be called once the server has a session of this client. */
  public void onSessionAttached(ShardConnection connection) {
    crashDetector.onSessionAttached(connection);
    // Subscribers without any data are the proof of a flush, so this cannot happen earlier.
    if (reclaims && !connection.subscriptions().contains(commonChannel)) {
      var _ = connection.subscriptions().subscribeOrDefer(commonChannel, () -> {});
    }
  }

  /** Returns the highest grant sequence number that this client has seen in the shard. */
  long highestSequence() {
    return highestSequence.get();
  }

  /**
   * Records a grant's sequence number. New sessions pass the highest one to the server, so that
   * fencing tokens keep increasing even if the server has lost its data.
   */
  public void observeSequence(long sequence) {
    if (sequence > highestSequence.get()) {
      highestSequence.accumulateAndGet(sequence, Math::max);
    }
  }

  /** Returns the error for a call that was not sent because its session is not attached. */
  StoreUnavailableException detachedError(String lockName) {
    StoreUnavailableException notVerified =
        errors.unavailable(
            "can't be reached: the session is still being verified after a reconnect",
            lockName,
            null);
    return currentConnection
        .get()
        .handle((connection, failure) ->
            failure == null ? notVerified : errors.notSent(lockName, errors.translate(failure, "")))
        .toCompletableFuture()
        .getNow(notVerified);
  }

  /** Returns the human-readable description of this client. */
  public String clientDescription() {
    return ClientDescriptionCodec.ofClient(
        storeContext.pid(), storeContext.host(), storeContext.clientName());
  }
}
