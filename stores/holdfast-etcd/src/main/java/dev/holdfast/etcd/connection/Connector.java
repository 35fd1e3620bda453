package dev.holdfast.etcd.connection;

import dev.holdfast.etcd.wire.Rpcs;
import dev.holdfast.spi.Scheduler;
import dev.holdfast.spi.Serial;
import dev.holdfast.spi.StoreContext;
import dev.holdfast.store.support.Futures;
import dev.holdfast.store.support.StaggeredRace;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The connection to one endpoint. Each reconnect creates a new gRPC channel. gRPC's own reconnect
 * would keep the old certificates, cache addresses, and stay stuck on an address that accepts TCP
 * connections but never responds.
 *
 * <p>Thread-safe. State is written only on the serial executor.
 */
final class Connector {

  private static final Logger LOGGER = System.getLogger(Connector.class.getName());

  /** The delay before the next address is tried in parallel. */
  private static final Duration NEXT_ADDRESS_DELAY = Duration.ofMillis(250);

  /**
   * After a failed attempt, calls fail with the same error for this long instead of reconnecting.
   */
  private static final long RETRY_NANOS = Duration.ofMillis(100).toNanos();

  /** The minimum pause before a background reconnect. */
  private static final long BACKGROUND_RETRY_NANOS = Duration.ofSeconds(1).toNanos();

  private final Routes routes;
  private final Duration timeout;
  private final StoreContext context;
  private final Serial serial = new Serial();

  // Read by any thread. A replaced channel stays open until its calls have finished.
  private final Set<ManagedChannel> openChannels = ConcurrentHashMap.newKeySet();
  private volatile @Nullable ManagedChannel currentChannel;
  private volatile boolean lastAttemptFailed;
  private volatile boolean refused;
  private volatile boolean closed;

  // Confined to the serial executor.
  private @Nullable Attempt latestAttempt;
  private long lastAttemptEndNanos;
  private int firstRouteIndex;
  private final Set<String> loggedTlsProblems = new HashSet<>();

  Connector(Routes routes, Duration timeout, StoreContext context) {
    this.routes = routes;
    this.timeout = timeout;
    this.context = context;
  }

  /** The channel, if it is connected. */
  @Nullable ManagedChannel readyChannel() {
    ManagedChannel channel = currentChannel;
    return channel != null && channel.getState(false) == ConnectivityState.READY ? channel : null;
  }

  /** Connects unless connected. Each caller gets a future of its own. */
  CompletableFuture<ManagedChannel> connect() {
    CompletableFuture<ManagedChannel> result = new CompletableFuture<>();
    serial.run(() -> {
      ManagedChannel channel = readyChannel();
      if (channel != null) {
        result.complete(channel);
      } else {
        Futures.forward(
            () -> currentOrNewAttempt(lastAttemptFailed ? RETRY_NANOS : 0).result, result);
      }
    });
    return result;
  }

  /** Whether the endpoint was unreachable at the last attempt; if so, retries in the background. */
  boolean isDown() {
    boolean down = lastAttemptFailed && readyChannel() == null;
    if (down) {
      serial.run(() -> currentOrNewAttempt(BACKGROUND_RETRY_NANOS));
    }
    return down;
  }

  /**
   * After a failed call, tries the host name's other addresses. The current channel stays in use
   * until another address connects.
   */
  @SuppressWarnings("ReferenceEquality") // Compares identities.
  void onCallFailed(ManagedChannel channel) {
    serial.run(() -> {
      if (channel == currentChannel && !routes.isIpLiteral()) {
        currentOrNewAttempt(BACKGROUND_RETRY_NANOS);
      }
    });
  }

  /**
   * Opens a new channel although the current one seems connected. That one stays in use until then.
   *
   * @return completes with the attempt
   */
  CompletableFuture<ManagedChannel> replace() {
    CompletableFuture<ManagedChannel> result = new CompletableFuture<>();
    serial.run(() -> Futures.forward(() -> currentOrNewAttempt(0).result, result));
    return result;
  }

  /** Whether the last attempt has failed, and not by a timeout. */
  boolean wasRefused() {
    return refused;
  }

  /**
   * Returns the latest attempt if it is running or ended less than {@code pauseNanos} ago, and
   * otherwise starts a new attempt.
   */
  private Attempt currentOrNewAttempt(long pauseNanos) {
    if (latestAttempt != null
        && (!latestAttempt.result.isDone()
            || context.time().nanos() - lastAttemptEndNanos < pauseNanos)) {
      return latestAttempt;
    }
    openChannels.removeIf(ManagedChannel::isTerminated);
    Attempt attempt = new Attempt();
    latestAttempt = attempt;
    attempt.start();
    return attempt;
  }

  void close() {
    serial.run(() -> {
      closed = true;
      openChannels.forEach(ManagedChannel::shutdownNow);
      if (latestAttempt != null) {
        latestAttempt.abort();
      }
    });
  }

  boolean isTerminated() {
    return closed && openChannels.stream().allMatch(ManagedChannel::isTerminated);
  }

  /**
   * One connection attempt. Tries the endpoint's routes (one per IP address) in parallel, with
   * staggered starts; the first to complete its handshakes is used. Confined to the serial
   * executor.
   */
  private final class Attempt {

    private final CompletableFuture<ManagedChannel> result = new CompletableFuture<>();
    private final List<ManagedChannel> startedChannels = new ArrayList<>();
    private Scheduler.Timer deadline = () -> {};
    private @Nullable Throwable lastFailure;
    private @Nullable Throwable tlsFailure;

    void start() {
      if (closed) {
        abort();
        return;
      }
      // The timeout starts only after the DNS lookup. Otherwise a slow resolver would make attempts
      // time out, and their lookups would pile up.
      whenDoneIfPending(routes.resolve(), this::race, this::fail);
    }

    private void race(List<NettyChannelBuilder> resolvedRoutes) {
      List<NettyChannelBuilder> candidates = new ArrayList<>(resolvedRoutes);
      Collections.rotate(candidates, -firstRouteIndex);
      Runnable timeOut = () -> fail(new CallFailedException(Status.DEADLINE_EXCEEDED));
      deadline = context.timeouts().schedule(() -> runIfPending(timeOut), timeout.toNanos());
      // The race needs no callback for the channels that lose, because end() shuts them down.
      var race =
          new StaggeredRace<>(
              candidates,
              this::tryRoute,
              loser -> {},
              failure -> result.isDone(),
              context.scheduler(),
              NEXT_ADDRESS_DELAY);
      whenDoneIfPending(
          race.start(),
          this::succeed,
          firstFailure -> fail(Objects.requireNonNullElse(lastFailure, firstFailure)));
    }

    private <T> void whenDoneIfPending(
        CompletionStage<T> stage, Consumer<T> onSuccess, Consumer<Throwable> onFailure) {
      stage.whenComplete((value, failure) ->
          runIfPending(
              failure == null ? () -> onSuccess.accept(value) : () -> onFailure.accept(failure)));
    }

    private void runIfPending(Runnable task) {
      serial.run(() -> {
        try {
          if (!result.isDone()) {
            task.run();
          }
        } catch (RuntimeException | LinkageError e) {
          fail(e);
        }
      });
    }

    /** Called by the race, on any thread. */
    private CompletionStage<ManagedChannel> tryRoute(NettyChannelBuilder route) {
      CompletableFuture<ManagedChannel> connected = new CompletableFuture<>();
      // Stops the race and its timers when the attempt ends.
      var _ = result.whenComplete((winner, failure) -> connected.cancel(false));
      runIfPending(() -> {
        ManagedChannel channel = route.build();
        openChannels.add(channel);
        startedChannels.add(channel);
        observe(channel, connected);
      });
      return connected;
    }

    private void observe(ManagedChannel channel, CompletableFuture<ManagedChannel> connected) {
      ConnectivityState state = channel.getState(true);
      if (state == ConnectivityState.READY) {
        connected.complete(channel);
      } else if (state == ConnectivityState.TRANSIENT_FAILURE) {
        // gRPC exposes the cause of a connection failure only through a failed call.
        whenDoneIfPending(
            Member.callWithFixedDeadline(channel, Rpcs.status(), new Metadata(), timeout.toNanos()),
            status -> connected.complete(channel),
            failure -> {
              routeFailed(channel, failure);
              connected.completeExceptionally(failure);
            });
      } else {
        channel.notifyWhenStateChanged(
            state, () -> runIfPending(() -> observe(channel, connected)));
      }
    }

    private void routeFailed(ManagedChannel channel, Throwable failure) {
      channel.shutdownNow();
      Optional<String> problem =
          EtcdErrors.tlsProblem(failure, currentChannel != null && routes.usesTls());
      if (problem.isPresent()) {
        tlsFailure = failure;
        if (loggedTlsProblems.add(problem.get())) {
          LOGGER.log(
              Level.WARNING,
              "The TLS handshake with etcd at {0} failed: {1}",
              routes.endpoint(),
              problem.get());
        }
      }
      lastFailure = failure;
    }

    private void succeed(ManagedChannel channel) {
      ManagedChannel replaced = currentChannel;
      currentChannel = channel;
      lastAttemptFailed = false;
      refused = false;
      loggedTlsProblems.clear();
      if (replaced != null) {
        replaced.shutdown();
      }
      // There is another attempt only if this route fails, so that attempt should try it last.
      firstRouteIndex += startedChannels.indexOf(channel) + 1;
      startedChannels.remove(channel);
      end();
      result.complete(channel);
    }

    void abort() {
      fail(new CallFailedException(Status.UNAVAILABLE.withDescription("the client was closed")));
    }

    private void fail(Throwable failure) {
      lastAttemptFailed = true;
      refused = !CallFailedException.isTimeout(failure);
      firstRouteIndex += startedChannels.size();
      end();
      result.completeExceptionally(tlsFailure == null ? failure : tlsFailure);
    }

    private void end() {
      lastAttemptEndNanos = context.time().nanos();
      deadline.cancel();
      startedChannels.forEach(ManagedChannel::shutdownNow);
    }
  }
}
